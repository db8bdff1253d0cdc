package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// statementsOfCall returns what the app sent to Postgres between the order's call and its answer. It returns nil if the
// instance worked on another call meanwhile, because the statements may then belong to that call.
func (a appChecks) statementsOfCall() (list history.Exchanges) {
	v := a.trace.view
	call, answer := v.Call(a.trace.order), v.Answer(a.trace.order)
	if call == nil || answer == nil || a.sharedInstanceDuring(call, answer) {
		return nil
	}
	for _, x := range a.trace.exchanges {
		if x.Instance() == call.Call.Instance && x.Server() == faults.Postgres && x.First.Seq > call.Seq && x.First.Seq < answer.Seq {
			list = append(list, x)
		}
	}
	return list
}

// sharedInstanceDuring reports whether another call to the same instance was open between a call and its answer.
func (a appChecks) sharedInstanceDuring(call, answer *history.Event) bool {
	return slices.ContainsFunc(a.trace.view.Calls, func(other *history.Event) bool {
		ended := a.trace.view.Answer(other.Call.Order)
		return other != call && other.Call.Instance == call.Call.Instance && other.Seq < answer.Seq && (ended == nil || ended.Seq > call.Seq)
	})
}

// failureBeforeAnswer says how the order's transaction had failed when the app answered. It returns "" if the app could
// not yet know of a failure.
func (a appChecks) failureBeforeAnswer() string {
	t, statements := a.trace, a.statementsOfCall()
	if len(statements) == 0 {
		return ""
	}
	answer, closedBeforeAnswer := t.view.Answer(t.order), map[int]bool{}
	for _, e := range t.view.Events {
		if e.Wire != nil && e.Wire.What == history.WireClose && e.Seq < answer.Seq {
			closedBeforeAnswer[e.Wire.Conn] = true
		}
	}
	for _, x := range slices.Backward(statements) {
		switch toldInTime := x.ReplyDelivered() && x.Reply.Seq < answer.Seq; {
		case toldInTime && isOwnError(x):
			return fmt.Sprintf("%s had refused its %q", t.view.Database.Noun, x.SentLabel())
		case !x.ReplyDelivered() && closedBeforeAnswer[x.Conn] && t.firstFault(faults.App, faults.Cut) != nil:
			return fmt.Sprintf("its connection had broken during %q", x.SentLabel())
		}
	}
	if last := statements.Last((*history.Exchange).Writes); last != nil && closedBeforeAnswer[last.Conn] && a.wasCutAfterUncommittedWrite(last) {
		return fmt.Sprintf("its connection had broken after %q", last.SentLabel())
	}
	return ""
}

func (a appChecks) wasCutAfterUncommittedWrite(write *history.Exchange) bool {
	return a.trace.firstFault(faults.App, faults.Cut) != nil && !a.trace.exchanges.Any(func(x *history.Exchange) bool {
		isSince := x.Conn == write.Conn && x.First.Seq >= write.First.Seq
		return isSince && x.Answer != nil && x.Answer.Wire.Ended != ""
	})
}

func (a appChecks) answeredAfterFailure() bool { return a.failureBeforeAnswer() != "" }

// answeredBeforeCommit reports whether the app answered when Postgres had confirmed no commit for the call. That
// shows nothing after a fault has broken the app's connections, because the app may have dropped an error that its
// driver raised without any traffic.
func (a appChecks) answeredBeforeCommit() bool {
	call, answer := a.trace.view.Call(a.trace.order), a.trace.view.Answer(a.trace.order)
	if call == nil || answer == nil {
		return false
	}
	if broken := a.trace.firstFault(faults.App, faults.Cut, faults.Silence); broken != nil && broken.Seq < answer.Seq {
		return false
	}
	return !a.sharedInstanceDuring(call, answer) && !a.statementsOfCall().Any(func(x *history.Exchange) bool {
		return x.ReplyDelivered() && x.Reply.Seq < answer.Seq && x.Reply.Wire.Ended != "" && !x.Label.IsIdle()
	})
}

// answerSentence says when the app answered ok for an order that it never committed.
func (n narrator) answerSentence() string {
	t := n.trace
	call, answer := t.view.Call(t.order), t.view.Answer(t.order)
	if call == nil || answer == nil {
		return "In the end " + n.violationSummary + "."
	}
	text := fmt.Sprintf("But %s answered ok for it at %s%s", call.Call.Instance, timestamp(answer.At), answer.Answer.DescribeResponse())
	if failure := n.checks.app.failureBeforeAnswer(); failure != "" {
		text += ", after " + failure
	} else if n.checks.app.answeredBeforeCommit() {
		text += ", before " + t.view.Database.Noun + " had confirmed a commit"
	}
	return text + "."
}

// explainEmptyAnswerOfSpring rewords the cause if a JDBC client answered 200 without a body after its connection broke. The
// history does not name the framework, so the text says what it matches.
func (a appChecks) explainEmptyAnswerOfSpring(cause *Cause) {
	t := a.trace
	answer, cut := t.view.Answer(t.order).Answer, t.firstFault(faults.App, faults.Cut)
	if cut == nil || answer.Status != "HTTP 200" || answer.Body != "" {
		return
	}
	if library := libraryOfLink(t.whole.Events, cut.Fault.On); library != "pgJDBC" && !strings.HasSuffix(library, "Connector/J") {
		return
	}
	cause.What = "The app answers 200 with an empty body after its connection to " + t.view.Database.Noun + " broke. " +
		"Spring MVC 6.2 does that by itself: it takes the driver's error for a client's disconnect (spring-framework issue 34481)."
	cause.Mend = "With Spring, add a @RestControllerAdvice whose @ExceptionHandler({DataAccessException.class, TransactionException.class}) returns status 503. " +
		"Otherwise, answer with an error if a statement or the commit fails."
}
