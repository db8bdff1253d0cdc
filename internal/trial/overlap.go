package trial

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/stack"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// lockLook is how often Postgres is asked whether an order waits for the one that it is to
// overtake.
const lockLook = 50 * time.Millisecond

// overlap places two orders on two instances of the app: the first one's
// commit is kept back until the second has committed and its event has had its chance. Where the
// app has one transaction wait for the other, by a lock, the orders follow each other.
//
// Where they cross, the second one begins first, and has made its first write when the first
// one comes: Postgres numbers the transactions in one order, and the rows of the outbox in the
// other. An app that writes all at once has nothing to cross.
func (t *trial) overlap(ctx context.Context, pace scenario.Pace, step scenario.Step) error {
	late, early := step.Overlap[0], step.Overlap[1]
	lateApp, earlyApp := faults.Instance{Role: "app", Index: 0}, faults.Instance{Role: "app", Index: 1}
	// What comes before the orders is not to be held in their place. Where it
	// fails, the order says so.
	limit := time.NewTimer(answerLimit)
	defer limit.Stop()
	t.introduce(ctx, t.instances[lateApp], late, limit)
	t.introduce(ctx, t.instances[earlyApp], early, limit)

	// A hold in the server locks a table for a moment, so it comes before either order has a lock there.
	hold, err := t.holdCommit(ctx, lateApp, late.Order, step.Crossed)
	if err != nil {
		return err
	}
	defer hold.Release()
	var gate *wire.NextHold
	var earlyAnswered <-chan struct{}
	next := ""
	if step.Crossed {
		next = t.nextWrite(lateApp)
	}
	if next != "" {
		gate = t.board.HoldNext(faults.Link{Instance: earlyApp, Server: faults.Postgres}, next, 0)
		defer gate.Release()
		earlyAnswered = t.callAside(ctx, earlyApp, opPlace, early)
		if err := either(ctx, gate.Held(), earlyAnswered); err != nil {
			return err
		}
	}
	lateAnswered := t.callAside(ctx, lateApp, opPlace, late)
	if gate != nil {
		if err := t.overtake(ctx, gate, lateApp, earlyApp, hold.Held(), lateAnswered, 0); err != nil {
			return err
		}
		gate.Release()
	} else {
		if err := either(ctx, hold.Held(), lateAnswered); err != nil {
			return err
		}
		if err := sleep(ctx, step.Open); err != nil {
			return err
		}
		earlyAnswered = t.callAside(ctx, earlyApp, opPlace, early)
	}
	if err := t.overtake(ctx, hold, earlyApp, lateApp, earlyAnswered, nil, step.Blocked); err != nil {
		return err
	}
	select {
	case <-hold.Held():
	default:
		t.missed = late.Order
		return nil
	}
	if pace != scenario.Batch {
		watched, stop := context.WithCancel(ctx)
		t.callers.Go(func() { t.unblock(watched, hold, lateApp) })
		err := t.awaitEvent(ctx, early.Order, func() bool { return t.heldUntil(lateApp) })
		stop()
		if err != nil {
			return err
		}
	}
	open, err := t.db.Backends(ctx)
	if err != nil {
		return err
	}
	hold.Release()
	if err := all(ctx, lateAnswered); err != nil {
		return err
	}
	return t.landed(ctx, lateApp, open)
}

// landed waits until those of the open transactions have ended that are an app's, and reads what has
// committed: the app may have given up on a commit that was kept back and has gone through since. The
// wait for the outbox begins behind it, or would be too short for its event. A transaction that
// stays open is not waited for any longer.
func (t *trial) landed(ctx context.Context, app faults.Instance, open []stack.Backend) error {
	const limit = 5 * time.Second
	own := t.backends(app)
	if _, err := t.without(ctx, limit, func(b stack.Backend) bool {
		return b.XactStart != nil && slices.Contains(own, uint64(b.PID)) && slices.ContainsFunc(open, func(was stack.Backend) bool {
			return was.PID == b.PID && was.XactStart != nil && was.XactStart.Equal(*b.XactStart)
		})
	}); err != nil {
		return fmt.Errorf("wait for a late commit: %w", err)
	}
	// The wire shows no reply to a commit that the app has given up on, so no reading may be spared.
	return t.ledgers.readNow(ctx)
}

// either waits for one of two things.
func either(ctx context.Context, this, that <-chan struct{}) error {
	select {
	case <-this:
	case <-that:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// callAside calls an app for an order and does not wait: the channel is closed when the call is over.
func (t *trial) callAside(ctx context.Context, app faults.Instance, op string, o scenario.Order) <-chan struct{} {
	answered := make(chan struct{})
	t.callers.Go(func() {
		defer close(answered)
		t.call(ctx, app, op, o)
	})
	return answered
}

// overtake waits for one of two things to come of an app that is to go past another one,
// and lets the other one's request go where it has been waited for in Postgres for so long.
func (t *trial) overtake(ctx context.Context, hold holder, passing, held faults.Instance, this, that <-chan struct{}, blocked time.Duration) error {
	look := time.NewTicker(lockLook)
	defer look.Stop()
	var since time.Time // it has been waited for
	for {
		select {
		case <-this:
			return nil
		case <-that:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-look.C:
			waits, err := t.db.Waits(ctx, t.backends(passing), t.backends(held))
			if err != nil {
				return err
			}
			if !waits {
				since = time.Time{}
				continue
			}
			if since.IsZero() {
				since = time.Now()
			}
			if time.Since(since) >= blocked {
				hold.Release()
			}
		}
	}
}

// unblock lets a commit go when anybody else waits for its transaction. A relay that locks
// the whole table has the ledgers wait behind it, and they would wait for ever.
func (t *trial) unblock(ctx context.Context, hold holder, held faults.Instance) {
	anybody := func(faults.Instance) bool { return true }
	if t.awaitLock(ctx, anybody, held, func() bool { return true }) {
		hold.Release()
	}
}

// awaitLock waits until one of the other instances that match waits in Postgres for a
// transaction of the one that is held. It reports false when ctx ended before, or holds did.
func (t *trial) awaitLock(ctx context.Context, matches func(faults.Instance) bool, held faults.Instance, holds func() bool) bool {
	for sleep(ctx, lockLook) == nil && holds() {
		var waiting []uint64
		for other := range t.instances {
			if other != held && matches(other) {
				waiting = append(waiting, t.backends(other)...)
			}
		}
		waits, err := t.db.Waits(ctx, waiting, t.backends(held))
		if err != nil && ctx.Err() == nil {
			t.job.Log.Debug("nobody could say who waits for whom", "error", err)
		}
		if waits {
			return true
		}
	}
	return false
}

// backends are Postgres's own numbers of an instance's connections so far.
func (t *trial) backends(in faults.Instance) []uint64 {
	return t.state(in, faults.Postgres).Backends
}

// heldUntil reports whether a hold of the scenario keeps something back until an
// exchange of the instance with Postgres.
func (t *trial) heldUntil(in faults.Instance) bool {
	return slices.ContainsFunc(t.board.Faults(), func(s wire.Status) bool {
		until := s.Fault.Until
		return s.State == wire.StateFired && until != nil && until.Link.Matches(faults.Link{Instance: in, Server: faults.Postgres})
	})
}

// rivalled reports whether an order overlaps with another one of its customer or for long, or is
// asked for together with another one.
func (t *trial) rivalled(o scenario.Order) bool {
	return slices.ContainsFunc(t.scenario.All(), func(part scenario.Segment) bool {
		return slices.ContainsFunc(part.Workload, func(step scenario.Step) bool {
			return step.Has(o.Order) && (len(step.Together) == 2 || step.Open > 0 || len(step.Overlap) == 2 && step.Overlap[0].Customer == step.Overlap[1].Customer)
		})
	})
}
