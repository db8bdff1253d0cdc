package places

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// liesOnPath reports whether the property is about the hand-overs of one event.
func liesOnPath(property string) bool {
	return slices.Contains([]string{
		properties.NoLostEvent, properties.NoGhostEvent, properties.AppliedOnce, properties.NoStall,
		properties.OKMeansCommitted, properties.EventInTransaction,
	}, property)
}

// chooseSteps returns at most two steps, in the order of time. An event is handed over three times: from the order to the
// outbox, from there to the destination, and from there to an effect. The bug lies in the hand-over at which it went wrong.
func (f failure) chooseSteps(path []eventpath.Step) []eventpath.Step {
	steps := f.handOver(path)
	slices.SortStableFunc(steps, func(a, b eventpath.Step) int { return a.Last().ReceivedIndex - b.Last().ReceivedIndex })
	hit := slices.IndexFunc(steps, f.hits)
	if f.Property == properties.NoStall { // the order of the steps is right, and only the place of the error says something
		return steps[max(hit, 0) : hit+1]
	}
	if len(steps) <= 2 {
		return steps
	}
	switch {
	case hit < 0:
		return nil
	case steps[0].Kind == eventpath.Acknowledgement:
		return []eventpath.Step{steps[0], steps[max(hit, 1)]}
	case !f.isAfterHit(steps[hit]):
		hit--
	}
	first := min(max(hit, 0), len(steps)-2)
	return steps[first : first+2]
}

func (f failure) handOver(path []eventpath.Step) []eventpath.Step {
	if f.Consumer != "" && !f.view.Trial.HasHandlers() {
		if f.Outcome == "" && f.hasSeveralEventIDs() {
			return nil
		}
		return ofKind(path, eventpath.Effect, eventpath.Acknowledgement)
	}
	delivery := slices.IndexFunc(path, func(s eventpath.Step) bool { return s.Kind == eventpath.Delivery })
	if delivery > 0 && path[delivery-1].Last().Role() == faults.Consumer { // it also relays; a trial without a baseline has no learned hops
		return f.handOverOfProducer(path[:delivery])
	}
	if f.hit != nil && f.hit.Role() == faults.Consumer { // the event is one that a consumer makes
		own := slices.DeleteFunc(slices.Clone(path), func(s eventpath.Step) bool { return s.Last().Program() != f.hit.Program() })
		if len(ofKind(own, eventpath.Write, eventpath.Publish)) > 0 {
			return ofKind(own, eventpath.Effect, eventpath.Write, eventpath.Publish, eventpath.Mark)
		}
	}
	if end := slices.IndexFunc(path, func(s eventpath.Step) bool { return s.Last().Role() == faults.Consumer }); end >= 0 {
		path = path[:end]
	}
	return f.handOverOfProducer(path)
}

func (f failure) handOverOfProducer(path []eventpath.Step) []eventpath.Step {
	stores, sends := ofKind(path, eventpath.Commit, eventpath.Write), ofKind(path, eventpath.Publish, eventpath.Effect)
	hasRelay := slices.ContainsFunc(eventpath.Hops(path), func(h eventpath.Hop) bool { return h.Kind.TakesRow() })
	switch {
	case f.Property == properties.OKMeansCommitted:
		return ofKind(path, eventpath.Commit)
	case !hasRelay || beginsEarlier(sends, stores):
		return append(stores, sends...)
	case f.Property == properties.EventInTransaction || f.Property == properties.NoGhostEvent:
		return stores
	case slices.ContainsFunc(stores, func(s eventpath.Step) bool { return f.lacks(s, stores) }):
		return f.aroundMissingRow(ofKind(path, eventpath.Commit, eventpath.Claim, eventpath.Write))
	}
	marks := ofKind(path, eventpath.Mark)
	if len(marks) == 0 { // the relay is done with the row before it publishes
		marks = slices.DeleteFunc(ofKind(path, eventpath.Claim), func(s eventpath.Step) bool { return s.Changes == "" })
		for i := range marks {
			marks[i].Kind = eventpath.Mark
		}
		return append(marks, sends...)
	}
	if claims := ofKind(path, eventpath.Claim); len(claims) > 0 && claims[0].Changes != "" && f.endsBefore(marks[0], sends) {
		return append(claims[:1], sends...) // the row may be stuck with its claim
	}
	return append(sends, marks[0])
}

// endsBefore reports whether the fault has kept the event from its destination, and the relay from the mark.
func (f failure) endsBefore(mark eventpath.Step, sends []eventpath.Step) bool {
	isCutOff := func(s eventpath.Step) bool { return f.fault.Do == faults.Cut && f.hits(s) && !f.isAfterHit(s) }
	return f.firedBeforePublish() || slices.ContainsFunc(sends, isCutOff) && f.reaction(mark) == nil
}

// aroundMissingRow returns the first store that the failing trial lacks, and the commit next to it. The hops before that
// commit have done their part.
func (f failure) aroundMissingRow(steps []eventpath.Step) []eventpath.Step {
	steps = slices.DeleteFunc(steps, func(s eventpath.Step) bool { return s.Changes == "" })
	missing := slices.IndexFunc(steps, func(s eventpath.Step) bool { return s.Kind != eventpath.Claim && f.lacks(s, steps) })
	if missing <= 0 {
		return ofKind(steps, eventpath.Commit, eventpath.Write)
	}
	return steps[missing-1 : missing+1]
}

// lacks reports whether the failing trial has not committed all statements of the step for the order. An earlier store among the steps
// may have the same statements, and its commit counts only for that one.
func (f failure) lacks(s eventpath.Step, steps []eventpath.Step) bool {
	needed := []*history.Exchange{s.Last()}
	for _, store := range ofKind(steps, eventpath.Commit, eventpath.Write) {
		if x := store.Last(); x.ReceivedIndex < s.Last().ReceivedIndex && completes(x, s) {
			needed = lists.AppendNew(needed, x)
		}
	}
	return len(needed) > len(lists.Keep(f.view.Commits(), func(tx history.Transaction) bool {
		x := tx.CommittedBy
		if x.Request == nil || !completes(x, s) {
			return false
		}
		return f.mayServeOrder(x) && !f.isForLaterCall(x)
	}))
}

func beginsEarlier(a, b []eventpath.Step) bool {
	return len(a) > 0 && len(b) > 0 && a[0].Last().ReceivedIndex < b[0].Last().ReceivedIndex
}

func ofKind(path []eventpath.Step, kinds ...eventpath.Kind) []eventpath.Step {
	return slices.DeleteFunc(slices.Clone(path), func(s eventpath.Step) bool { return !slices.Contains(kinds, s.Kind) })
}
