package properties

import (
	"cmp"
	"fmt"
	"math"
	"slices"
)

func positionNeverPassesDelivery() Rule {
	return Rule{
		Name: PositionNeverPassesDelivery,
		About: "The position that a relay confirms on a replication slot never passes the commit of an event that is not yet with the " +
			"broker: the server then never sends it again, and a relay that dies has lost it. An event that a relay publishes is of " +
			"the last transaction that it had from its slot by then, or of an earlier one. It is a violation when the server had a " +
			"position beyond the commit of that last one while the broker did not have the event yet, unless it had as many events " +
			"of the order as a run of the same workload without faults shows. Positions are read from streams of the plugin pgoutput. " +
			"An event that is never published belongs to no-lost-event.",
		optional: true,
		judge:    judgePosition,
	}
}

func judgePosition(ix *index) finding {
	r := ix.replication()
	f := ix.unreadPositions(r)
	if f.absent {
		return f
	}
	if why := ix.blindForDelivery(); why != "" {
		f.unknown(why)
		return f
	}
	d := ix.deliveriesSeen()
	told := map[string]bool{}
	for _, p := range ix.publishedEvents() {
		if told[p.order] {
			continue
		}
		last, named := r.known(p.instance, p.sent, p.order)
		if named == nil || r.unread[p.instance] != "" {
			continue
		}
		status, row, passed := r.passedAll(last)
		if !passed || status.seq > d.when[p.event] || d.before(p.order, status.seq) >= ix.owed(p, named.seq) {
			continue
		}
		told[p.order] = true
		f.violations = append(f.violations, Violation{
			Summary:  "a slot's confirmed position passed the commit of " + p.order + " before its event was with the broker",
			Order:    p.order,
			EventID:  p.id,
			Evidence: ix.evidence(p.order, p.id, positionFacts(p, row, status, d), named.exchange, row.exchange, status.exchange),
		})
	}
	if len(ix.trial.Faults) == 0 && len(f.violations) == 0 {
		f.unearned(r, d)
	}
	return f
}

// unreadPositions says what is not known of the positions; absent when there were none.
func (ix *index) unreadPositions(r *replication) (f finding) {
	if r.streams == 0 && r.moved == nil {
		f.absent = true
		if len(ix.trial.Faults) == 0 {
			f.unknown("no stream of a replication slot was seen: what reads a slot by the functions of SQL, or reads none, shows no positions")
		}
		return f
	}
	if r.moved != nil {
		f.unknown(name(r.moved) + " moves a slot's position where it cannot be read: have the relay stream from its slot")
	}
	for _, instance := range sortedKeys(r.unread) {
		f.unknown(fmt.Sprintf("the positions of %s cannot be read: %s", instance, r.unread[instance]))
	}
	return f
}

// blindForDelivery says why events may have come to the broker unseen, or positions have
// gone another way than forward; empty when neither may.
func (ix *index) blindForDelivery() string {
	switch {
	case len(ix.opaque) > 0:
		return ix.opaqueLinks("", "")
	case len(ix.bypassed) > 0:
		return ix.bypassing()
	case ix.serverStruck():
		return "a server was struck, and may have gone back to an earlier position"
	}
	return ""
}

// PositionShown reports whether a history shows a position that was confirmed after an
// event was with the broker, without which a run without faults shows nothing of
// [PositionNeverPassesDelivery]; also where nothing reads a replication slot.
func PositionShown(h []Event) bool {
	ix := newIndex(h)
	r := ix.replication()
	return r.streams == 0 || r.confirmedAfter(ix.deliveriesSeen())
}

// confirmedAfter reports whether a position was confirmed after the first delivery.
func (r *replication) confirmedAfter(d deliveries) bool {
	first := math.MaxInt
	for _, seq := range d.when {
		first = min(first, seq)
	}
	return slices.ContainsFunc(r.statuses, func(s walMark) bool { return s.seq > first })
}

// unearned says why a run without faults does not show that positions wait for
// deliveries.
func (f *finding) unearned(r *replication, d deliveries) {
	switch {
	case !r.confirmedAfter(d):
		f.unknown("no position was confirmed after an event was with the broker, within ten times the promised drain: does the relay confirm any while nothing is published?")
	case len(r.rows) > 0 && !slices.ContainsFunc(r.rows, func(row walMark) bool { return len(row.orders) > 0 }):
		f.unknown("no row of the stream names an order, so that no event is known to be from it: have a column with the order's token or its UUID")
	}
}

// owed is how many events of the order have to be with the broker before a position
// may pass the last of them: those that the run without faults shows, or one, where that
// is not known. One is enough as well where the others may be from elsewhere, and none
// has to be where nobody claims that they are from the slot. From is the number of the
// event with which the relay had a row of the order.
func (ix *index) owed(p published, from int) int {
	elsewhere := ix.hadElse(p, from)
	switch b := ix.trial.Baseline; {
	case elsewhere && !slices.Contains(ix.trial.Claims, PositionNeverPassesDelivery):
		return 0
	case elsewhere || b == nil:
		return 1
	default:
		return max(1, b.Events[p.order])
	}
}

// hadElse reports whether the instance read rows of a table, or was delivered a message,
// between the event with the number and the publish: what it published may be of that.
func (ix *index) hadElse(p published, from int) bool {
	return slices.ContainsFunc(ix.exchanges, func(x *exchange) bool {
		e := x.Reply
		if x.Server() == "broker" {
			e = x.Push
		}
		return e != nil && e.Seq > from && e.Seq < p.sent && x.Instance() == p.instance && (e == x.Push && x.Label != "batch ack" || e.Wire.Rows > 0)
	})
}

// event is one that a message carries: an order's, with an id.
type event struct{ order, id string }

// published is an event that an instance published, and when it first did.
type published struct {
	event
	exchange *exchange
	instance string
	sent     int
}

// publishedEvents are those that were seen on links, held back there or not, in the
// order in which they were.
func (ix *index) publishedEvents() []published {
	var list []published
	seen := map[event]bool{}
	for _, x := range ix.where((*exchange).publishes) {
		for _, c := range x.carries {
			e := event{c.Order, c.EventID}
			if c.Order == "" || seen[e] || ix.calls[c.Order] == nil {
				continue
			}
			seen[e] = true
			list = append(list, published{e, x, x.Instance(), x.First.Seq})
		}
	}
	return list
}

// deliveries is since when events have been with the broker.
type deliveries struct{ when map[event]int }

// deliveriesSeen finds, of each event that was published or is in the log, the first
// sign that the broker has it: an acknowledgement, whether the client had it or not,
// or a reading of the log. A message that nothing confirms is with the broker as soon
// as it may be, and so is one whose acknowledgement was not seen, where the log has the
// event in the end.
func (ix *index) deliveriesSeen() deliveries {
	d := deliveries{map[event]int{}}
	for _, x := range ix.where((*exchange).publishes) {
		for _, c := range x.carries {
			e := event{c.Order, c.EventID}
			seq := math.MaxInt
			switch {
			case x.member.stored() != nil:
				seq = x.member.stored().Seq
			case x.member != nil:
				if ix.logLost || ix.logged(e) {
					seq = cmp.Or(x.Request, x.OneWay).Seq
				}
			case x.OneWay != nil:
				seq = x.OneWay.Seq
			case x.Answer != nil:
				if x.acknowledged() {
					seq = x.Answer.Seq
				}
			case x.Request != nil && (ix.logLost || ix.logged(e)):
				seq = x.Request.Seq
			}
			d.note(e, seq)
		}
	}
	for order, list := range ix.byOrder {
		for _, l := range list {
			d.note(event{order, l.EventID}, l.event.Seq)
		}
	}
	return d
}

func (d deliveries) note(e event, seq int) {
	if known, ok := d.when[e]; !ok || seq < known {
		d.when[e] = seq
	}
}

// before counts the events of the order that the broker had before the event with the
// number.
func (d deliveries) before(order string, seq int) (n int) {
	for e, when := range d.when {
		if e.order == order && when < seq {
			n++
		}
	}
	return n
}

// logged reports whether a reading of the log has the event.
func (ix *index) logged(e event) bool {
	return slices.ContainsFunc(ix.byOrder[e.order], func(l logged) bool { return l.EventID == e.id })
}

func positionFacts(p published, row walMark, s walMark, d deliveries) []string {
	facts := []string{
		fmt.Sprintf("when %s was sent, %s had no later transaction from its slot %s than the one that committed at %s, of which it had a row with %s",
			name(p.exchange), p.instance, row.slot, lsn(row.position), name(row.exchange)),
		fmt.Sprintf("%s confirms %s: a transaction below that is never sent again", name(s.exchange), lsn(s.position)),
	}
	if d.when[p.event] == math.MaxInt {
		return append(facts, "nothing shows that the broker ever had the event")
	}
	return append(facts, "the broker had the event only after that")
}

// lsn writes a position of the server's log as Postgres does.
func lsn(position uint64) string { return fmt.Sprintf("%X/%X", position>>32, uint32(position)) }
