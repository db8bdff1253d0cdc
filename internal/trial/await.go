package trial

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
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
	return t.until(ctx, func() (bool, error) {
		if err := t.ledgers.refresh(ctx); err != nil {
			return false, err
		}
		tally := t.rec.tally()
		sent := 0
		for _, m := range t.ledgers.log {
			if m.Order != "" && t.ledgers.token(m.Order) == order {
				sent++
			}
		}
		// An order that a fault has kept from its commit has no event to wait for.
		failed := sent == 0 && !hasOrder(t.ledgers.committed, order) && t.warden.struck() && tally.idle-startPolls > promise.Polls
		turned := tally.idleSinceWork > 0 || time.Since(tally.lastAny) > quietTime
		_, healthy, failure := t.warden.health()
		polled := tally.idle-startPolls > 3*promise.Polls && time.Since(begin) > promise.Time
		hurt := !healthy && time.Since(begin) > stepHurt
		return t.warden.lost() != "" || calledFor() || sent > 0 && turned || sent > sentMost || failed || polled || hurt || time.Since(begin) > limit, failure
	})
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
	return t.until(ctx, func() (bool, error) {
		t.resting() // how long they have been is asked for later
		tally := t.rec.tally()
		if !tally.never && !came {
			end, came = time.Now().Add(look), true
		}
		return tally.idle > 0 || came && time.Since(tally.lastAny) > quietTime || time.Now().After(end), nil
	})
}

// until asks at each news of the recorder, and now and then, until the answer is yes or an error.
func (t *trial) until(ctx context.Context, over func() (bool, error)) error {
	for {
		change := t.rec.wait()
		if yes, err := over(); yes || err != nil {
			return err
		}
		if err := pace(ctx, change); err != nil {
			return err
		}
	}
}

// pace waits for something to happen, or a moment, but never reads the ledgers
// in a spin.
func pace(ctx context.Context, change <-chan struct{}) error {
	const spin, idle = 2 * time.Millisecond, 25 * time.Millisecond
	if err := sleep(ctx, spin); err != nil {
		return err
	}
	select {
	case <-change:
	case <-time.After(idle):
	case <-ctx.Done():
	}
	return ctx.Err()
}
