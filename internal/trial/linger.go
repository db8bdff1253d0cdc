package trial

import (
	"cmp"
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	// lingerTime is the least time for which the backends of a dead process linger when
	// it is back.
	lingerTime = 250 * time.Millisecond
	// lockedTime is how long they linger when a consumer has its event again: that outlasts a lock timeout of a second.
	lockedTime = 1500 * time.Millisecond
	// backLimit bounds the wait for a relay that is killed to turn to its work: it may be
	// waiting for what its backends hold.
	backLimit = time.Second
	// nextLimit is the same for the next order.
	nextLimit = 3 * time.Second
	// paceTimes is how many times as long as it took until a server first answered a relay is
	// added to both: a busy machine, or a large program, takes longer for everything.
	paceTimes = 3
)

// linger ends the backends that a kill left when what lives on has met them: the relay
// has turned to its work again and, where orders were still to come, to the first that
// came after the kill. That is the one that may overtake what the backends hold. The
// limits pace the trial; no verdict depends on them.
func (w *warden) linger(ctx context.Context, f wire.Firing, asked int) {
	begin, long := w.t.rec.clock(), lingerTime
	if f.Instance.Role != w.t.relayRole() {
		// Of the other roles it is known only when they are there, and that may wait for what the backends hold.
		first, _ := w.t.arrival(f.Instance)
		w.await(ctx, paceTimes*first, func() bool {
			_, there := w.t.arrival(f.Instance)
			return there
		})
		if f.Instance.Role == targets.RoleConsumer && w.awaitRepeat(ctx, f) {
			long = lockedTime
		}
		begin = w.t.rec.clock()
	} else {
		slow := paceTimes * w.t.rec.untilAnswered()
		if w.await(ctx, backLimit+slow, func() bool { return w.t.rec.back(f.Instance) }) {
			begin = w.t.rec.clock()
			w.await(ctx, nextLimit+slow, func() bool { return w.t.course.past(asked) })
			next := w.t.course.latest()
			w.await(ctx, max(backLimit, w.t.promise().Time)+slow, func() bool { return w.t.rec.turnedSince(f.Instance, next) })
		}
	}
	w.later(ctx, max(0, long-w.t.rec.clock().Sub(begin)), func() {
		w.t.board.CloseLingering(f.Instance)
		w.over(f, "healed", "")
	})
}

// awaitRepeat waits until a consumer is given an event again that was given before the fault: only then
// does it come to the locks. The broker may be hastened meanwhile.
func (w *warden) awaitRepeat(ctx context.Context, f wire.Firing) bool {
	first, _ := history.GivenAgain(w.t.rec.history(), f.Index)
	limit := nextLimit + paceTimes*first
	if w.t.FullAckWait {
		limit += history.PatienceMost
	}
	w.repeatDue.Store(true)
	defer w.repeatDue.Store(false)
	return w.await(ctx, limit, func() bool {
		_, again := history.GivenAgain(w.t.rec.history(), f.Index)
		return again
	})
}

// arrival tells how long an instance took to be there the first time, and whether it is there in its present life.
// Its ready rule says when that is, and without one its first connection to a server.
func (t *trial) arrival(id faults.Instance) (first time.Duration, there bool) {
	name, ruled := id.String(), t.instances[id].ready != targets.Ready{}
	var started time.Duration
	for _, e := range t.rec.history() {
		switch p, w := e.Process, e.Wire; {
		case p != nil && p.Instance == name && p.What == "started":
			started, there = e.At, false
		case p != nil && p.Instance == name && p.What == "ready",
			w != nil && w.What == properties.WireOpen && !ruled && history.InstanceOf(w.Link) == name:
			first, there = cmp.Or(first, e.At-started), true
		}
	}
	return first, there
}

// await waits for something of which the recorder has news, and reports whether it came
// within the limit.
func (w *warden) await(ctx context.Context, limit time.Duration, came func() bool) (yes bool) {
	begin := w.t.rec.clock()
	err := w.t.until(ctx, func() (bool, error) {
		yes = came()
		return yes || w.t.rec.clock().Sub(begin) >= limit, nil
	})
	return yes && err == nil
}
