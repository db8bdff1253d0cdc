package simulator

import (
	"iter"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/lease"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// world is one boot: its clocks, its threads, its servers, and the history of its latest trial.
type world struct {
	Outbox
	servers
	nemesis

	// request and operation are nil unless the trial is of a route.
	request   *request
	operation *history.Operation

	events []history.Event
	fold   *outlook.Fold
	// now is the history's time. skipped is the part of it that was not real, and uncounted is what the time probes have added.
	now, skipped, uncounted time.Duration
	canSkip                 bool
	passage                 outlook.Passage
	leases                  lease.Watch
	// newsAt is when something last happened that the harness would look at.
	newsAt time.Duration

	threads     []*thread
	processes   map[faults.Role]*process
	connCount   int
	countByName map[exchangeName]int

	// rewindCount is part of each new id, so that none comes again.
	rewindCount   int
	startupByRole map[faults.Role]startup
	past          trial.Past
}

func newWorld(o Outbox) *world {
	const usualEventCount = 256
	return &world{
		Outbox: o, events: make([]history.Event, 0, usualEventCount), fold: outlook.New(nil), now: time.Millisecond,
		servers: servers{expiryByKey: map[string]time.Duration{}, realExpiryByKey: map[string]time.Duration{}, changed: allLedgers}, nemesis: nemesis{isCutOff: map[faults.Link]bool{}},
		processes: map[faults.Role]*process{}, countByName: map[exchangeName]int{}, startupByRole: map[faults.Role]startup{},
	}
}

// forEver is a time that no trial reaches.
const forEver = 1000 * time.Hour

func (w *world) serviceTime() time.Duration { return w.now + w.uncounted }

func (w *world) realTime() time.Duration { return w.now - w.skipped }

func (w *world) record(e history.Event) {
	e.Seq, e.At = len(w.events)+1, w.now
	w.events = append(w.events, e)
	w.fold.Observe(&w.events[e.Seq-1])
	if e.Wire == nil && e.Clock == nil {
		w.newsAt = w.now
	}
}

// thread is a coroutine, so that a role reads like the program that it stands for.
type thread struct {
	*world
	// owner is nil for a thread of the harness.
	owner *process
	// wakeAt is in the service's time. isBusy means that the thread needs real time until then.
	wakeAt time.Duration
	isBusy bool
	// wakesIf ends a sleep early. It may be nil.
	wakesIf func() bool

	resume func() (struct{}, bool)
	stop   func()
	yield  func(struct{}) bool
}

// threadEnd unwinds the stack of a thread that has been stopped.
type threadEnd struct{}

func (w *world) spawn(owner *process, body func(*thread)) {
	t := &thread{world: w, owner: owner, wakeAt: w.serviceTime(), isBusy: true}
	t.resume, t.stop = iter.Pull(func(yield func(struct{}) bool) {
		defer func() {
			if r := recover(); r != nil && r != (threadEnd{}) {
				panic(r)
			}
		}()
		t.yield = yield
		body(t)
	})
	w.threads = append(w.threads, t)
}

func (t *thread) suspend(d time.Duration, isBusy bool, wakesIf func() bool) {
	if t.wakeAt, t.isBusy, t.wakesIf = t.serviceTime()+d, isBusy, wakesIf; !t.yield(struct{}{}) {
		panic(threadEnd{})
	}
}

func (t *thread) work(d time.Duration) { t.suspend(d, true, nil) }

func (t *thread) sleep(d time.Duration) { t.suspend(d, false, nil) }

func (t *thread) sleepUntil(condition func() bool, timeout time.Duration) {
	t.suspend(timeout, false, condition)
}

func (w *world) stopThreads(matches func(*thread) bool) {
	w.threads = slices.DeleteFunc(w.threads, func(t *thread) bool {
		if matches(t) {
			t.stop()
		}
		return matches(t)
	})
}

// nextThread returns the thread that runs next. The result isIdle is true if all threads only wait for time to pass.
func (w *world) nextThread() (next *thread, isIdle bool) {
	isIdle = true
	for _, t := range w.threads {
		if t.wakesIf != nil && t.wakesIf() {
			t.wakeAt = min(t.wakeAt, w.serviceTime())
		}
		if next == nil || t.wakeAt < next.wakeAt {
			next = t
		}
		isIdle = isIdle && !t.isBusy && t.wakeAt > w.serviceTime()
	}
	return next, isIdle
}

func (w *world) run(t *thread) {
	w.now = max(w.now, t.wakeAt-w.uncounted)
	if _, isAlive := t.resume(); !isAlive {
		w.stopThreads(func(other *thread) bool { return other == t })
	}
}

// runUntilIdle reports whether the threads have become idle within so much real time.
func (w *world) runUntilIdle(timeout time.Duration) bool {
	for end := w.serviceTime() + timeout; ; {
		next, isIdle := w.nextThread()
		if isIdle || next.wakeAt > end {
			return isIdle
		}
		w.run(next)
	}
}

// passRealTime returns early if a ledger changes. Its ticks grow while nothing happens, because asking the outlook is the costly part.
func (w *world) passRealTime() {
	const shortestTick, longestTick, quietTimePerTick = 40 * time.Millisecond, 2 * time.Second, 4
	end := w.now + min(max(shortestTick, (w.now-w.newsAt)/quietTimePerTick), longestTick)
	for unread := w.changed; w.changed == unread; {
		next, _ := w.nextThread()
		if next == nil || next.wakeAt-w.uncounted > end {
			w.now = end
			return
		}
		w.run(next)
	}
}

// passTime skips if the outlook allows that, and otherwise lets a little real time pass.
func (w *world) passTime() {
	w.readLeases()
	if _, isIdle := w.nextThread(); w.canSkip && isIdle {
		if step := min(w.fold.Pace().NextSkip(w.now), w.clockRoom().LongestStep); step > 0 {
			w.skip(w.leases.Fit(history.ClockSkip{By: step}, 0, w.wallTime()))
			return
		}
	}
	w.passRealTime()
}

func (w *world) skip(step history.ClockSkip) {
	const realTimeOfStep = 2 * time.Millisecond
	if step.IsUncounted {
		w.uncounted += step.By
	} else {
		w.now, w.skipped = w.now+step.By, w.skipped+step.By
	}
	w.record(history.Event{Kind: history.KindClock, Clock: &step})
	w.now += realTimeOfStep
	w.runUntilIdle(step.By)
}

func (w *world) clockRoom() outlook.ClockRoom {
	if w.hasRedisStream() {
		return outlook.ClockRoom{LongestStep: blockingReadTime}
	}
	return outlook.ClockRoom{LongestStep: forEver}
}
