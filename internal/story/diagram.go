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
	// Who is an instance. From and To are lanes, and are equal if the step happens to the instance itself.
	Who  string `json:"who"`
	From string `json:"from"`
	To   string `json:"to"`
	Text string `json:"text"`
	// Mark is [Fault], [Lost] or empty.
	Mark string `json:"mark,omitempty"`
}

// The marks of a step.
const (
	Fault = "fault"
	Lost  = "lost" // a message that never arrived
)

// Lanes lists the lanes in the order in which an event passes them.
func Lanes() []string {
	return []string{string(faults.App), string(faults.Postgres), string(faults.Relay), string(faults.Broker), string(faults.Consumer)}
}

const (
	maxSteps = 14 // so that a diagram fits on one screen with its story
	maxExits = 3  // of one instance in a crash loop
)

// The narrator recognizes steps by these texts.
const (
	replyLost   = ", reply lost"
	restartText = "was restarted"
	backlogText = "was stopped by the harness, to build a backlog of orders"
)

// action is a candidate for a step of the diagram.
type action struct {
	Step
	// effect says what the action changed on a server, such as "published o1". It is empty if nothing changed.
	effect string
	// relevant is set for faults, for changes of processes, and for actions on the violation's order.
	relevant bool
}

// diagram turns the events of a history into steps.
type diagram struct {
	t        *trace
	consumer consumerChecks
}

// selectSteps picks the actions that fit into the diagram. It prefers relevant actions, and then those
// that are closest in time to the order's call, to a fault or to the last delivery.
func (d diagram) selectSteps(actions []action) (steps []Step) {
	actions = slices.CompactFunc(slices.Clone(actions), func(a, b action) bool { return a.Who == b.Who && a.Text == b.Text })
	anchors := []time.Duration{d.t.calledAt}
	for _, e := range d.t.faults {
		anchors = append(anchors, e.At)
	}
	if len(d.consumer.deliveries) > 0 {
		anchors = append(anchors, d.consumer.lastDelivery().at)
	}
	distance := func(a action) time.Duration {
		nearest := d.t.endedAt
		for _, at := range anchors {
			nearest = min(nearest, (a.At - at).Abs())
		}
		if !a.relevant {
			nearest += d.t.endedAt
		}
		return nearest
	}
	slices.SortStableFunc(actions, func(a, b action) int { return cmp.Compare(distance(a), distance(b)) })
	for _, a := range actions[:min(len(actions), maxSteps)] {
		steps = append(steps, a.Step)
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return cmp.Compare(a.At, b.At) })
	return steps
}

// actions lists, by time, everything that changed something on a server, went wrong, or happened to a process.
func (d diagram) actions() []action {
	t, list, isCommit := d.t, d.processActions(), map[*history.Event]bool{}
	for _, c := range t.view.Commits() {
		if isCommit[c.By.First] = true; c.By.Request != nil {
			list = append(list, d.commitAction(c))
		}
	}
	for _, x := range t.exchanges {
		if a, show := d.exchangeAction(x); show && !isCommit[x.First] {
			list = append(list, a)
		}
	}
	// The diagram starts at the order's call, or at an earlier call during which the first fault fired.
	start := t.calledAt
	for _, call := range t.view.Calls {
		if len(t.view.Fired) > 0 && call.At < t.view.Fired[0].At {
			start = min(t.calledAt, call.At)
		}
	}
	hideConsumers := t.property != properties.AppliedOnce && d.consumer.fault == nil
	list = slices.DeleteFunc(list, func(a action) bool {
		return a.Mark != Fault && (hideConsumers && history.RoleOf(a.Who) == faults.Consumer || a.At > t.endedAt || a.At < start && !a.relevant)
	})
	slices.SortStableFunc(list, func(a, b action) int { return cmp.Compare(a.At, b.At) })
	return list
}

// processActions lists the calls to the app, the faults, and the exits and restarts of processes.
func (d diagram) processActions() (list []action) {
	started, endedByFault, exits := map[string]bool{}, map[string]bool{}, map[string]int{}
	for i, e := range d.t.view.Events {
		add := func(who, text, mark string, relevant bool) {
			lane := string(history.RoleOf(who))
			list = append(list, action{Step: Step{e.At, history.InstanceOf(who), lane, lane, text, mark}, relevant: relevant})
		}
		switch p := e.Process; {
		case e.Call != nil && (e.Call.Op == history.OpPlace || d.t.property == properties.NoGhostEvent):
			add(e.Call.Instance, fmt.Sprintf("was asked to %s %s", e.Call.Op, e.Call.Order), "", e.Call.Order == d.t.order)
		case e.Fault != nil && e.Fault.What == history.FaultFired:
			if endsProcess(e.Fault) {
				endedByFault[history.InstanceOf(e.Fault.On)] = true
			}
			if delay := parseFault(e.Fault).Later; delay > 0 {
				add(e.Fault.On, "was kept waiting", Fault, true)
				add(e.Fault.On, "was killed", Fault, true)
				list[len(list)-1].At += delay
				continue
			}
			add(e.Fault.On, describeFault(e.Fault), Fault, true)
		case p == nil:
		case p.What == history.ProcessKilled && !endedByFault[p.Instance] && segmentBeginsNext(d.t.view.Events[i:]):
			add(p.Instance, backlogText, "", true)
		case exits[p.Instance] == maxExits:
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

// segmentBeginsNext reports whether a segment begins before the next call to the app.
func segmentBeginsNext(events []history.Event) bool {
	next := slices.IndexFunc(events, func(e history.Event) bool { return e.Kind == history.KindSegment || e.Call != nil })
	return next >= 0 && events[next].Kind == history.KindSegment
}
