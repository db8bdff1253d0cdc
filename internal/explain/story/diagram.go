package story

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// Step is one line of a sequence diagram that has a lane for each role and each server.
type Step struct {
	At time.Duration `json:"at_ns"`
	// Who is the instance that the step is about, or outboxtest for a probe. From and To are the lanes at the two ends of the step's arrow.
	// They are equal if the step involves only the instance itself.
	Who  string `json:"who"`
	From string `json:"from"`
	To   string `json:"to"`
	Text string `json:"text"`
	// Mark is [Fault], [Lost] or empty.
	Mark string `json:"mark,omitempty"`
	// Repeats counts the steps with the same text that followed this one at once, and that it stands for.
	Repeats int `json:"repeats,omitempty"`
}

// Caption returns the step's line of text.
func (s Step) Caption() string {
	if s.Repeats == 0 {
		return s.Who + " " + s.Text
	}
	return fmt.Sprintf("%s %s (%s)", s.Who, s.Text, formatRepeatCount(s.Repeats+1))
}

// These constants are the values of [Step.Mark].
const (
	Fault = "fault"
	Lost  = "lost" // a message that never arrived
)

// Lanes returns the columns of the sequence diagram, in the order in which an event travels through them.
func Lanes() []string {
	return []string{string(faults.App), string(faults.Postgres), string(faults.Relay), string(faults.Broker), string(faults.Consumer)}
}

const (
	maxSteps      = 14 // so that a diagram fits on one screen with its story
	maxExitsShown = 3  // the limit for one instance in a crash loop
)

// The code that writes the story's sentences recognizes steps by these texts.
const (
	replyLostSuffix       = ", reply lost"
	restartText           = "was restarted"
	stoppedForBacklogText = "was stopped by the harness, to build a backlog of orders"
)

// action is a candidate for a step of the diagram.
type action struct {
	Step
	// serverChange says what the action changed on a server, such as "published o1". It is empty if nothing changed.
	serverChange string
	// isRelevant is true if the action is a fault, changes the state of a process, or concerns the order in the
	// violation.
	isRelevant bool
	// isBackground is true for a transaction that has nothing to do with any event, such as a heartbeat.
	isBackground bool
	// isQuoted is true if the action got the error that the sentences quote.
	isQuoted bool
}

// diagram turns the events of a history into steps.
type diagram struct {
	trace    *orderTrace
	consumer consumerChecks
	// quotedError is the server's error that the sentences quote.
	quotedError serverError
}

// selectSteps picks the actions that fit into the diagram. It prefers relevant actions, and then those
// that are closest in time to the order's call, to a fault or to the last delivery. The probes are always shown.
// The result omitted counts the actions for which no step stands.
func (d diagram) selectSteps(actions []action, probes []Step) (steps []Step, omitted int) {
	steps = slices.Clone(probes)
	actions = mergeRepeats(actions)
	anchors := []time.Duration{d.trace.orderRequestedAt}
	for _, e := range d.trace.faults {
		anchors = append(anchors, e.At)
	}
	if len(d.consumer.deliveries) > 0 {
		anchors = append(anchors, d.consumer.lastDelivery().SentAt())
	}
	distance := func(a action) time.Duration {
		if a.isQuoted {
			return 0
		}
		nearest := d.trace.drainEndedAt
		for _, at := range anchors {
			nearest = min(nearest, (a.At - at).Abs())
		}
		if !a.isRelevant {
			nearest += d.trace.drainEndedAt
		}
		return nearest
	}
	slices.SortStableFunc(actions, func(a, b action) int { return cmp.Compare(distance(a), distance(b)) })
	for _, a := range actions {
		if len(steps) < maxSteps {
			steps = append(steps, a.Step)
		} else {
			omitted += 1 + a.Repeats
		}
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return steps, omitted
}

// withoutBackground keeps a background transaction only if a fault follows it at once, because it may have taken a lock.
func withoutBackground(actions []action) (kept []action) {
	for i, a := range actions {
		if !a.isBackground {
			kept = append(kept, a)
		} else if next := slices.IndexFunc(actions[i+1:], func(later action) bool { return later.Who == a.Who }); next >= 0 && actions[i+1+next].Mark == Fault {
			kept = append(kept, a)
		}
	}
	return kept
}

// mergeRepeats replaces each run of equal actions by its first one.
func mergeRepeats(actions []action) (merged []action) {
	for _, a := range actions {
		if last := len(merged) - 1; last >= 0 && merged[last].Who == a.Who && merged[last].Text == a.Text && merged[last].isQuoted == a.isQuoted {
			merged[last].Repeats++
		} else {
			merged = append(merged, a)
		}
	}
	return merged
}

// actions lists, by time, everything that changed something on a server, went wrong, or happened to a process.
func (d diagram) actions() []action {
	t, list, isCommit := d.trace, d.processActions(), map[*history.Event]bool{}
	for _, c := range t.view.Commits() {
		if isCommit[c.CommittedBy.First] = true; c.CommittedBy.Request != nil {
			list = append(list, d.commitAction(c))
		}
	}
	for _, x := range t.exchanges {
		if a, show := d.exchangeAction(x); show && (!isCommit[x.First] || a.isQuoted) {
			list = append(list, a)
		}
	}
	// The diagram starts at the order's call, or at an earlier call during which the first fault fired.
	start := t.orderRequestedAt
	for _, call := range t.view.Calls {
		if len(t.view.FiredFaults) > 0 && call.At < t.view.FiredFaults[0].At {
			start = min(t.orderRequestedAt, call.At)
		}
	}
	end := t.drainEndedAt
	if next := slices.IndexFunc(t.view.Calls, func(e *history.Event) bool { return e.At > t.orderRequestedAt }); next >= 0 && t.property == properties.EventInTransaction {
		end = t.view.Calls[next].At - 1 // the violation is within one request
	}
	hideConsumers := t.property != properties.AppliedOnce && (d.consumer.firstFault == nil || history.GuestsOf(t.view.Trial).In(d.consumer.firstFault.Fault.On).Program != "")
	list = slices.DeleteFunc(list, func(a action) bool {
		isHidden, isOutside := hideConsumers && a.isOfConsumer(), a.At > end || a.At < start && !a.isRelevant
		return a.Mark != Fault && (isHidden || isOutside)
	})
	slices.SortStableFunc(list, func(a, b action) int { return cmp.Compare(a.At, b.At) })
	return withoutBackground(list)
}

// processActions lists the calls to the app, the faults, and the exits and restarts of processes.
func (d diagram) processActions() (list []action) {
	started, endedByFault, exits := map[string]bool{}, map[string]bool{}, map[string]int{}
	for i, e := range d.trace.view.Events {
		add := func(who, text, mark string, relevant bool) {
			lane := string(history.RoleOf(who))
			list = append(list, action{Step: Step{At: e.At, Who: history.InstanceOf(who), From: lane, To: lane, Text: text, Mark: mark}, isRelevant: relevant})
		}
		switch p := e.Process; {
		case e.Call != nil && (e.Call.Op == history.OpPlace || d.trace.isAboutRollbacks()):
			add(e.Call.Instance, "was asked to "+e.Call.Describe(), "", e.Call.Order == d.trace.order)
		case e.Fault != nil && e.Fault.What == history.FaultFired:
			if endsProcess(e.Fault) {
				endedByFault[history.InstanceOf(e.Fault.On)] = true
			}
			planned, what := parseFault(e.Fault), describeFault(e.Fault, d.trace.view)
			if planned.Do == faults.Stop {
				what = "was told to stop"
			} else if planned.Later > 0 {
				add(e.Fault.On, "was kept waiting", Fault, true)
				what = "was killed"
			}
			add(e.Fault.On, what, Fault, true)
			list[len(list)-1].At += planned.Later
		case e.Answer != nil && e.Answer.Order == d.trace.order && d.trace.property == properties.OKMeansCommitted && d.trace.view.Call(d.trace.order) != nil:
			add(d.trace.view.Call(d.trace.order).Call.Instance, "answered ok for "+d.trace.order, "", true)
		case p == nil:
		case p.What == history.ProcessKilled && !endedByFault[p.Instance] && segmentBeginsBeforeNextCall(d.trace.view.Events[i:]):
			add(p.Instance, stoppedForBacklogText, "", true)
		case exits[p.Instance] == maxExitsShown:
		case p.What == history.ProcessExited:
			exits[p.Instance]++
			add(p.Instance, "exited", "", true)
		case p.What == history.ProcessStarted:
			if started[p.Instance] {
				add(p.Instance, restartText, "", true)
			}
			started[p.Instance], endedByFault[p.Instance] = true, false
		}
	}
	return list
}

// segmentBeginsBeforeNextCall reports whether a segment begins before the next call to the app.
func segmentBeginsBeforeNextCall(events []history.Event) bool {
	next := slices.IndexFunc(events, func(e history.Event) bool { return e.Kind == history.KindSegment || e.Call != nil })
	return next >= 0 && events[next].Kind == history.KindSegment
}

// isOfConsumer goes by the lanes, because a consumer may run in the process of another role.
func (a action) isOfConsumer() bool {
	return a.From == string(faults.Consumer) || a.To == string(faults.Consumer)
}
