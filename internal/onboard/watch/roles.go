package watch

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// noteRoles finds the programs whose traffic does not fit their roles.
func (w *Watcher) noteRoles(seen infer.Seen) {
	f := w.Found
	f.LacksSubscription = w.TriedConsumer != "" && !w.InstanceOf(w.TriedConsumer).HasSubscribed()
	isPolledOutbox := func(role faults.Role) bool {
		return slices.ContainsFunc(seen.Changes, func(c infer.Change) bool {
			isOutbox := c.Definition.IsPolled && slices.Contains(strings.Fields(f.Pending.Value), c.Definition.Name)
			return isOutbox && w.traffic.hasPolled(role, infer.BareName(c.Definition.Name))
		})
	}
	for _, c := range seen.Changes {
		if c.Adds() && c.Program == manifest.RoleApp {
			f.PublisherPolls = append(f.PublisherPolls, w.traffic.pollsOf(w.Live.Publisher, infer.BareName(c.Definition.Name))...)
			f.IdleStatementsOfApp = append(f.IdleStatementsOfApp, w.traffic.idleStatementsOfAppOn(infer.BareName(c.Definition.Name))...)
			f.HasConsumerPolled = f.HasConsumerPolled || w.traffic.hasPolled(faults.Consumer, infer.BareName(c.Definition.Name))
		}
	}
	f.HasConsumerRelayed = len(seen.ConsumerMessages) > 0 && isPolledOutbox(faults.Consumer)
	hasReceived := history.NewView(w.Live.History()).ExchangesAsSent().Any(func(x *history.Exchange) bool {
		return x.Role() == faults.Relay && x.Kind.MayDeliver()
	})
	f.HasRelayPublished, f.HasRelayReceived = len(seen.RelayMessages) > 0, hasReceived
	w.traffic.withLock(func() { f.HasAppReceived = len(w.traffic.deliveriesByProgram[manifest.RoleApp]) > 0 })
	f.IsRelayOnlySubscriber = hasReceived && !f.HasRelayPublished && !isPolledOutbox(faults.Relay)
}

// hasSharedSubscription reports whether a consumer got only some events of a type. A run would take the others for lost.
func (w *Watcher) hasSharedSubscription(seen infer.Seen) bool {
	f := w.Found
	rules, err := manifest.CompileEvent(manifest.EventRules{
		Each: f.Each.Value, When: f.When.Value, Order: cmp.Or(w.OrderRule, f.Order.Value), ID: cmp.Or(w.IDRule, f.ID.Value), Type: cmp.Or(f.Operations.Type.Value, f.Type.Value),
	})
	return err == nil && slices.ContainsFunc(seen.Programs, func(p infer.Program) bool { return hasMissedSome(p, seen.Messages, rules) })
}

func hasMissedSome(p infer.Program, published []infer.Message, rules *manifest.EventReader) bool {
	idsByType := map[string][]string{}
	for _, d := range p.Deliveries {
		for _, e := range rules.Events(d.Message) {
			idsByType[e.Type] = append(idsByType[e.Type], e.ID)
		}
	}
	isMissed := func(e manifest.EventReading) bool {
		return e.Err == nil && len(idsByType[e.Type]) > 0 && !slices.Contains(idsByType[e.Type], e.ID)
	}
	return slices.ContainsFunc(published, func(m infer.Message) bool { return slices.ContainsFunc(rules.Events(m), isMissed) })
}
