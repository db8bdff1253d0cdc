package gate

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// TimerKind says what shows a [Timer]. Its value is a phrase for a report.
type TimerKind string

// These constants are the values of [TimerKind].
const (
	// ExpiringKey is a key in the broker's key-value store, which may be a lock.
	ExpiringKey TimerKind = "a key that expires in the broker"
	// HeldMessage covers acknowledgement and visibility timeouts, consumers' sessions, delayed redeliveries and the TTLs of retry queues.
	HeldMessage TimerKind = "a message that the broker held back while the clock skipped"
	// OpenTransaction hides messages until the broker ends it.
	OpenTransaction TimerKind = "a transaction that was open in the broker while the clock skipped"
	// IdleTransaction holds locks until a timeout of the database ends it.
	IdleTransaction TimerKind = "the database's timeout of an idle transaction"
	// CrashLoop is how a client behaves whose own timeout skips while it waits for any timer of a server.
	CrashLoop TimerKind = "a server's timer, as it kept exiting after the clock had skipped"
)

// Timer is a timer that stays real, and on which a role has depended.
type Timer struct {
	Kind TimerKind
	Role faults.Role
	// DelaysEvents is true if events do not arrive while the role waits.
	DelaysEvents bool
	// Length is 0 if the history does not show it.
	Length time.Duration
}

// RealTimers returns the timers in a history that neither the clock nor a probe brings to their end, the longest first. Plain
// publishes and acknowledgements have none. Neither has a message whose timer the trial has waited for.
func RealTimers(h []history.Event) []Timer {
	head := &history.Trial{}
	if len(h) > 0 {
		head = cmp.Or(h[0].Trial, head)
	}
	timers := append(expiringKeys(h, outlook.LimitsOf(head)), timersDuringSkips(h, head.Publisher())...)
	timers = append(timers, idleTransactions(h, head.TransactionTimeout)...)
	if instance := loopingAfterSkip(h); instance != "" {
		timers = append(timers, Timer{Kind: CrashLoop, Role: history.RoleOf(instance)})
	}
	for i, t := range timers {
		timers[i].DelaysEvents = t.Role == head.Publisher() && t.Kind != HeldMessage
	}
	slices.SortStableFunc(timers, func(a, b Timer) int { return cmp.Compare(b.wait().For, a.wait().For) })
	return timers
}

// expiringKeys returns a timer for each role and bucket whose keys the trial itself has not waited for. A crash loop ends that wait.
func expiringKeys(h []history.Event, limits outlook.Limits) (timers []Timer) {
	var keys history.BrokerKeys
	for i := range h {
		keys.Observe(&h[i])
	}
	for role, ttl := range keys.Expiring {
		if !limits.OutlastsBrokerKey(ttl) || slices.ContainsFunc(h, isCrashLoop) {
			timers = append(timers, Timer{Kind: ExpiringKey, Role: role, Length: ttl})
		}
	}
	return timers
}

// timersDuringSkips returns the broker's timers that were still running at a step of the clock.
func timersDuringSkips(h []history.Event, publisher faults.Role) (timers []Timer) {
	var held *Timer
	var heldSince time.Duration
	isOpen, activeOnConsumer := false, map[int]bool{}
	for i := range h {
		switch e := &h[i]; {
		case e.Ledger != nil && e.Ledger.Name == history.LedgerLog:
			isOpen = e.Ledger.Open
		case e.Ledger != nil && e.Ledger.Name == history.LedgerBroker:
			if held == nil {
				heldSince = e.At
			}
			held = timerOfBacklog(e.Ledger)
		case e.Fault != nil && e.Fault.What == history.FaultFired && keepsConsumerAway(e.Fault):
			activeOnConsumer[e.Fault.Index] = true
		case e.Fault != nil:
			delete(activeOnConsumer, e.Fault.Index)
		case e.Clock == nil:
		case isOpen:
			timers = append(timers, Timer{Kind: OpenTransaction, Role: publisher})
		case held != nil && len(activeOnConsumer) == 0:
			if step, _ := history.SkippedTime(h[i : i+1]); e.At-step-heldSince < held.Length {
				timers = append(timers, *held)
			}
		}
	}
	return slices.Compact(timers)
}

// idleTransactions returns a timer for each role that has left a transaction open from before a step of the clock until the trial's end.
func idleTransactions(h []history.Event, timeoutOfServer time.Duration) (timers []Timer) {
	lastStepSeq, closedSeqByConn, hasTimeout := 0, map[int]int{}, timeoutOfServer > 0
	for _, e := range h {
		switch {
		case e.Clock != nil:
			lastStepSeq = e.Seq
		case e.Wire == nil:
		case e.Wire.What == history.WireClose:
			closedSeqByConn[e.Wire.Conn] = cmp.Or(closedSeqByConn[e.Wire.Conn], e.Seq)
		case e.Wire.TransactionTimeout > 0:
			hasTimeout = true
		}
	}
	if lastStepSeq == 0 || !hasTimeout {
		return nil
	}
	exchanges := history.NewView(h).Exchanges()
	timeoutByConn := timeoutsOfSessions(exchanges, timeoutOfServer)
	for _, x := range exchanges {
		isLeftOpen := x.Server() == faults.Postgres && x.RunsInTx() && x.EndOfTransaction() == nil
		closedSeq, isClosed := closedSeqByConn[x.Conn]
		spansStep := x.First.Seq < lastStepSeq && (!isClosed || closedSeq > lastStepSeq)
		if timeout := cmp.Or(timeoutByConn[x.Conn], timeoutOfServer); isLeftOpen && spansStep && timeout > 0 {
			timers = lists.AppendNew(timers, Timer{Kind: IdleTransaction, Role: x.Role(), Length: timeout})
		}
	}
	return timers
}

// timeoutsOfSessions returns the timeouts that replace the server's. One that a finished transaction has set may have ended with it.
func timeoutsOfSessions(exchanges history.Exchanges, ofServer time.Duration) map[int]time.Duration {
	timeoutByConn := map[int]time.Duration{}
	for _, x := range exchanges {
		switch own := x.First.Wire.TransactionTimeout; {
		case own == 0:
		case x.RunsInTx() && x.EndOfTransaction() != nil:
			timeoutByConn[x.Conn] = max(own, cmp.Or(timeoutByConn[x.Conn], ofServer))
		default:
			timeoutByConn[x.Conn] = own
		}
	}
	return timeoutByConn
}

// keepsConsumerAway reports whether a message would wait for the fault's end in real time too.
func keepsConsumerAway(f *history.Fault) bool {
	return history.RoleOf(f.On) == faults.Consumer || f.InterruptedServer() != ""
}

func timerOfBacklog(l *history.Ledger) *Timer {
	if !history.HoldsTimedMessage(l.Broker) {
		return nil
	}
	return &Timer{Kind: HeldMessage, Role: faults.Consumer, Length: max(l.AckTimeout, l.Backoff, l.Delay)}
}

// loopingAfterSkip returns the instance whose crash loop has ended a trial that skipped, or "".
func loopingAfterSkip(h []history.Event) string {
	if i := slices.IndexFunc(h, isCrashLoop); i >= 0 && hasSkipped(h) {
		return h[i].Drain.Looping
	}
	return ""
}

func isCrashLoop(e history.Event) bool { return e.Drain != nil && e.Drain.Looping != "" }

func hasSkipped(h []history.Event) bool {
	_, skipped := history.SkippedTime(h)
	return skipped
}

// wait returns how long a trial on the real clock has to leave the role alone.
func (t Timer) wait() history.RealWait {
	// A role notices the end of a lock at its next try, and it tries at least once in a lock's life.
	const maxTimeToNotice = time.Minute
	if t.Kind == CrashLoop {
		return history.RealWait{}
	}
	return history.RealWait{Role: t.Role, For: cmp.Or(t.Length+min(t.Length, maxTimeToNotice), outlook.LongestRealWait)}
}

func (t Timer) describe() string { return fmt.Sprintf("the %s may have waited for %s", t.Role, t.Kind) }

// timersNotOutlasted returns the real timers that may still have been running when the trial ended.
func (q Question) timersNotOutlasted(t Trial) []Timer {
	switch {
	case q.Given.IsRecheck:
		return nil
	case hasSkipped(t.History):
		return RealTimers(t.History)
	case q.IsDrainStated:
		return nil
	}
	return slices.DeleteFunc(RealTimers(t.History), func(timer Timer) bool {
		wasPlanned := longerWait(t.Options.RealTime, timer.wait()) == t.Options.RealTime
		return wasPlanned && !hasLoopEndedWithin(t.History, cmp.Or(timer.Length, outlook.LongestRealWait))
	})
}

// hasLoopEndedWithin reports whether a crash loop has ended the trial so soon after its last fault. A process may exit for as long as
// its predecessor's lock lasts.
func hasLoopEndedWithin(h []history.Event, d time.Duration) bool {
	var faultAt time.Duration
	for _, e := range h {
		if isCrashLoop(e) {
			return e.At-faultAt < d
		} else if e.Fault != nil {
			faultAt = e.At
		}
	}
	return false
}

// whyCannotOutlast says why no repeat of the trial can wait for the timer, or returns "".
func (q Question) whyCannotOutlast(t Trial, timer Timer) string {
	if timer.Length > outlook.LongestRealWait && !q.IsDrainStated {
		return fmt.Sprintf("that takes %v of real time: let it take at most %v in the test", timer.Length, outlook.LongestRealWait)
	}
	return whyNotInRealTime(t)
}

// whyNotInRealTime returns a reason if the trial's faults would be others on the real clock, or would take too long there.
func whyNotInRealTime(t Trial) string {
	if !hasSkipped(t.History) {
		return ""
	}
	if slices.ContainsFunc(t.History, func(e history.Event) bool { return e.Fault != nil && e.Fault.OnClock }) {
		return "an elapse cannot be repeated in real time"
	}
	for i := range t.Scenario.AllFaults() {
		if history.DurationOfFault(t.History, i) > outlook.LongestRealWait {
			return "the outage is too long to be repeated in real time"
		}
	}
	return ""
}
