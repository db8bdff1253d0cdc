package trial

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// askEvery is the least time between two questions whether a trial can be read: each goes
	// through its whole history.
	askEvery = 100 * time.Millisecond
	// restEvery is the least time between two looks at what a process does, and restStall the
	// longest: where the harness had no turn for so long, the process may have had none.
	restEvery, restStall = 250 * time.Millisecond, time.Second
)

// unreadable reports whether a trial without faults has shown already that nothing can be
// judged by it, so that it waits for nothing any more. What shows that is for
// [Config.Unreadable] to say.
func (d *drain) unreadable(healthy bool) bool {
	t := d.t
	if t.unreadable || t.job.Unreadable == nil || t.faulted() || min(d.taken(), d.now.Sub(d.asked)) < askEvery {
		return t.unreadable
	}
	d.asked = d.now
	seen := t.rec.look.so()
	seen.Idle, seen.Resting = healthy && d.idle(), t.resting() >= max(silentLeast, t.promise().Time)
	suspected := d.suspected
	d.suspected = t.job.Unreadable(t.named(), seen)
	// The ledgers are read one after another: what one of them lacked may have come meanwhile,
	// and the next reading has it.
	t.unreadable = suspected && d.suspected
	return t.unreadable
}

// idle reports whether the relays have done all that they found to do: they have nothing
// under way, and have looked as often as they promise to, or have said nothing for as long,
// since they did something.
func (d *drain) idle() bool {
	tally, promise := d.t.rec.tally(), d.t.promise()
	silence := min(d.since(tally.lastAny), d.waited())
	return !tally.never && d.t.relaysInFlight() == 0 &&
		(tally.idleSinceWork >= promise.Polls || silence > max(stepLeast, promise.Time))
}

// named is the history so far, with the orders' tokens where the events of the log name them
// otherwise.
func (t *trial) named() []properties.Event {
	history := slices.Clone(t.rec.history())
	for i, e := range history {
		if e.Ledger == nil || e.Ledger.Name != properties.LedgerLog {
			continue
		}
		reading := *e.Ledger // the next rows may give an event another order
		reading.Log, reading.Unroutable = slices.Clone(reading.Log), slices.Clone(reading.Unroutable)
		history[i].Ledger = &reading
		t.ledgers.settle(history[i])
	}
	return history
}

// rest is what is known of a process that may have nothing to do.
type rest struct {
	toil   time.Duration // at the last look
	looked time.Time
	since  time.Time // it has done next to nothing
}

// resting is how long the relays have done next to nothing that have not come to Postgres, the
// one that has for the shortest time; 0 where all have come, or nobody can tell. A process that
// starts slowly is busy, or waits for a processor or a disk; one that waits for something else
// before it connects has a ready rule, and rests from then on.
func (t *trial) resting() time.Duration {
	if t.job.Unreadable == nil || t.faulted() {
		return 0 // nobody asks
	}
	var rests []time.Duration
	for _, in := range t.order {
		if in.id.Role != t.relayRole() || came(t.state(in.id, faults.Postgres)) {
			continue
		}
		r := t.rests[in.id]
		if r == nil {
			r = &rest{}
			t.rests[in.id] = r
		}
		r.look(in, t.rec.clock())
		rests = append(rests, r.looked.Sub(r.since))
	}
	if len(rests) == 0 {
		return 0
	}
	return slices.Min(rests)
}

// came reports whether a link has ever had a connection.
func came(s wire.LinkState) bool { return s.Readable+s.Opaque+s.EverOpaque+len(s.Completed) > 0 }

// look takes a look at the process, unless the last one was a moment ago.
func (r *rest) look(in *instance, now time.Time) {
	passed := now.Sub(r.looked)
	if passed < restEvery {
		return
	}
	toil, told := in.toil()
	if worked := toil - r.toil; !told || !in.settled() || passed > restStall || worked < 0 || worked > passed/2 {
		r.since = now
	}
	r.toil, r.looked = toil, now
}

// toil is how long the process has had something to do; false where nobody can tell, as of one
// in a container.
func (in *instance) toil() (time.Duration, bool) {
	in.mu.Lock()
	p := in.process
	in.mu.Unlock()
	told, ok := p.(interface{ Toil() (time.Duration, bool) })
	if !ok {
		return 0, false
	}
	return told.Toil()
}
