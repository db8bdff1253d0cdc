package places

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// pathIn returns those steps of a call's event in a fault-free trial that may have to do with the bug.
func (b Bug) pathIn(v *history.View, token string) []eventpath.Step {
	path := eventpath.NewFinder(v).Of(token)
	switch {
	case len(v.Trial.Handlers) > 1: // the path has only the first handler's effect
		return slices.DeleteFunc(path, func(s eventpath.Step) bool { return s.Kind == eventpath.Effect })
	case b.Consumer != "" && !v.Trial.HasHandlers():
		own := slices.DeleteFunc(b.withoutOtherCalls(path), func(s eventpath.Step) bool { return !isOfConsumer(v, s.Last(), b.Consumer) })
		return b.withoutOtherEvents(v, token, own)
	case len(path) > 0 && len(ofKind(path, eventpath.Commit)) == 0:
		return append(commitAfterPublish(v, token), path...)
	}
	return path
}

// withoutOtherCalls leaves out the calls to the destinations that lack nothing.
func (b Bug) withoutOtherCalls(path []eventpath.Step) []eventpath.Step {
	missing, _ := manifest.ParseEffect(history.FinalEffect(b.viewOf(b.History), b.EventID, b.Consumer).MissingCall) // it is zero if no call is missing
	return slices.DeleteFunc(path, func(s eventpath.Step) bool {
		return s.Last().IsCall() && s.Last().Link.Server.DestinationName() != missing.Table
	})
}

// withoutAmbiguousCalls keeps only that one of several calls which has the URL of the call that the fault has hit. They all have one label.
func (f failure) withoutAmbiguousCalls(path []eventpath.Step) []eventpath.Step {
	calls := slices.DeleteFunc(slices.Clone(path), func(s eventpath.Step) bool { return !s.Last().IsCall() })
	return slices.DeleteFunc(path, func(s eventpath.Step) bool {
		isHit := f.hit != nil && f.hit.First.Wire.Route == s.Last().First.Wire.Route
		return len(calls) > 1 && s.Last().IsCall() && !isHit
	})
}

func consumersIn(v *history.View, program faults.Role) []string {
	if len(v.Trial.Programs) > 0 {
		return v.Trial.Programs[program]
	}
	return v.Trial.Consumers
}

// isOfConsumer needs a row that names the consumer, if its program runs others too.
func isOfConsumer(v *history.View, x *history.Exchange, name string) bool {
	names := consumersIn(v, x.Program())
	if x.Role() != faults.Consumer || !slices.Contains(names, name) {
		return false
	}
	return len(names) == 1 || slices.ContainsFunc(v.Commits(), func(tx history.Transaction) bool {
		return tx.CommittedBy == x && slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return r.Consumer == name })
	})
}

// commitAfterPublish returns the order's commit. It is no step of the path if the event has left before it.
func commitAfterPublish(v *history.View, token string) []eventpath.Step {
	for _, tx := range v.Commits() {
		x := tx.CommittedBy
		changesOrder := slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return r.Table == v.Trial.OrderTable })
		if changesOrder && x.ArrivedFrom(faults.App) && x.First.Seq > v.Call(token).Seq {
			return []eventpath.Step{{Kind: eventpath.Commit, Exchanges: history.Exchanges{x}, Changes: history.DescribeChanges(tx.Commit)}}
		}
	}
	return nil
}
