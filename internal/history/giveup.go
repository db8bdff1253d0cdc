package history

import (
	"maps"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// GiveUps tells which events a sender has given up as its documentation says: after an attempt that failed, and with a
// trace that the manifest's query limits.gives-up shows. Such an event is not lost.
//
// GiveUps reads a history event by event. The zero value is ready to use.
type GiveUps struct {
	isEnabled bool
	publisher faults.Role
	// tracedSeqByOrder holds the reading at which each order of the trace first appeared there.
	tracedSeqByOrder map[string]int
	callSeqByOrder   map[string]int
	// failedAttempts holds the events of each publish that has no successful reply, or none yet.
	failedAttempts map[ExchangeKey][]Carried
	outageByFault  map[int]senderOutage
	hasTimeMoved   bool
}

// senderOutage is a fault during which an attempt may fail before a proxy can read its event.
type senderOutage struct{ beginSeq, endSeq int }

// GiveUpsOf returns the give-ups of a whole history.
func GiveUpsOf(events []Event) *GiveUps {
	g := &GiveUps{}
	for i := range events {
		g.Observe(&events[i])
	}
	return g
}

// Observe adds the next event of the history.
func (g *GiveUps) Observe(e *Event) {
	switch {
	case e.Trial != nil && e.Trial.GivesUp:
		*g = GiveUps{
			isEnabled: true, publisher: e.Trial.Publisher(), tracedSeqByOrder: map[string]int{}, callSeqByOrder: map[string]int{},
			failedAttempts: map[ExchangeKey][]Carried{}, outageByFault: map[int]senderOutage{},
		}
	case !g.isEnabled:
	case e.Call != nil:
		g.callSeqByOrder[e.Call.Order] = e.Seq
	case e.Wire != nil:
		g.observeWire(e.Wire)
	case e.Fault != nil:
		g.observeFault(e.Seq, e.Fault)
	case e.Probe != nil:
		g.hasTimeMoved = g.hasTimeMoved || e.Probe.HasTimePassed()
	case e.Ledger != nil && e.Ledger.Name == LedgerGivenUp:
		g.observeTrace(e.Seq, e.Ledger.GivenUp)
	}
}

func (g *GiveUps) observeWire(w *Wire) {
	if !label.KindOf(w.Label).IsPublish() || !PassesBetween(w, g.publisher, faults.Broker) {
		return
	}
	switch key := ExchangeKeyOf(w); {
	case w.What == WireOneWay, w.What == WireReply && w.Error == "":
		delete(g.failedAttempts, key)
	case g.failedAttempts[key] == nil:
		g.failedAttempts[key] = w.Carried()
	}
}

func (g *GiveUps) observeFault(seq int, f *Fault) {
	traits := faults.Kind(f.Do).Traits()
	g.hasTimeMoved = g.hasTimeMoved || traits.Kind == faults.Elapse
	blocksLink := IsLinkBetween(f.On, g.publisher, faults.Broker) && traits.ActsOn == faults.ALink && !traits.NeedsRefusal && !traits.OnlyReorders
	switch o, hasBegun := g.outageByFault[f.Index]; {
	case f.What == FaultFired && (blocksLink || f.InterruptedServer() == faults.Broker):
		g.outageByFault[f.Index] = senderOutage{seq, math.MaxInt}
	case hasBegun && f.What == FaultHealed && f.Unaware == 0: // a sender goes on using a connection that it believes alive
		g.outageByFault[f.Index] = senderOutage{o.beginSeq, seq}
	}
}

// observeTrace forgets an order that has left the trace, because the sender has taken its event up again. After the
// harness has let time pass, a clean-up job may have deleted the trace instead.
func (g *GiveUps) observeTrace(seq int, orders []string) {
	before := g.tracedSeqByOrder
	if !g.hasTimeMoved {
		g.tracedSeqByOrder = make(map[string]int, len(orders))
	}
	for _, order := range orders {
		if g.tracedSeqByOrder[order] = before[order]; before[order] == 0 {
			g.tracedSeqByOrder[order] = seq
		}
	}
}

// HasTrace reports whether the query has shown the order.
func (g *GiveUps) HasTrace(order string) bool { return g.tracedSeqByOrder[order] > 0 }

// StrayValues returns the values of the trace that name no order of the trial, sorted.
func (g *GiveUps) StrayValues() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(g.tracedSeqByOrder)), func(value string) bool { return g.callSeqByOrder[value] > 0 })
}

// Excused returns the orders that have a trace and an attempt that failed, or may have failed unseen. The function
// orderOf returns the order that a value in a message names. It may be nil for a finished history.
func (g *GiveUps) Excused(orderOf func(value string) string) map[string]bool {
	if len(g.tracedSeqByOrder) == 0 {
		return nil
	}
	excused := map[string]bool{}
	for _, events := range g.failedAttempts {
		for _, event := range events {
			if orderOf != nil {
				event.Order = orderOf(event.Order)
			}
			if g.HasTrace(event.Order) {
				excused[event.Order] = true
			}
		}
	}
	for order, tracedSeq := range g.tracedSeqByOrder {
		for _, o := range g.outageByFault {
			if callSeq := g.callSeqByOrder[order]; callSeq > 0 && o.beginSeq < tracedSeq && o.endSeq > callSeq {
				excused[order] = true
			}
		}
	}
	return excused
}
