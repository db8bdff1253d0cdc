package properties

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
)

// replication is what the wire showed of replication slots.
type replication struct {
	streams  int               // that began
	unread   map[string]string // by instance: why a stream of it cannot be read
	rows     []walMark         // in the order in which clients had them
	statuses []walMark         // in the order in which the server had them
	// remade are the times, as numbers of events, at which a slot may have been made
	// or dropped: what was read before is then of another one, by the same name.
	remade []int
	// moved is an exchange that moves a slot's position past the wire; nil for none.
	moved *exchange
}

// walMark is a position on a slot's stream: that of a row which a client had, where its
// transaction committed, or that of a status which the server had from a client.
type walMark struct {
	exchange *exchange
	slot     string
	position uint64
	orders   []string // that a row names
	seq      int
	era      int // how often slots had been remade
}

// replication gathers it.
func (ix *index) replication() *replication {
	r := &replication{unread: map[string]string{}}
	slots := map[*conn]string{}
	for _, x := range ix.exchanges {
		if x.Server() != "postgres" {
			continue
		}
		for _, e := range x.Events {
			if e.Wire.Unread != "" && r.unread[x.Instance()] == "" {
				r.unread[x.Instance()] = e.Wire.Unread
			}
		}
		switch remakes, moves := slotCommand(x.Label); {
		case remakes && x.Request != nil && !x.Refused():
			r.remade = append(r.remade, x.Request.Seq)
		case moves && x.Request != nil && r.moved == nil:
			r.moved = x
		}
		if done := x.Answer; done != nil && (done.Wire.Slot != "" || done.Wire.Unread != "") {
			slots[x.conn] = done.Wire.Slot
			r.streams++
		}
	}
	for _, x := range ix.exchanges {
		slot, ok := slots[x.conn]
		if !ok {
			continue
		}
		if e := x.Push; e != nil && e.Wire.Position != 0 {
			r.rows = append(r.rows, r.mark(x, slot, e))
		}
		if e := x.OneWay; e != nil && e.Wire.Position != 0 {
			r.statuses = append(r.statuses, r.mark(x, slot, e))
		}
	}
	bySeq := func(a, b walMark) int { return a.seq - b.seq }
	slices.SortStableFunc(r.rows, bySeq)
	slices.SortStableFunc(r.statuses, bySeq)
	return r
}

// slotCommand tells what an exchange by its label does to slots: it makes or drops
// one, or it moves the position of one by a function, which nobody sees.
func slotCommand(label string) (remakes, moves bool) {
	has := func(part string) bool { return strings.Contains(label, part) }
	return history.MakesSlot(label) || has("drop_replication_slot"), has("pg_replication_slot_advance") || has("pg_logical_slot_get_")
}

func (r *replication) mark(x *exchange, slot string, e *Event) walMark {
	era := count(r.remade, func(at int) bool { return at < e.Seq })
	return walMark{x, slot, e.Wire.Position, e.Wire.Orders, e.Seq, era}
}

// known are the rows that the instance had before the event with the number: of each
// slot the one of the transaction that committed last. What the instance publishes
// then is of that transaction, or of an earlier one. Named is the first of all its
// rows that names the order; nil when none does.
func (r *replication) known(instance string, before int, order string) (last []walMark, named *walMark) {
	for i, row := range r.rows {
		if row.seq > before {
			break
		}
		if row.exchange.Instance() != instance {
			continue
		}
		if named == nil && slices.Contains(row.orders, order) {
			named = &r.rows[i]
		}
		at := slices.IndexFunc(last, func(l walMark) bool { return l.slot == row.slot })
		switch {
		case at < 0:
			last = append(last, row)
		case row.position >= last[at].position:
			last[at] = row
		}
	}
	return last, named
}

// passedAll returns the status by which the server may forget the last of the rows, and that
// row; ok is false when a row has no such status.
func (r *replication) passedAll(rows []walMark) (last, row walMark, ok bool) {
	for _, candidate := range rows {
		i := slices.IndexFunc(r.statuses, func(s walMark) bool {
			return s.slot == candidate.slot && s.era == candidate.era && s.position > candidate.position
		})
		if i < 0 {
			return last, row, false
		}
		if r.statuses[i].seq > last.seq {
			last, row = r.statuses[i], candidate
		}
	}
	return last, row, len(rows) > 0
}
