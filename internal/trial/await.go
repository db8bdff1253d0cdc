package trial

import (
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// sentMost is how often a relay may send an event before it counts as one that sends it until
// the caller goes on.
const sentMost = 10

// awaitEvent waits until the order's event is out and the relay has turned to
// other things, or until the relay has polled so often without it that it is
// not going to: one that waits for older transactions to end is right to. It
// does not wait for what itself waits until the caller goes on, which called
// for reports.
func (t *trial) awaitEvent(ctx context.Context, order string, calledFor func() bool) error {
	promise := t.promise()
	begin, startPolls := time.Now(), t.rec.tally().idle
	limit := max(silentLeast, promiseTimes*promise.Time)
	for {
		change := t.rec.wait()
		if err := t.ledgers.refresh(ctx); err != nil {
			return err
		}
		tally := t.rec.tally()
		sent := 0
		for _, m := range t.ledgers.log {
			if m.Order != "" && t.ledgers.token(m.Order) == order {
				sent++
			}
		}
		// An order that a fault has kept from its commit has no event to wait for.
		committed := slices.ContainsFunc(t.ledgers.committed, func(r properties.Row) bool { return r.Order == order })
		failed := sent == 0 && !committed && t.warden.struck() && tally.idle-startPolls > promise.Polls
		turned := tally.idleSinceWork > 0 || time.Since(tally.lastAny) > quietTime
		_, healthy, failure := t.warden.health()
		polled := tally.idle-startPolls > 3*promise.Polls && time.Since(begin) > promise.Time
		hurt := !healthy && time.Since(begin) > stepHurt
		if failure != nil || t.warden.lost() != "" || calledFor() || sent > 0 && turned || sent > sentMost || failed || polled || hurt || time.Since(begin) > limit {
			return failure
		}
		if err := pace(ctx, change); err != nil {
			return err
		}
	}
}

// awaitRelays has the first order come when the relays have looked for one, as it does in every
// recorded run: what they do as they start is recorded with nothing there, however fast the machine
// is. One that keeps looking, or does not come to its links, is not waited for any longer.
func (t *trial) awaitRelays(ctx context.Context) error {
	const look, come = time.Second, 5 * time.Second
	if !t.rec.relayApp && t.instances[faults.Instance{Role: targets.RoleRelay}] == nil {
		return nil
	}
	end, came := time.Now().Add(come), false
	for time.Now().Before(end) {
		change := t.rec.wait()
		t.resting() // how long they have been is asked for later
		tally := t.rec.tally()
		if tally.idle > 0 || !tally.never && time.Since(tally.lastAny) > quietTime {
			return nil
		}
		if !tally.never && !came {
			end, came = time.Now().Add(look), true
		}
		if err := pace(ctx, change); err != nil {
			return err
		}
	}
	return nil
}

// pace waits for something to happen, or a moment, but never reads the ledgers
// in a spin.
func pace(ctx context.Context, change <-chan struct{}) error {
	const spin, idle = 2 * time.Millisecond, 25 * time.Millisecond
	timer := time.NewTimer(spin)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
		return ctx.Err()
	}
	timer.Reset(idle)
	select {
	case <-change:
	case <-timer.C:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}
