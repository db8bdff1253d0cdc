package properties

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

func appliedOnce() Rule {
	return Rule{
		Name:   AppliedOnce,
		Always: true,
		About: "Every consumer applies every event of the log exactly once, however often the event was delivered; events are " +
			"told apart by their ids. More than one effect is always a violation. No effect is one only when the broker " +
			"holds nothing more for the consumer, neither waiting nor unacknowledged, and the consumer had its grace, or when it " +
			"has applied nothing, alive or in a crash loop, for longer than ten times the promised drain and every timer of the broker. An order " +
			"that has more event ids than in a run of the same workload without faults, for events that say the same, was published again under a new id: no " +
			"consumer can know such a repeat. Where events of different orders have one id, though the ids of other events tell a customer's " +
			"orders apart, a consumer takes one for a repeat of the other. An event that never reached the log belongs to no-lost-event.",
		judge: judgeApplied,
	}
}

// identified is what the log says of one event id.
type identified struct {
	id    string
	order string // empty when it could not be read
	first *Event // the first reading that holds it
	// orders are all whose events have the id, order included.
	orders []string
}

func judgeApplied(ix *index) finding {
	var f finding
	if len(ix.trial.Consumers) == 0 {
		f.unknown("the target names no consumer, so no effect can be judged")
	}
	ids := ix.identified(&f)
	hastened := ix.hastened()
	total := 0
	strange := false
	for _, a := range ix.final[LedgerApplied].Ledger.Applied {
		total += a.Count
		if !slices.Contains(ix.trial.Consumers, a.Consumer) {
			f.unknown(fmt.Sprintf("the applied ledger names the consumer %q, which the manifest does not", a.Consumer))
			strange = true
		}
		if !slices.ContainsFunc(ids, func(i identified) bool { return i.id == a.EventID }) && !ix.logLost {
			why := "the applied ledger holds event ids that are not in the log: the manifest's id rule and its applied query do not agree"
			if ix.others > 0 {
				why += ", or the query has to leave out the effects of what event.when leaves out"
			}
			f.unknown(why)
			strange = true
		}
	}
	for _, event := range ids {
		what := "an event whose order could not be read"
		if event.order != "" {
			what = "the event of " + event.order
		}
		for _, consumer := range ix.trial.Consumers {
			n := history.Effects(ix.final[LedgerApplied].Ledger.Applied, event.id, consumer)
			v := Violation{Order: event.order, EventID: event.id, Consumer: consumer}
			switch {
			case len(event.orders) > 1:
				ix.judgeShared(&f, event, consumer, n)
				continue
			case n == 1:
				continue
			case n > 1 && hastened != "":
				f.unknown(fmt.Sprintf("%s applied %s more than once, but %s", consumer, what, hastened))
				continue
			case n > 1:
				v.Summary = fmt.Sprintf("%s applied %s more than once", consumer, what)
			default:
				why := ix.mayStillApply(event, consumer)
				switch {
				case total == 0 && ix.trial.Baseline == nil && ix.overlooked():
					why = "no consumer applied anything: the applied query may look at the wrong place"
				case strange:
					why = "the applied ledger holds effects that belong to no known event and consumer"
				case why == "":
					why = hastened
				}
				if why != "" {
					f.unknown(fmt.Sprintf("%s has not applied %s, but %s", consumer, what, why))
					continue
				}
				v.Summary = fmt.Sprintf("%s never applied %s", consumer, what)
			}
			v.Evidence = ix.evidence(event.order, event.id, ix.appliedFacts(event, consumer, n), ix.acknowledgedFor(event, consumer)...)
			f.violations = append(f.violations, v)
		}
	}
	f.violations = append(f.violations, ix.renamed()...)
	return f
}

// renamed finds the orders whose events came again under another id.
func (ix *index) renamed() []Violation {
	if ix.trial.Baseline == nil {
		return nil
	}
	var list []Violation
	ids := ix.idsOfOrders()
	for _, order := range ix.placed() {
		usual := ix.trial.Baseline.Events[order]
		if usual == 0 || ids[order] <= usual || ix.rows(order) <= 1 && ix.differ(order) {
			continue
		}
		facts := []string{fmt.Sprintf("the log holds %d event ids of %s; without faults it holds %d", ids[order], order, usual)}
		for _, l := range ix.log {
			if l.order == order {
				facts = append(facts, fmt.Sprintf("position %d has the id %s", l.Position, l.EventID))
			}
		}
		summary := "the event of " + order + " was published again under another id, so that no consumer can know the repeat"
		if rows := ix.rows(order); rows > 1 {
			summary = fmt.Sprintf("%s was asked for once and committed %d times, with an event for each, so that no consumer can know the repeat", order, rows)
			facts = append(facts, fmt.Sprintf("the final committed ledger holds %d rows of %s", rows, order))
		}
		list = append(list, Violation{
			Summary:  summary,
			Order:    order,
			Evidence: ix.evidence(order, "", facts),
		})
	}
	return list
}

// differ reports whether all events of an order say something else: an outbox that keeps the
// newest state of an order publishes as many of its states as it gets to see.
func (ix *index) differ(order string) bool {
	ids := map[string]string{} // by content
	for _, l := range ix.log {
		if l.order != order || l.EventID == "" {
			continue
		}
		if id, said := ids[l.Content]; l.Content == "" || said && id != l.EventID {
			return false
		}
		ids[l.Content] = l.EventID
	}
	return true
}

// rows counts the rows of an order that are committed at the end.
func (ix *index) rows(order string) int {
	return count(ix.final[LedgerCommitted].Ledger.Committed, func(row Row) bool { return row.Order == order })
}

// identified lists the event ids of the log, in the order of their positions.
func (ix *index) identified(f *finding) []identified {
	var ids []identified
	for _, l := range ix.log {
		if l.EventID == "" && l.Unread != "" {
			f.unknown("the log holds messages that the manifest's event rules cannot read")
			continue
		}
		if l.EventID == "" {
			f.unknown("the log holds events without an id: the manifest's id rule does not find it")
			continue
		}
		i := slices.IndexFunc(ids, func(known identified) bool { return known.id == l.EventID })
		if i < 0 {
			i, ids = len(ids), append(ids, identified{id: l.EventID, order: l.order, first: l.event})
		}
		ids[i].orders = once(ids[i].orders, l.order)
	}
	return ids
}

// mayStillApply says why a missing effect is no proof that it will never come;
// empty when it is one.
func (ix *index) mayStillApply(event identified, consumer string) string {
	if !ix.inFinalLog(event.id) {
		return "the final log does not hold the event: the broker's loss"
	}
	if loop, proven := ix.crashLoop("consumer"); proven && event.first.At <= ix.drain.At-loop.Time/2 {
		return ""
	}
	if why := ix.settled("consumer"); why != "" {
		return why
	}
	if ix.inVain(event, consumer) >= history.VainLeast || ix.stuck(consumer) {
		return ""
	}
	if !ix.drain.Drain.Consumers {
		return because("the consumer did not have its grace", ix.drain.Drain.Grace)
	}
	if ix.stoodStill() {
		return "the consumer did not have its grace " + sinceStall
	}
	b := ix.broker
	if b == nil || len(b.Ledger.Broker) == 0 {
		return "nothing tells what the broker still holds for the consumer"
	}
	if !b.Ledger.Final && b.Seq < ix.reached(event) {
		return "the event came after the last look at what the broker still holds"
	}
	own := func(l Backlog) bool { return l.Consumer == consumer }
	all := !slices.ContainsFunc(b.Ledger.Broker, own)
	if all && slices.ContainsFunc(b.Ledger.Broker, func(l Backlog) bool { return slices.Contains(ix.trial.Consumers, l.Consumer) }) {
		return "the broker knows others by their names, and not this consumer: it has not subscribed yet"
	}
	for _, l := range b.Ledger.Broker {
		if (all || own(l)) && l.Holds() {
			return "the broker still holds something for the consumer"
		}
	}
	return ""
}

// acknowledgedFor is the first acknowledgement by the consumer of a message behind the event,
// where there is none of the event itself: it may have been meant, or taken, for all before it.
func (ix *index) acknowledgedFor(event identified, consumer string) []*exchange {
	var own []uint64
	for _, l := range ix.log {
		if l.EventID == event.id {
			own = append(own, l.Position)
		}
	}
	var behind []*exchange
	for _, x := range ix.exchanges {
		if x.OneWay == nil || x.Label != "ack" || x.OneWay.Wire.Consumer != consumer {
			continue
		}
		position := x.OneWay.Wire.Position
		if slices.Contains(own, position) {
			return nil
		}
		if behind == nil && position > own[0] {
			behind = []*exchange{x}
		}
	}
	return behind
}

// hastened says why nothing is proven of what a consumer made of a repeat: it came sooner than
// the consumer had asked for, who may count on that time, as for a claim of its own. Empty
// where the repeats came when they were due.
func (ix *index) hastened() string {
	if ix.drain == nil || ix.drain.Drain.Hastened == 0 {
		return ""
	}
	return fmt.Sprintf("the broker was told to deliver again sooner than after the %v that the consumer had asked for", ix.drain.Drain.Hastened)
}

func (ix *index) inFinalLog(id string) bool {
	return slices.ContainsFunc(ix.final[LedgerLog].Ledger.Log, func(m Message) bool { return m.EventID == id })
}

// reached returns the seq by which the event is known to be at the broker.
func (ix *index) reached(event identified) int {
	seq := event.first.Seq
	for _, x := range ix.exchanges {
		if x.publishes() && x.acknowledged() && x.mayHave(event) {
			seq = min(seq, x.Answer.Seq)
		}
		if x.Push != nil && x.has(event.id) {
			seq = min(seq, x.Push.Seq)
		}
	}
	return seq
}

// mayHave reports whether its message carries the event, by its id or, where an
// id could not be read, by its order.
func (x *exchange) mayHave(event identified) bool {
	return x.has(event.id) || event.order != "" && slices.Contains(x.carries, Carried{Order: event.order})
}

func (ix *index) appliedFacts(event identified, consumer string, n int) []string {
	facts := []string{fmt.Sprintf("the final applied ledger holds %d effects of %s for this event", n, consumer)}
	for _, other := range ix.trial.Consumers {
		if other != consumer {
			facts = append(facts, fmt.Sprintf("and %d of %s", history.Effects(ix.final[LedgerApplied].Ledger.Applied, event.id, other), other))
		}
	}
	for _, l := range ix.log {
		if l.EventID == event.id {
			facts = append(facts, fmt.Sprintf("the log holds the event at position %d, first read at %s", l.Position, at(l.event)))
		}
	}
	if n == 0 {
		if times := ix.inVain(event, consumer); times >= history.VainLeast {
			facts = append(facts, fmt.Sprintf("%s was given the event %d times since everything was healthy", consumer, times))
		}
		if facts = slices.Concat(facts, ix.stuckFacts(consumer), ix.crashLoopFacts("consumer")); ix.broker == nil {
			return facts
		}
		for _, b := range ix.broker.Ledger.Broker {
			facts = append(facts, fmt.Sprintf("the broker holds %d waiting and %d unacknowledged for %s", b.Pending, b.Unacked, b.Consumer))
			if b.PassedOver > 0 {
				facts = append(facts, fmt.Sprintf("%s passed over %d that its dead process was to take: it had committed no offset, and without one its setting is to begin with what is new (auto.offset.reset=latest, or what its client calls that)", b.Consumer, b.PassedOver))
			}
		}
	}
	return facts
}
