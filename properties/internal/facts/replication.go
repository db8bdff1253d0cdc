package facts

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Replication is what the wire showed of replication slots.
type Replication struct {
	// Streams counts the replication streams that began.
	Streams int
	// Unreadable says, by instance, why one of its streams cannot be read.
	Unreadable map[string]string
	// Rows are the changes that the clients received. Confirmations are the status updates that the
	// server received. Both are in the order of their arrival.
	Rows, Confirmations []SlotPosition
	// HiddenAdvance is the first call of an SQL function that moves a slot's position. The wire
	// does not show the new position.
	HiddenAdvance *Exchange
}

// SlotPosition is a WAL position on the stream of a slot. For a row, it is where the row's
// transaction committed. For a status update, it is the position that the client confirms.
type SlotPosition struct {
	Exchange *Exchange
	Slot     string
	Position uint64
	Orders   []string // the orders that a row names
	Seq      int
	// generation counts how often any slot was created or dropped before. A slot of another
	// generation may be another slot with the same name.
	generation int
}

// Replication reads the replication streams from the traffic.
func (t *Traffic) Replication() *Replication {
	r := &Replication{Unreadable: map[string]string{}}
	slots := map[int]string{} // by connection
	var recreatedSeqs []int
	for _, x := range t.Exchanges {
		if x.Server() != faults.Postgres {
			continue
		}
		for _, e := range x.Events {
			if e.Wire.Unread != "" && r.Unreadable[x.Instance()] == "" {
				r.Unreadable[x.Instance()] = e.Wire.Unread
			}
		}
		switch calls := func(name string) bool { return strings.Contains(string(x.Label), name) }; {
		case x.Request == nil:
		case (x.Label.CreatesSlot() || calls("drop_replication_slot")) && !x.Refused():
			recreatedSeqs = append(recreatedSeqs, x.Request.Seq)
		case calls("pg_replication_slot_advance") || calls("pg_logical_slot_get_"):
			r.HiddenAdvance = cmp.Or(r.HiddenAdvance, x)
		}
		if answer := x.Answer; answer != nil && (answer.Wire.Slot != "" || answer.Wire.Unread != "") {
			slots[x.Conn] = answer.Wire.Slot
			r.Streams++
		}
	}
	positions := func(message func(*Exchange) *history.Event) (list []SlotPosition) {
		for _, x := range t.Exchanges {
			slot, isStream := slots[x.Conn]
			if e := message(x); isStream && e != nil && e.Wire.Position != 0 {
				generation := len(filter(recreatedSeqs, func(seq int) bool { return seq < e.Seq }))
				list = append(list, SlotPosition{x, slot, e.Wire.Position, e.Wire.Orders, e.Seq, generation})
			}
		}
		slices.SortStableFunc(list, func(a, b SlotPosition) int { return a.Seq - b.Seq })
		return list
	}
	r.Rows = positions(func(x *Exchange) *history.Event { return x.Push })
	r.Confirmations = positions(func(x *Exchange) *history.Event { return x.OneWay })
	return r
}

// ReceivedRows looks at the rows that the instance had received by seq. Newest has, for each slot,
// the row whose transaction committed last: an event that the instance publishes at seq comes from
// that transaction or from an earlier one. FirstOfOrder is the first row that names the order, or nil.
func (r *Replication) ReceivedRows(instance string, seq int, order string) (newest []SlotPosition, firstOfOrder *SlotPosition) {
	for _, row := range filter(r.Rows, func(row SlotPosition) bool { return row.Seq <= seq && row.Exchange.Instance() == instance }) {
		if firstOfOrder == nil && slices.Contains(row.Orders, order) {
			firstOfOrder = &row
		}
		switch i := slices.IndexFunc(newest, func(other SlotPosition) bool { return other.Slot == row.Slot }); {
		case i < 0:
			newest = append(newest, row)
		case row.Position >= newest[i].Position:
			newest[i] = row
		}
	}
	return newest, firstOfOrder
}

// ConfirmationOfAll returns the status update after which the server may discard all the rows, and
// the row that this update confirms. It returns false if one of the rows was never confirmed.
func (r *Replication) ConfirmationOfAll(rows []SlotPosition) (confirmation, lastRow SlotPosition, found bool) {
	for _, row := range rows {
		i := slices.IndexFunc(r.Confirmations, func(c SlotPosition) bool {
			return c.Slot == row.Slot && c.generation == row.generation && c.Position > row.Position
		})
		if i < 0 {
			return confirmation, lastRow, false
		}
		if r.Confirmations[i].Seq > confirmation.Seq {
			confirmation, lastRow = r.Confirmations[i], row
		}
	}
	return confirmation, lastRow, len(rows) > 0
}

// ConfirmedAfterAny reports whether a client confirmed a position after the broker had its first
// event. The argument comes from [Publishes.StoredSince].
func (r *Replication) ConfirmedAfterAny(storedSince map[history.Carried]int) bool {
	first := slices.Min(slices.AppendSeq([]int{math.MaxInt}, maps.Values(storedSince)))
	return slices.ContainsFunc(r.Confirmations, func(c SlotPosition) bool { return c.Seq > first })
}
