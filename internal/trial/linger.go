package trial

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
)

const (
	// lingerTime is the least time for which the backends of a dead process linger when
	// it is back.
	lingerTime = 250 * time.Millisecond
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
	begin := w.t.rec.clock()
	if f.Instance.Role != w.t.relayRole() {
		// Of the other roles it is known only when they are ready, and that may wait for what the backends hold.
		w.await(ctx, paceTimes*w.t.firstStart(f.Instance), func() bool { return !w.t.instances[f.Instance].starting() })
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
	w.later(ctx, max(0, lingerTime-w.t.rec.clock().Sub(begin)), func() {
		w.t.board.CloseLingering(f.Instance)
		w.over(f, "healed", "")
	})
}

// firstStart is how long an instance took to be ready the first time; 0 where nothing tells when it is.
func (t *trial) firstStart(id faults.Instance) time.Duration {
	h := t.rec.history()
	var started time.Duration
	for _, e := range h {
		switch p := e.Process; {
		case p == nil || p.Instance != id.String():
		case p.What == "started":
			started = e.At
		case p.What == "ready":
			return e.At - started
		}
	}
	return 0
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
