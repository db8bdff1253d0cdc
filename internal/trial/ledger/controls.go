package ledger

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// RecordControlBeforeOrders records those of the orders that the committed query returns already.
func (r *Reader) RecordControlBeforeOrders(ctx context.Context, orders []string) {
	if r.Names != nil { // only an answer or a commit can give a row the name of an order
		return
	}
	rows, err := r.source().committed(ctx)
	if err != nil { // the app may still have to create the table, and each later reading reports a bad query
		return
	}
	rows = slices.DeleteFunc(rows, func(row history.Row) bool { return !slices.Contains(orders, row.Order) })
	r.Recorder.AddLedger(history.Ledger{Name: history.LedgerControl, Stop: history.StopBeforeOrder, Committed: rows})
}

// RecordControl records what the queries return while no consumer has received the events: the effects of these events,
// and the pending count unless they are published already. It may be called concurrently with other methods.
func (r *Reader) RecordControl(ctx context.Context, stop history.ControlStop, events []history.Carried) (err error) {
	reading := history.Ledger{Name: history.LedgerControl, Stop: stop}
	if stop != history.StopAtDelivery {
		if reading.Pending, err = r.PendingCount(ctx); err != nil {
			return err
		}
	}
	if len(events) > 0 {
		effects, err := r.effects.queryEffects(ctx)
		if err != nil {
			return r.Notes.CollectErrorInDryRun(err)
		}
		reading.Applied = slices.DeleteFunc(effects, func(e history.Effect) bool {
			isHeld := slices.ContainsFunc(events, func(c history.Carried) bool { return c.EventID != "" && c.EventID == e.EventID })
			return !isHeld || e.Count == 0 || !slices.Contains(r.Consumers, e.Consumer)
		})
	}
	r.Recorder.AddLedger(reading)
	return nil
}
