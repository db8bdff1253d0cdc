package places

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

// FindHop returns the hop at which the bug's event ended or went wrong. It is zero unless the bug's history shows that.
func (f *Finder) FindHop(b Bug) eventpath.Hop {
	alone, token := b.orderAlone()
	if len(alone.Workload) == 0 || !liesOnPath(b.Property) {
		return eventpath.Hop{}
	}
	calm := b.viewOf(f.Stepwise)
	if len(alone.Operations()) > 0 { // an operation has commits of its own
		calm = b.viewOf(f.traceOnce(alone, "", nil).View.Events)
	} else if orders := eventpath.NewFinder(calm).Orders(); len(orders) > 0 {
		token = orders[len(orders)-1] // the first may commit more than the others
	}
	return newFailure(b, b.viewOf(b.History)).chooseHop(eventpath.NewFinder(calm).WholePathOf(token))
}

func (f failure) chooseHop(path []eventpath.Step) eventpath.Hop {
	hops := eventpath.Hops(path)
	if f.Consumer != "" && !f.view.Trial.HasHandlers() {
		if f.Outcome == "" && f.hasSeveralEventIDs() {
			return eventpath.Hop{}
		}
		return firstHop(hops, func(h eventpath.Hop) bool {
			return h.Kind == history.ConsumerHop && slices.Contains(consumersIn(f.view, h.Steps()[0].Last().Program()), f.Consumer)
		})
	}
	steps := f.handOver(path)
	if len(steps) == 0 || len(f.view.Commits()) == 0 || !f.isShownBy(steps) {
		return eventpath.Hop{}
	}
	// A hand-over may span two hops. The one that lacks its row has failed, or else the later one.
	at := slices.IndexFunc(steps, func(s eventpath.Step) bool { return s.Changes != "" && f.lacks(s, steps) })
	if at < 0 {
		at = len(steps) - 1
	}
	if !f.mayHaveHit(steps[at], path) {
		return eventpath.Hop{}
	}
	return firstHop(hops, func(h eventpath.Hop) bool { return h.Has(steps[at]) })
}

// isShownBy is false for a ghost beside one atomic commit, and for an id that changes. Either hop may cause those.
func (f failure) isShownBy(steps []eventpath.Step) bool {
	switch f.Property {
	case properties.NoGhostEvent:
		return len(steps) > 1 || steps[0].Kind == eventpath.Publish
	case properties.AppliedOnce:
		return f.view.Trial.HasHandlers()
	}
	return true
}

// mayHaveHit is needed because the path follows an order's first event, and the violation may be about a later one.
func (f failure) mayHaveHit(s eventpath.Step, path []eventpath.Step) bool {
	if f.hit != nil && !f.fault.Do.Traits().InterruptsServer {
		return f.hit.Link.Role == s.Last().Link.Role
	}
	return !slices.ContainsFunc(ofKind(path, eventpath.Write, eventpath.Publish), func(s eventpath.Step) bool { return s.Last().Role() == faults.Consumer })
}

func firstHop(hops []eventpath.Hop, fits func(eventpath.Hop) bool) eventpath.Hop {
	if i := slices.IndexFunc(hops, fits); i >= 0 {
		return hops[i]
	}
	return eventpath.Hop{}
}
