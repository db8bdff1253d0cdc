package trial

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// notice keeps when an instance was disturbed. The recorder's lock is held.
func (r *recorder) notice(e properties.Event) {
	r.repeats.notice(e)
	switch {
	case e.Process != nil && e.Process.What == "started":
		id, err := faults.ParseInstance(e.Process.Instance)
		if err != nil {
			return
		}
		if r.deliveries.lives[id]++; r.deliveries.lives[id] > 1 {
			r.disturbed[id] = r.clock()
			r.debts.struck(id)
			r.claims.started(id)
		}
	case e.Fault != nil && e.Fault.On != "":
		if id, err := faults.ParseInstance(history.InstanceOf(e.Fault.On)); err == nil {
			r.disturbed[id] = r.clock()
			if e.Fault.What == "fired" {
				r.debts.struck(id)
			}
		}
	}
}

// untilAnswered is how long this trial took until a server had answered a relay: what one
// that starts again is measured by, on a slow machine and on a fast one. 0 before.
func (r *recorder) untilAnswered() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.answered
}

// back reports whether the instance has polled or worked since it was last
// disturbed. Until then it may be about to publish again what it had published
// before: on a slow machine a process takes its time to start and to connect, and
// looks like one that has nothing to do.
func (r *recorder) back(id faults.Instance) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	disturbed, was := r.disturbed[id]
	return !was || r.turned[id].After(disturbed)
}

// polled reports whether the last turn of a relay was a poll that found nothing.
func (r *recorder) polled(id faults.Instance) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.idling[id]
}

// turnedSince reports whether the instance has polled or worked after the given time.
func (r *recorder) turnedSince(id faults.Instance, since time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.turned[id].After(since)
}

// relaysBack reports whether every relay has turned to its work again after what
// disturbed it.
func (t *trial) relaysBack() bool {
	return !t.anyOf(t.relayRole(), func(in *instance) bool { return !t.rec.back(in.id) })
}
