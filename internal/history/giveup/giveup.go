// Package giveup tells which events a sender has given up as its documentation says: after an attempt that failed, and
// with a trace that the manifest's query limits.gives-up shows. Such an event is not lost.
package giveup

import (
	"maps"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Tracker reads a history event by event. The zero value is ready to use.
type Tracker struct {
	isEnabled bool
	publisher faults.Role
	// tracedSeqByOrder holds the reading at which each order of the trace first appeared there.
	tracedSeqByOrder map[string]int
	callSeqByOrder   map[string]int
	// failedAttempts holds the events of each publish that has no successful reply, or none yet.
	failedAttempts map[history.ExchangeKey][]history.Carried
	outageByFault  map[int]outage
	hasTimeMoved   bool
}

// outage is a fault during which an attempt may fail before a proxy can read its event.
type outage struct{ beginSeq, endSeq int }

// Track returns the tracker of a whole history.
func Track(events []history.Event) *Tracker {
	t := &Tracker{}
	for i := range events {
		t.Observe(&events[i])
	}
	return t
}

// Observe adds the next event of the history.
func (t *Tracker) Observe(e *history.Event) {
	switch {
	case e.Trial != nil && e.Trial.GivesUp:
		*t = Tracker{
			isEnabled: true, publisher: e.Trial.Publisher(), tracedSeqByOrder: map[string]int{}, callSeqByOrder: map[string]int{},
			failedAttempts: map[history.ExchangeKey][]history.Carried{}, outageByFault: map[int]outage{},
		}
	case !t.isEnabled:
	case e.Call != nil:
		t.callSeqByOrder[e.Call.Order] = e.Seq
	case e.Wire != nil:
		t.observeWire(e.Wire)
	case e.Fault != nil:
		t.observeFault(e.Seq, e.Fault)
	case e.Probe != nil:
		t.hasTimeMoved = t.hasTimeMoved || len(e.Probe.Columns) > 0
	case e.Ledger != nil && e.Ledger.Name == history.LedgerGivenUp:
		t.observeTrace(e.Seq, e.Ledger.GivenUp)
	}
}

func (t *Tracker) observeWire(w *history.Wire) {
	if label.Of(w.Label).Verb() != label.Publish || !history.IsLinkBetween(w.Link, t.publisher, faults.Broker) {
		return
	}
	switch key := history.ExchangeKeyOf(w); {
	case w.What == history.WireOneWay, w.What == history.WireReply && w.Error == "":
		delete(t.failedAttempts, key)
	case t.failedAttempts[key] == nil:
		t.failedAttempts[key] = w.Carried()
	}
}

func (t *Tracker) observeFault(seq int, f *history.Fault) {
	traits := faults.Kind(f.Do).Traits()
	t.hasTimeMoved = t.hasTimeMoved || traits.Kind == faults.Elapse
	blocksLink := history.IsLinkBetween(f.On, t.publisher, faults.Broker) && traits.ActsOn == faults.ALink && !traits.NeedsRefusal && !traits.OnlyReorders
	switch o, hasBegun := t.outageByFault[f.Index]; {
	case f.What == history.FaultFired && (blocksLink || f.InterruptedServer() == faults.Broker):
		t.outageByFault[f.Index] = outage{seq, math.MaxInt}
	case hasBegun && f.What == history.FaultHealed && f.Unaware == 0: // a sender goes on using a connection that it believes alive
		t.outageByFault[f.Index] = outage{o.beginSeq, seq}
	}
}

// observeTrace forgets an order that has left the trace, because the sender has taken its event up again. After the
// harness has let time pass, a clean-up job may have deleted the trace instead.
func (t *Tracker) observeTrace(seq int, orders []string) {
	before := t.tracedSeqByOrder
	if !t.hasTimeMoved {
		t.tracedSeqByOrder = make(map[string]int, len(orders))
	}
	for _, order := range orders {
		if t.tracedSeqByOrder[order] = before[order]; before[order] == 0 {
			t.tracedSeqByOrder[order] = seq
		}
	}
}

// HasTrace reports whether the query has shown the order.
func (t *Tracker) HasTrace(order string) bool { return t.tracedSeqByOrder[order] > 0 }

// StrayValues returns the values of the trace that name no order of the trial, sorted.
func (t *Tracker) StrayValues() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(t.tracedSeqByOrder)), func(value string) bool { return t.callSeqByOrder[value] > 0 })
}

// Excused returns the orders that have a trace and an attempt that failed, or may have failed unseen. The function
// orderOf returns the order that a value in a message names. It may be nil for a finished history.
func (t *Tracker) Excused(orderOf func(value string) string) map[string]bool {
	if len(t.tracedSeqByOrder) == 0 {
		return nil
	}
	excused := map[string]bool{}
	for _, events := range t.failedAttempts {
		for _, event := range events {
			if orderOf != nil {
				event.Order = orderOf(event.Order)
			}
			if t.HasTrace(event.Order) {
				excused[event.Order] = true
			}
		}
	}
	for order, tracedSeq := range t.tracedSeqByOrder {
		for _, o := range t.outageByFault {
			if callSeq := t.callSeqByOrder[order]; callSeq > 0 && o.beginSeq < tracedSeq && o.endSeq > callSeq {
				excused[order] = true
			}
		}
	}
	return excused
}
