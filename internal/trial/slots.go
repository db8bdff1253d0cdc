package trial

import (
	"context"
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/internal/stack"
	"github.com/outboxtest/outboxtest/properties"
)

// awaitPosition waits, in a run without faults of a target that claims that no position
// passes a delivery, until one was confirmed after a delivery: not longer than ten times
// the promise, in good health.
func (t *trial) awaitPosition(ctx context.Context) error {
	if t.look != nil || t.faulted() || !slices.Contains(t.job.Target.Claims, properties.PositionNeverPassesDelivery) {
		return nil
	}
	return t.awaitShown(ctx, func() bool {
		return properties.PositionShown(t.rec.history())
	})
}

// awaitSlots waits, where the target claims that its slots do not keep the server's
// log, until there is one and each has come past what is written to another database now
// that the outbox has drained: not longer than ten times the promise, in good health,
// and without faults, which are disarmed by now. The readings before and after go into
// the history, and a reading that fails does.
func (t *trial) awaitSlots(ctx context.Context) error {
	if t.look != nil || !slices.Contains(t.job.Target.Claims, properties.WALIsBounded) {
		return nil
	}
	w := &slotWait{t: t}
	err := w.run(ctx)
	var unread unreadSlotsError
	switch {
	case errors.As(err, &unread) && ctx.Err() == nil:
		t.rec.ledger(properties.Ledger{Name: properties.LedgerSlots, Unread: err.Error()})
	case err != nil:
		return err
	default:
		w.record()
	}
	return nil
}

// awaitShown waits until what the roles do without being asked has shown, or for ten
// times the promise in good health. The error is that of the roles, or of ctx.
func (t *trial) awaitShown(ctx context.Context, shown func() bool) error {
	limit := max(silentLeast, promiseTimes*t.promise().Time)
	w := newWatch(t.rec)
	return t.until(ctx, func() (bool, error) {
		healedAt, healthy, failure := t.warden.health()
		w.turn(healedAt, healthy)
		return shown() || t.warden.lost() != "" || w.waited() >= limit && !w.late() || w.past(max(budgetLeast, 2*limit)+t.startBudget()), failure
	})
}

// unreadSlotsError is the server's refusal to tell about the slots. It ends no trial.
type unreadSlotsError struct{ error }

func (e unreadSlotsError) Unwrap() error { return e.error }

// slotWait is one wait for the slots, with what it has last read.
type slotWait struct {
	t       *trial
	written int64
	slots   []stack.Slot
	// own are the trial's transactions that have been open since the wait began, and foreign those
	// of others that can have held the slots as well.
	own, foreign []stack.Holder
	checkpointed bool
}

// run waits for the slots' confirmations. The server keeps its log from restart_lsn on, which follows
// them at the next checkpoint unless a transaction is open. So only a transaction of the trial's is a
// reason to look further: those of other trials neither delay nor convict this one.
func (w *slotWait) run(ctx context.Context) (err error) {
	if w.written, err = w.t.job.Stack.Postgres.Elsewhere(ctx); err != nil {
		return unreadSlotsError{err}
	}
	if w.own, err = w.holders(ctx, func(h stack.Holder) bool { return !h.Foreign }); err != nil {
		return err
	}
	if err := w.read(ctx); err != nil {
		return err
	}
	w.record()
	if err := w.await(ctx, func() bool { return w.past(w.written) }); err != nil || !w.past(w.written) || w.free() {
		return err
	}
	return w.outwait(ctx)
}

// outwait gives the trial's open transactions their time to end, and has the server show whether they
// hold a slot: one that has an id and wrote nothing does not.
func (w *slotWait) outwait(ctx context.Context) (err error) {
	_, refused := w.t.db.Checkpoint(ctx) // which does not matter if they end
	if w.foreign, err = w.holders(ctx, func(h stack.Holder) bool { return h.Foreign }); err != nil {
		return err
	}
	if err := w.await(ctx, w.free); err != nil || w.free() {
		return err
	}
	if refused != nil {
		return unreadSlotsError{refused}
	}
	if w.foreign, err = w.stillOpen(ctx, w.foreign); err != nil {
		return err
	}
	// A slot passes over a checkpoint while an earlier one waits for its confirmation.
	for range 2 {
		position, err := w.t.db.Checkpoint(ctx)
		if err != nil {
			return unreadSlotsError{err}
		}
		if err := w.await(ctx, func() bool { return w.free() || w.past(position) }); err != nil || !w.past(position) {
			return err
		}
	}
	w.checkpointed = true
	return nil
}

// await reads until that shows what is waited for, or as long as [trial.awaitShown] waits.
func (w *slotWait) await(ctx context.Context, shown func() bool) error {
	var unread error
	err := w.t.awaitShown(ctx, func() bool {
		unread = w.read(ctx)
		return unread != nil || shown()
	})
	if err != nil {
		return err
	}
	return unread
}

func (w *slotWait) read(ctx context.Context) (err error) {
	if w.slots, err = w.t.db.Slots(ctx); err != nil {
		return unreadSlotsError{err}
	}
	w.own, err = w.stillOpen(ctx, w.own)
	return err
}

func (w *slotWait) holders(ctx context.Context, wanted func(stack.Holder) bool) ([]stack.Holder, error) {
	list, err := w.t.db.Holders(ctx)
	if err != nil {
		return nil, unreadSlotsError{err}
	}
	return slices.DeleteFunc(list, func(h stack.Holder) bool { return !wanted(h) }), nil
}

func (w *slotWait) stillOpen(ctx context.Context, before []stack.Holder) ([]stack.Holder, error) {
	if len(before) == 0 {
		return nil, nil
	}
	return w.holders(ctx, func(h stack.Holder) bool {
		return slices.ContainsFunc(before, func(b stack.Holder) bool { return b.ID == h.ID })
	})
}

// past reports whether every slot that keeps some of the server's log has confirmed the position.
// Without any it is too early to say: where nothing is to be published the outbox has drained
// before a relay has its slot, for which the server lets open transactions end.
func (w *slotWait) past(position int64) bool {
	return len(w.slots) > 0 && !slices.ContainsFunc(w.slots, func(s stack.Slot) bool { return s.Restart != 0 && s.Confirmed < position })
}

// free reports whether no transaction of the trial holds a slot before what was written.
func (w *slotWait) free() bool {
	return len(w.own) == 0 || !slices.ContainsFunc(w.slots, func(s stack.Slot) bool { return s.Restart != 0 && s.Restart < w.written })
}

func (w *slotWait) record() {
	reading := properties.Ledger{Name: properties.LedgerSlots, Written: uint64(w.written), Checkpointed: w.checkpointed}
	for _, s := range w.slots {
		reading.Slots = append(reading.Slots, properties.Slot{
			Name: s.Name, Active: s.Active, Confirmed: uint64(s.Confirmed), Restart: uint64(s.Restart), Retained: s.Retained})
	}
	for _, h := range slices.Concat(w.own, w.foreign) {
		reading.Holders = append(reading.Holders, properties.Holder(h))
	}
	w.t.rec.ledger(reading)
}
