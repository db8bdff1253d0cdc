package infer

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// This file reads the steps that were sent while the events of the step before them waited.

// returnOvertakenEvents gives each overtaken step its events, which may have been published during the next one.
func returnOvertakenEvents(runs []eventsOfRun) {
	for i, early := range runs {
		before := slices.IndexFunc(runs, func(r eventsOfRun) bool { return r.order == early.order && r.next() == early.Step })
		if !early.Overtakes || before < 0 {
			continue
		}
		usual := lists.Keep(runs, func(r eventsOfRun) bool { return r.Operation == runs[before].Operation && !r.next().Overtakes })
		if len(usual) > 0 {
			runs[before].events, runs[i].events = takeUsualEvents(slices.Concat(runs[before].events, early.events), usual)
		}
	}
}

// next returns the order's following step, or the zero value.
func (r run) next() Step {
	if i := slices.Index(r.order.Steps, r.Step) + 1; i < len(r.order.Steps) {
		return r.order.Steps[i]
	}
	return Step{}
}

// takeUsualEvents takes the first event of each kind that the usual runs had.
func takeUsualEvents(events []Message, usual []eventsOfRun) (taken, rest []Message) {
	for _, model := range usual[0].events {
		kind := lists.Keep(fieldrule.List(model), func(f fieldrule.Field) bool {
			return isTypeField(f) && all(usual, func(r eventsOfRun) bool { return slices.Contains(r.types(f.Rule), f.Value) })
		})
		if i := slices.IndexFunc(events, func(m Message) bool {
			return all(kind, func(f fieldrule.Field) bool { return find(f.Rule, m) == f.Value })
		}); i >= 0 {
			taken = append(taken, events[i])
			events = slices.Delete(events, i, i+1)
		}
	}
	return taken, events
}

// WithdrawsEvent reports whether an order lacks an event after the operation has overtaken the earlier one.
func (st *Study) WithdrawsEvent(rules manifest.EventRules, earlier, operation string) bool {
	runs := st.eventsByRun(rules, []string{earlier, operation})
	return slices.ContainsFunc(runs, func(r eventsOfRun) bool {
		first := runs[slices.IndexFunc(runs, func(other eventsOfRun) bool { return other.Operation == r.Operation })]
		return (r.Overtakes || r.next().Overtakes) && len(r.events) < len(first.events)
	})
}

// markOvertaken marks the first event of each usual type for the orders of [Seen.Overtaken]. Any other is the operation's own.
func (s Seen) markOvertaken(deliveries []footprint.Delivery) {
	isUsual := map[string]bool{}
	for _, d := range deliveries {
		isUsual[d.Type] = isUsual[d.Type] || !slices.ContainsFunc(s.Overtaken, func(t *Timeline) bool { return t.owns(d) })
	}
	for _, t := range s.Overtaken {
		for i, d := range deliveries {
			if t.owns(d) && isUsual[d.Type] {
				first := slices.IndexFunc(deliveries, func(other footprint.Delivery) bool { return other.Type == d.Type && t.owns(other) })
				deliveries[i].MayHaveNoEffect = d.ID == deliveries[first].ID
			}
		}
	}
}

func (t *Timeline) owns(d footprint.Delivery) bool {
	return slices.ContainsFunc(d.OrderNames, t.isNamedBy)
}

// IsHandled reports whether a new order has had the effects that the keys list for each consumer.
func (st *Study) IsHandled(t *Timeline, k Keys) bool {
	return all(st.seen.Programs, func(p Program) bool {
		known := k.EffectsByProgram[p.Key]
		if !known.AreKnown() {
			return true
		}
		record := st.seen.recordOf(p.Key, k, st.orders)
		deliveries := lists.Keep(record.Deliveries, t.owns)
		outcomes := lists.Keep(footprint.Count(record, known.Footprint), func(o footprint.Outcome) bool {
			return slices.ContainsFunc(deliveries, func(d footprint.Delivery) bool { return d.ID == o.EventID })
		})
		return len(outcomes) > 0 && all(outcomes, func(o footprint.Outcome) bool { return len(o.Missing) == 0 })
	})
}
