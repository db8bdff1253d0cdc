package trial

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// How long a fault stays in force that does not end by itself. They pace the
// trial; no verdict depends on them, because the drain counts from the last
// heal.
const (
	hangTime  = 250 * time.Millisecond
	neverTime = 250 * time.Millisecond
)

// warden reacts to what happens to the instances: it kills when a fault fires,
// restarts, and heals. It is the only one that starts an instance again.
type warden struct {
	t *trial

	mu       sync.Mutex
	inForce  map[int]faults.Fault // fired and not yet healed
	fired    bool
	unaware  map[faults.Instance]int // silent connections of which the instance is never told
	down     int                     // instances that are dead and to be restarted
	lastHurt time.Time               // the last time that anything was not healthy
	failure  error                   // the trial cannot go on
	gaveUp   string                  // why an instance could not be kept running; empty when all can
	looping  faults.Instance         // that instance
	loop     time.Duration           // see looped
	timers   sync.WaitGroup
	// repeatDue: a fault stays in force only until the broker delivers again.
	repeatDue atomic.Bool
	// gone waits until Postgres shows none of the backends.
	gone func(ctx context.Context, backends []uint64) error
}

func newWarden(t *trial) *warden {
	return &warden{t: t, inForce: map[int]faults.Fault{}, unaware: map[faults.Instance]int{}, lastHurt: t.rec.clock(), gone: t.waitBackendsGone}
}

// run ends when ctx does: from then on nothing is struck and nothing started, though
// it was told of before, because the trial kills every process now. It owns the
// goroutines that wait for a heal.
func (w *warden) run(ctx context.Context) {
	defer w.timers.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case f := <-w.t.firings:
			if ctx.Err() == nil {
				w.strike(ctx, f)
			}
		case in := <-w.t.exits:
			if ctx.Err() == nil {
				w.revive(ctx, in)
			}
		}
	}
}

// noteFired runs under the board's lock, before anybody can see the fault's
// consequences.
func (w *warden) noteFired(f wire.Firing) {
	w.mu.Lock()
	w.inForce[f.Index] = f.Fault
	w.fired = true
	if f.Unaware > 0 {
		w.unaware[f.Instance] += f.Unaware
	}
	w.lastHurt = w.t.rec.clock()
	w.mu.Unlock()
	if kind := f.Fault.Do; f.Instance.Role == targets.RoleRelay && (kind.OnProcess() || kind == faults.Cut) {
		w.t.course.rush()
	}
	w.t.rec.add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{
		Index: f.Index, What: "fired", Text: f.Fault.String(), Unaware: f.Unaware, On: struck(f), Do: string(f.Fault.Do)}})
}

// over notes the end of a fault, once: it was healed, or a hold was released.
// It may run under the board's lock.
func (w *warden) over(f wire.Firing, what, why string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if _, inForce := w.inForce[f.Index]; !inForce {
		return
	}
	delete(w.inForce, f.Index)
	w.lastHurt = w.t.rec.clock()
	w.t.rec.add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{
		Index: f.Index, What: what, Text: f.Fault.String(), Why: why, On: struck(f), Do: string(f.Fault.Do)}})
}

// struck names what a fault struck: an instance or a link.
func struck(f wire.Firing) string {
	if f.Fault.Do.OnProcess() || f.Link.Server == "" {
		return f.Instance.String()
	}
	return f.Link.String()
}

func (w *warden) strike(ctx context.Context, f wire.Firing) {
	in := w.t.instances[f.Instance]
	if in == nil && f.Fault.Do.OnProcess() {
		w.fail(fmt.Errorf("fault %s: the trial has no instance %s", f.Fault, f.Instance))
		return
	}
	switch f.Fault.Do {
	case faults.Pause:
		w.timers.Go(func() { w.pause(ctx, f, in) })
	case faults.Stop:
		w.timers.Go(func() { w.stop(ctx, f, in) })
	case faults.Kill:
		if f.Fault.Later == 0 {
			w.kill(ctx, f, in)
			return
		}
		w.later(ctx, f.Fault.Later, func() {
			w.kill(ctx, f, in)
			w.t.board.Heal(f.Index) // what it kept back is dropped
		})
	case faults.Cut:
		w.healIn(ctx, f, f.Fault.For)
	case faults.Hang:
		w.healIn(ctx, f, hangTime)
	case faults.Silence:
		w.healIn(ctx, f, silenceTime)
	case faults.Hold:
		budget := 10*w.t.promise().Time + w.t.scenario.Pause() // its point may come behind a pause
		w.later(ctx, budget, func() {
			w.t.board.Heal(f.Index)
			w.over(f, "released", fmt.Sprintf("its point did not pass within the drain budget of %v", budget))
		})
		w.timers.Go(func() { w.unlock(ctx, f) })
	}
}

// healIn ends a fault on a link after a time.
func (w *warden) healIn(ctx context.Context, f wire.Firing, long time.Duration) {
	if long == 0 {
		w.over(f, "healed", "")
		return
	}
	w.later(ctx, long, func() {
		w.t.board.Heal(f.Index)
		w.over(f, "healed", "")
	})
}

// unlock ends a hold whose point waits, in Postgres, for the one that is held: a lock has
// decided which of them comes first.
func (w *warden) unlock(ctx context.Context, f wire.Firing) {
	waiting := f.Fault.Until.Link
	if waiting.Server != faults.Postgres || f.Link.Server != faults.Postgres || waiting.Instance == f.Instance {
		return
	}
	if w.t.awaitLock(ctx, waiting.Instance.Matches, f.Instance, func() bool { return w.holding(f) }) {
		w.t.board.Heal(f.Index)
		w.over(f, "released", "")
	}
}

// holding reports whether a fault is in force.
func (w *warden) holding(f wire.Firing) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, inForce := w.inForce[f.Index]
	return inForce
}

func (w *warden) kill(ctx context.Context, f wire.Firing, in *instance) {
	if err := in.kill(); err != nil {
		w.fail(err)
		return
	}
	asked := w.t.course.asked()
	restart := f.Fault.Then.Restart
	backends := w.t.backends(f.Instance)
	w.t.board.Sever(f.Instance, restart == faults.BackendsLinger)
	if ctx.Err() != nil {
		return // it struck when the trial had come to its end
	}
	again := func() { w.fail(in.start()) }
	heal := func() {
		again()
		w.over(f, "healed", "")
	}
	switch restart {
	case faults.BackendsGone:
		if err := w.gone(ctx, backends); ctx.Err() == nil {
			w.fail(err)
			heal()
		}
	case faults.BackendsLinger:
		again()
		w.timers.Go(func() { w.linger(ctx, f, asked) })
	case faults.Never:
		w.later(ctx, neverTime, heal)
	default:
		heal()
	}
}

// later runs f after d, unless the trial ends before.
func (w *warden) later(ctx context.Context, d time.Duration, f func()) {
	w.timers.Go(func() {
		if sleep(ctx, d) == nil && ctx.Err() == nil {
			f()
		}
	})
}

// fail ends the trial with an error that is not nil.
func (w *warden) fail(err error) {
	if err = w.t.look.postpone(err); err == nil {
		return
	}
	w.mu.Lock()
	w.failure = cmp.Or(w.failure, err)
	w.mu.Unlock()
	w.t.rec.problem(err.Error())
}

func (w *warden) hurt() {
	w.mu.Lock()
	w.lastHurt = w.t.rec.clock()
	w.mu.Unlock()
}

// on reports whether such a fault is in force on the instance. The lock is held.
func (w *warden) on(id faults.Instance, such func(faults.Fault) bool) bool {
	for _, f := range w.inForce {
		if such(f) && f.Instance().Matches(id) {
			return true
		}
	}
	return false
}

// health tells since when everything has been healed and running, and whether
// it is so now. What may yet be ready in time is not healthy; what is late is no
// different from what is up and does nothing.
func (w *warden) health() (since time.Time, now bool, failure error) {
	starting := slices.ContainsFunc(w.t.order, (*instance).starting)
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.lastHurt, len(w.inForce) == 0 && w.down == 0 && !starting, w.failure
}

// failed is why the trial cannot go on; nil when it can.
func (w *warden) failed() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failure
}

// struck reports whether a fault has struck yet.
func (w *warden) struck() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.fired
}

// hurting reports whether a fault is in force on the instance, so that waiting
// for it is in vain.
func (w *warden) hurting(id faults.Instance) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.on(id, func(faults.Fault) bool { return true })
}

// holds reports whether a hold is in force on the instance, which goes on with what others do.
func (w *warden) holds(id faults.Instance) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.on(id, func(f faults.Fault) bool { return f.Do == faults.Hold })
}
