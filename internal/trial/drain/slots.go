package drain

import (
	"context"
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/stack/postgres"
	"github.com/outboxtest/outboxtest/properties"
)

// AwaitConfirmedPosition waits until a relay has received data by replication and then confirmed a WAL position.
// It times out after ten delivery deadlines.
func (d *Drain) AwaitConfirmedPosition(ctx context.Context) error {
	return d.awaitCondition(ctx, func() bool { return properties.PositionShown(d.Recorder.History()) })
}

// AwaitSlots checks that the target's replication slots do not retain the WAL. Call it after the outbox has
// drained and no more faults can fire. The function writeElsewhere must write to another database and return the
// WAL position of that write. AwaitSlots then waits, for up to ten delivery deadlines, until every slot has passed
// that position. It records the state of the slots before and after the wait, or the reason why they could not be
// read.
func (d *Drain) AwaitSlots(ctx context.Context, db *postgres.Database, writeElsewhere func(context.Context) (int64, error)) error {
	s := &slotWait{drain: d, db: db}
	err := s.run(ctx, writeElsewhere)
	if _, unread := errors.AsType[slotQueryError](err); unread && ctx.Err() == nil {
		d.Recorder.AddLedger(properties.Ledger{Name: properties.LedgerSlots, Unread: err.Error()})
		return nil
	}
	if err == nil {
		s.record()
	}
	return err
}

// awaitCondition waits until the condition is true, or until the target has been healthy for ten delivery deadlines.
func (d *Drain) awaitCondition(ctx context.Context, condition func() bool) error {
	timeout, clock := max(history.MinSilence, d.Policy.LossTimeout()), d.Recorder.NewStopwatch()
	return d.Recorder.Until(ctx, func() (bool, error) {
		lastUnhealthy, healthy, failure := d.Health.Status()
		clock.BeginRound(lastUnhealthy, healthy)
		return condition() || d.Health.CrashLoop().GaveUp != "" || clock.HealthyTime() >= timeout && !clock.StalledInRound() ||
			clock.Expired(max(minBudget, 2*timeout)+d.Instances.LongestReadyTimeout()), failure
	})
}

// slotQueryError says that the server refused a query about the slots. It does not end the trial.
type slotQueryError struct{ error }

func (e slotQueryError) Unwrap() error { return e.error }

// slotWait holds the state of one wait for the replication slots to advance.
type slotWait struct {
	drain   *Drain
	db      *postgres.Database
	written int64 // the position in the WAL that every slot must pass
	slots   []postgres.Slot
	// own holds the trial's transactions that have been open from the start of the wait until now.
	// otherTrialsTransactions holds the transactions of other trials that may also keep the slots from advancing.
	own, foreign []postgres.OpenTransaction
	checkpointed bool
}

// run waits until the slots have confirmed the required WAL position. PostgreSQL retains the WAL from a slot's
// restart_lsn onward. At the next checkpoint, restart_lsn advances to the confirmed position, unless a transaction
// is open. Further checks are therefore needed only if this trial has an open transaction. The transactions of
// other trials must not delay or fail this trial.
func (s *slotWait) run(ctx context.Context, writeElsewhere func(context.Context) (int64, error)) (err error) {
	if s.written, err = writeElsewhere(ctx); err != nil {
		return slotQueryError{err}
	}
	if s.own, err = s.holders(ctx, func(h postgres.OpenTransaction) bool { return !h.Foreign }); err != nil {
		return err
	}
	if err := s.read(ctx); err != nil {
		return err
	}
	s.record()
	if err := s.await(ctx, func() bool { return s.confirmed(s.written) }); err != nil || !s.confirmed(s.written) || s.unpinned() {
		return err
	}
	return s.awaitTransactions(ctx)
}

// awaitTransactions gives the trial's open transactions time to end. If they stay open, it runs checkpoints to see
// whether they keep a slot from advancing. A transaction that has an id but wrote nothing does not block a slot.
func (s *slotWait) awaitTransactions(ctx context.Context) (err error) {
	_, checkpointErr := s.db.Checkpoint(ctx) // this error does not matter if the transactions end
	if s.foreign, err = s.holders(ctx, func(h postgres.OpenTransaction) bool { return h.Foreign }); err != nil {
		return err
	}
	if err := s.await(ctx, s.unpinned); err != nil || s.unpinned() {
		return err
	}
	if checkpointErr != nil {
		return slotQueryError{checkpointErr}
	}
	if s.foreign, err = s.stillOpen(ctx, s.foreign); err != nil {
		return err
	}
	// Run two checkpoints, because a slot ignores a checkpoint while an earlier checkpoint is still unconfirmed.
	for range 2 {
		position, err := s.db.Checkpoint(ctx)
		if err != nil {
			return slotQueryError{err}
		}
		if err := s.await(ctx, func() bool { return s.unpinned() || s.confirmed(position) }); err != nil || !s.confirmed(position) {
			return err
		}
	}
	s.checkpointed = true
	return nil
}

// await reads the slots until the condition is true, or until [Drain.awaitCondition] times out.
func (s *slotWait) await(ctx context.Context, condition func() bool) error {
	var readErr error
	err := s.drain.awaitCondition(ctx, func() bool {
		readErr = s.read(ctx)
		return readErr != nil || condition()
	})
	if err != nil {
		return err
	}
	return readErr
}

func (s *slotWait) read(ctx context.Context) (err error) {
	if s.slots, err = s.db.Slots(ctx); err != nil {
		return slotQueryError{err}
	}
	s.own, err = s.stillOpen(ctx, s.own)
	return err
}

func (s *slotWait) holders(ctx context.Context, wanted func(postgres.OpenTransaction) bool) ([]postgres.OpenTransaction, error) {
	list, err := s.db.OpenTransactions(ctx)
	if err != nil {
		return nil, slotQueryError{err}
	}
	return slices.DeleteFunc(list, func(h postgres.OpenTransaction) bool { return !wanted(h) }), nil
}

func (s *slotWait) stillOpen(ctx context.Context, before []postgres.OpenTransaction) ([]postgres.OpenTransaction, error) {
	if len(before) == 0 {
		return nil, nil
	}
	return s.holders(ctx, func(h postgres.OpenTransaction) bool {
		return slices.ContainsFunc(before, func(b postgres.OpenTransaction) bool { return b.ID == h.ID })
	})
}

// confirmed reports whether every slot that retains WAL has confirmed the WAL position. It returns false if no
// slot exists yet. Creating a slot has to wait for open transactions, so an outbox with nothing to publish can
// drain before the relay has its slot.
func (s *slotWait) confirmed(position int64) bool {
	return len(s.slots) > 0 && !slices.ContainsFunc(s.slots, func(slot postgres.Slot) bool { return slot.Restart != 0 && slot.Confirmed < position })
}

// unpinned reports whether no transaction of the trial keeps a slot from advancing to the required WAL position.
func (s *slotWait) unpinned() bool {
	return len(s.own) == 0 || !slices.ContainsFunc(s.slots, func(slot postgres.Slot) bool { return slot.Restart != 0 && slot.Restart < s.written })
}

func (s *slotWait) record() {
	reading := properties.Ledger{Name: properties.LedgerSlots, Written: uint64(s.written), Checkpointed: s.checkpointed}
	for _, slot := range s.slots {
		reading.Slots = append(reading.Slots, properties.Slot{
			Name: slot.Name, Active: slot.Active, Confirmed: uint64(slot.Confirmed), Restart: uint64(slot.Restart), Retained: slot.Retained})
	}
	for _, h := range slices.Concat(s.own, s.foreign) {
		reading.Holders = append(reading.Holders, properties.Holder(h))
	}
	s.drain.Recorder.AddLedger(reading)
}
