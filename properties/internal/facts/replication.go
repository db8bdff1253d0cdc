package facts

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Replication holds the Postgres replication traffic that the proxies saw.
type Replication struct {
	// StreamCount is the number of replication streams that started.
	StreamCount int
	// WhyUnreadableByInstance holds the reason why the proxy cannot decode one of an instance's streams.
	WhyUnreadableByInstance map[string]string
	// Rows are the changes that the clients received. Confirmations are the status updates that the
	// server received. Both are in the order of their arrival.
	Rows, Confirmations []SlotPosition
	// FirstSlotAdvanceBySQL is the first call of an SQL function that moves a slot's position. The proxy cannot
	// see the new position.
	FirstSlotAdvanceBySQL *history.Exchange

	progressByInstance map[string][]streamProgress
	firstRowByReceiver map[rowReceiver]*SlotPosition
	// advancesBySlot lists the confirmations that went beyond all earlier ones of their slot.
	advancesBySlot map[slotIdentity][]SlotPosition
}

// streamProgress holds, for each slot, the newest row that an instance had received at the sequence number seq.
type streamProgress struct {
	seq    int
	newest []SlotPosition
}

// rowReceiver is an instance that has received a row of an order.
type rowReceiver struct{ instance, order string }

type slotIdentity struct {
	name       string
	generation int
}

// SlotPosition is a WAL position on the stream of a slot. For a row, it is where the row's
// transaction committed. For a status update, it is the position that the client confirms.
type SlotPosition struct {
	Exchange *history.Exchange
	Slot     string
	Position uint64
	Orders   []string // the orders that a row names
	Seq      int
	// slotGeneration is the number of times that any slot was created or dropped before this position was seen.
	// Two slots with the same name may be different slots if their generations differ.
	slotGeneration int
}

// Replication reads the replication streams from the traffic.
func (t *Traffic) Replication() *Replication {
	r := &Replication{WhyUnreadableByInstance: map[string]string{}}
	slots := map[int]string{} // by connection
	var recreatedSeqs []int
	for _, x := range t.Exchanges {
		if x.Server() != faults.Postgres {
			continue
		}
		for _, e := range x.Events {
			if e.Wire.Unread != "" && r.WhyUnreadableByInstance[x.Instance()] == "" {
				r.WhyUnreadableByInstance[x.Instance()] = e.Wire.Unread
			}
		}
		switch {
		case x.Request == nil:
		case (x.Label.CreatesReplicationSlot() || x.Label.DropsReplicationSlot()) && !x.Refused():
			recreatedSeqs = append(recreatedSeqs, x.Request.Seq)
		case x.Label.AdvancesSlotBySQL():
			r.FirstSlotAdvanceBySQL = cmp.Or(r.FirstSlotAdvanceBySQL, x)
		}
		if answer := x.Answer; answer != nil && (answer.Wire.Slot != "" || answer.Wire.Unread != "") {
			slots[x.Conn] = answer.Wire.Slot
			r.StreamCount++
		}
	}
	positions := func(message func(*history.Exchange) *history.Event) (list []SlotPosition) {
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
	r.Rows = positions(func(x *history.Exchange) *history.Event { return x.Push })
	r.Confirmations = positions(func(x *history.Exchange) *history.Event { return x.OneWay })
	r.indexPositions()
	return r
}

func (r *Replication) indexPositions() {
	r.progressByInstance, r.firstRowByReceiver, r.advancesBySlot = map[string][]streamProgress{}, map[rowReceiver]*SlotPosition{}, map[slotIdentity][]SlotPosition{}
	newestByInstance := map[string][]SlotPosition{}
	for k, row := range r.Rows {
		instance := row.Exchange.Instance()
		for _, order := range row.Orders {
			receiver := rowReceiver{instance, order}
			r.firstRowByReceiver[receiver] = cmp.Or(r.firstRowByReceiver[receiver], &r.Rows[k])
		}
		newest := slices.Clone(newestByInstance[instance])
		switch i := slices.IndexFunc(newest, func(other SlotPosition) bool { return other.Slot == row.Slot }); {
		case i < 0:
			newest = append(newest, row)
		case row.Position >= newest[i].Position:
			newest[i] = row
		}
		newestByInstance[instance], r.progressByInstance[instance] = newest, append(r.progressByInstance[instance], streamProgress{row.Seq, newest})
	}
	for _, c := range r.Confirmations {
		slot := slotIdentity{c.Slot, c.slotGeneration}
		if advances := r.advancesBySlot[slot]; len(advances) == 0 || c.Position > advances[len(advances)-1].Position {
			r.advancesBySlot[slot] = append(advances, c)
		}
	}
}

// ReceivedRows searches the rows that the instance had received up to the sequence number seq. The result newest
// holds, for each slot, the row whose transaction committed last. An event that the instance publishes at seq
// comes from that transaction or from an earlier one. The result firstOfOrder is the first row that names the
// order, or nil.
func (r *Replication) ReceivedRows(instance string, seq int, order string) (newest []SlotPosition, firstOfOrder *SlotPosition) {
	progress := r.progressByInstance[instance]
	if n := sort.Search(len(progress), func(i int) bool { return progress[i].seq > seq }); n > 0 {
		newest = progress[n-1].newest
	}
	if row := r.firstRowByReceiver[rowReceiver{instance, order}]; row != nil && row.Seq <= seq {
		firstOfOrder = row
	}
	return newest, firstOfOrder
}

// ConfirmationCoveringRows returns the status update after which the server may discard all the rows, and
// the row that this update confirms. It returns false if one of the rows was never confirmed.
func (r *Replication) ConfirmationCoveringRows(rows []SlotPosition) (confirmation, lastRow SlotPosition, found bool) {
	for _, row := range rows {
		advances := r.advancesBySlot[slotIdentity{row.Slot, row.slotGeneration}]
		i := sort.Search(len(advances), func(i int) bool { return advances[i].Position > row.Position })
		if i == len(advances) {
			return confirmation, lastRow, false
		}
		if advances[i].Seq > confirmation.Seq {
			confirmation, lastRow = advances[i], row
		}
	}
	return confirmation, lastRow, len(rows) > 0
}

// HasConfirmationSinceFirstStoredEvent reports whether a client confirmed a WAL position at some time after the broker had
// stored its first event. The argument comes from [Publishes.StoredSeqByEvent].
func (r *Replication) HasConfirmationSinceFirstStoredEvent(storedSeqByEvent map[history.Carried]int) bool {
	first := slices.Min(slices.AppendSeq([]int{math.MaxInt}, maps.Values(storedSeqByEvent)))
	return slices.ContainsFunc(r.Confirmations, func(c SlotPosition) bool { return c.Seq > first })
}
