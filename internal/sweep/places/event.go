package places

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// withoutOtherEvents leaves out what a consumer has done for the order's other events, whose handlers have lines of their own.
func (b Bug) withoutOtherEvents(v *history.View, token string, path []eventpath.Step) []eventpath.Step {
	deliveries, eventID := ofKind(path, eventpath.Delivery), b.sameEventIn(v, token)
	rank := slices.IndexFunc(deliveries, func(s eventpath.Step) bool { return s.Last().HasEvent(eventID) })
	if rank < 0 || len(deliveries) == 1 {
		return path
	}
	acks := ofKind(path, eventpath.Acknowledgement)
	// Without an acknowledgement of its own, the event is covered by that of a later one.
	if own := lists.Keep(acks, func(s eventpath.Step) bool { return settles(s.Last(), deliveries[rank].Last()) }); len(own) > 0 {
		acks = own
	}
	return slices.Concat(deliveries[rank:rank+1], effectsOf(rank, deliveries, ofKind(path, eventpath.Effect)), acks)
}

// effectsOf returns the effects that may belong to the delivery with this rank. A consumer that fetches ahead has all deliveries before
// its first effect, so only an equal number of both tells them apart.
func effectsOf(rank int, deliveries, effects []eventpath.Step) []eventpath.Step {
	if len(effects) == len(deliveries) {
		return effects[rank : rank+1]
	}
	return lists.Keep(effects, func(s eventpath.Step) bool { return s.Last().First.Seq > deliveries[rank].Last().First.Seq })
}

func settles(ack, delivery *history.Exchange) bool {
	a, d := ack.Message(), delivery.Message()
	hasSameTag := d.Tag != 0 && a.Tag == d.Tag
	hasSamePosition := d.Position != 0 && a.Position == d.Position
	return hasSameTag || hasSamePosition || ack.HasEvent(d.EventID)
}

// sameEventIn returns the id that the bug's event has in another trial, or "". Ids differ between trials, so the event is known by its
// type, and by its rank among the order's events of that type.
func (b Bug) sameEventIn(v *history.View, token string) string {
	log := b.viewOf(b.History).LatestReading(history.LedgerLog).Log
	i := slices.IndexFunc(log, func(m history.Message) bool { return m.EventID == b.EventID && m.Order == b.Order })
	if i < 0 {
		return ""
	}
	rank := slices.Index(eventIDs(log, b.Order, log[i].Type), b.EventID)
	if ids := eventIDs(v.LatestReading(history.LedgerLog).Log, token, log[i].Type); rank < len(ids) {
		return ids[rank]
	}
	return ""
}

func eventIDs(log []history.Message, order, eventType string) (ids []string) {
	for _, m := range log {
		if m.Order == order && m.Type == eventType && !slices.Contains(ids, m.EventID) {
			ids = append(ids, m.EventID)
		}
	}
	return ids
}
