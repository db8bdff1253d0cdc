// Package places finds the exchanges between which a bug lies, and the lines of the user's code that make them.
//
// The second exchange has often never happened in the failing trial. So both come from the path of the same order's event in
// a fault-free trial. Only what a process did after an error is taken from a replay with the faults, since an error
// handler has lines of its own.
package places

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// Bug is a violation with its trial.
type Bug struct {
	properties.Violation
	Property string
	Scenario scenario.Scenario
	History  []properties.Event
}

// Traced is a trial that knows the lines of its exchanges. Its history is empty if the trial could not be carried out.
type Traced struct {
	View *history.View
	// HasFailed means that the trial has not reached its end.
	HasFailed bool
	// Lines returns the user's part of the stack, beginning with the innermost line.
	Lines func(*history.Exchange) []report.SourceLine
}

// Finder executes each scenario at most once, however many bugs need it.
type Finder struct {
	// Trace may end its trial as soon as isEnough is true of the history. That function may be nil.
	Trace func(s scenario.Scenario, isEnough func([]history.Event) bool) Traced
	// Stepwise is a fault-free history with one order at a time. It shows the hops, also of a target that has no lines to trace.
	Stepwise []history.Event

	done []tracedScenario
}

type tracedScenario struct {
	scenario scenario.Scenario
	// until says where a trial with faults has ended.
	until string
	Traced
}

func (f *Finder) traceOnce(s scenario.Scenario, until string, isEnough func([]history.Event) bool) Traced {
	if i := slices.IndexFunc(f.done, func(known tracedScenario) bool { return known.until == until && reflect.DeepEqual(known.scenario, s) }); i >= 0 {
		return f.done[i].Traced
	}
	f.done = append(f.done, tracedScenario{s, until, f.Trace(s, isEnough)})
	return f.done[len(f.done)-1].Traced
}

// ForgetFailedTrials lets a later search try them again.
func (f *Finder) ForgetFailedTrials() {
	f.done = slices.DeleteFunc(f.done, func(t tracedScenario) bool { return t.HasFailed })
}

// Find returns the places of a bug in their order, or nil if it does not lie between two steps of an event.
func (f *Finder) Find(b Bug) (places []report.Place) {
	alone, token := b.orderAlone()
	if resent := history.NewView(b.History).FindResentBug(); resent.Kind != history.NoResentBug && b.Property == properties.AppliedOnce {
		return f.findOfResent(alone, resent)
	}
	isMissingWithoutFaults := b.Outcome != "" && len(b.Scenario.AllFaults()) == 0 // no hand-over was interrupted
	if len(alone.Workload) == 0 || !liesOnPath(b.Property) || isMissingWithoutFaults {
		return nil
	}
	calm, failed := f.traceOnce(alone, "", nil), newFailure(b, b.viewOf(b.History))
	path := failed.withoutAmbiguousCalls(b.pathIn(b.viewOf(calm.View.Events), token))
	steps := failed.chooseSteps(path)
	if takesClaimForMark := hasMark(steps) && !hasMark(path); takesClaimForMark && marksEveryEvent(b.viewOf(f.Stepwise)) {
		return nil // the traced trial has missed the mark, and these lines would blame a correct claim
	}
	var stacks [2]stack
	for i, step := range steps {
		x, lines := step.Last(), calm.Lines(step.Last())
		if reaction := failed.reaction(step); reaction != nil {
			x, lines = reaction, f.linesOfReaction(failed, step, reaction)
		}
		places = append(places, report.Place{Action: actionOf(step, x), Statement: statementOf(step, x)})
		stacks[i] = stack{x, lines}
	}
	for i := range places {
		places[i].Lines = stacks[i].linesBeside(stacks[1-i])
	}
	failed.addFault(steps, places)
	return places
}

func hasMark(steps []eventpath.Step) bool { return len(ofKind(steps, eventpath.Mark)) > 0 }

// marksEveryEvent reports whether a mark follows each publish of a fault-free trial.
func marksEveryEvent(v *history.View) bool {
	finder := eventpath.NewFinder(v)
	orders := finder.Orders()
	return len(orders) > 0 && !slices.ContainsFunc(orders, func(order string) bool { return !hasMark(finder.Of(order)) })
}

func (f *Finder) linesOfReaction(failed failure, step eventpath.Step, reaction *history.Exchange) []report.SourceLine {
	b := failed.Bug
	const longestReplay = time.Minute // a traced trial is on the real clock
	if _, hasSkipped := history.SkippedTime(b.History); hasSkipped && reaction.First.At > longestReplay {
		return nil
	}
	// The waits that prove the violation come after the reaction, and take far longer.
	attempts := failed.countAttempts(step, reaction)
	replay := f.traceOnce(b.Scenario, fmt.Sprint(b.Order, step.Kind, attempts), func(h []history.Event) bool {
		soFar := newFailure(b, b.viewOf(h))
		x := soFar.reaction(step)
		return x != nil && soFar.countAttempts(step, x) >= attempts
	})
	if x := newFailure(b, b.viewOf(replay.View.Events)).reaction(step); x != nil && x.SentLabel() == reaction.SentLabel() {
		return replay.Lines(x)
	}
	return nil
}

// viewOf leaves out the destinations that the bug is not about.
func (b Bug) viewOf(h []history.Event) *history.View {
	return history.NewView(history.At(h, faults.Server(b.Destination)))
}

// orderAlone returns a fault-free scenario with the calls on the bug's order, and the token of the bug's call in it. The
// order always has the same name, so that bugs share the trial.
func (b Bug) orderAlone() (s scenario.Scenario, token string) {
	const name = "o1"
	operation, order := manifest.SplitToken(b.Order)
	s = scenario.Scenario{Target: b.Scenario.Target, Database: b.Scenario.Database, Route: b.Scenario.Route, Pace: scenario.Stepwise}
	for step := range b.Scenario.SingleSteps() {
		switch o := cmp.Or(step.Place, step.Abort); {
		case step.Subject() != order:
		case o != nil:
			s.Workload = append(s.Workload, scenario.Step{Place: &scenario.Order{Order: name, Customer: "c1", Operation: o.Operation}})
		case b.Order != order:
			s.Workload = append(s.Workload, scenario.Step{Do: &scenario.Action{Order: name, Operation: step.Do.Operation}})
		}
	}
	if b.Order == order {
		return s, name
	}
	return s, manifest.TokenOf(operation, name, 1)
}

func actionOf(step eventpath.Step, x *history.Exchange) string {
	if x.Kind.SettlesDelivery() && x.Kind != label.KindAck {
		return "rejected"
	}
	if x.IsCall() {
		return "sent"
	}
	return map[eventpath.Kind]string{
		eventpath.Commit: "committed", eventpath.Write: "stored", eventpath.Claim: "claimed", eventpath.Publish: "published",
		eventpath.Mark: "marked", eventpath.Effect: "applied", eventpath.Acknowledgement: "acknowledged",
	}[step.Kind]
}

func statementOf(step eventpath.Step, x *history.Exchange) string {
	if x.Kind == label.KindCommit && step.Changes != "" {
		return "commit of " + step.Changes
	}
	if x.IsCall() {
		return "a call to " + x.Link.Server.DestinationName()
	}
	return string(x.SentLabel())
}
