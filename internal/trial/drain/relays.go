package drain

import (
	"cmp"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// relays answers questions about the instances that publish events, from their processes and their links.
type relays struct {
	role             faults.Role
	connectsOnDemand bool
	instances        *target.Group
	rec              *recorder.Recorder
	usage            map[faults.Instance]*processorUsage
}

// areUp reports whether every relay is running and ready, and a relay has used its proxies. A relay that has
// used them and does not reconnect after a fault has the kind of bug that the harness looks for. A relay that
// never used them may be bypassing them.
func (r *relays) areUp() bool { return r.rec.Activity.Tally().Seen && r.instances.AllReady(r.role) }

// haveBegun reports whether every relay has begun to work. Only such a relay can publish a duplicate.
func (r *relays) haveBegun() bool {
	return !r.instances.Any(r.role, func(in *target.Instance) bool {
		toPostgres := in.Link(faults.Postgres)
		if r.connectsOnDemand {
			return len(toPostgres.Completed) == 0
		}
		return !hasBegun(toPostgres, in.Link(faults.Broker), r.rec.Activity.Of(in.ID).Idle)
	})
}

// hasBegun reports whether both links of a relay have completed an exchange. Some relays connect to the broker
// only when they have an event. For them, an idle poll is enough.
func hasBegun(toPostgres, toBroker wire.LinkState, idle bool) bool {
	return len(toPostgres.Completed) > 0 && (len(toBroker.Completed) > 0 || idle && !everConnected(toBroker))
}

func everConnected(s wire.LinkState) bool {
	return s.Readable+s.Opaque+s.EverOpaque+len(s.Completed) > 0
}

// haveResumed reports whether every relay has polled or worked since its last fault or restart.
func (r *relays) haveResumed() bool {
	return !r.instances.Any(r.role, func(in *target.Instance) bool { return !r.rec.Activity.Of(in.ID).HasResumed() })
}

// inFlight counts the relays' requests that have no reply yet.
func (r *relays) inFlight() int { return r.instances.Board.InFlight(string(r.role)) }

// publishesInFlight counts the relays' requests to the broker that have no reply yet.
func (r *relays) publishesInFlight() (n int) {
	for _, in := range r.instances.WithRole(r.role) {
		n += in.Link(faults.Broker).InFlight
	}
	return n
}

// restingTime returns for how long all relays that have not connected to PostgreSQL have used almost no
// processor time. It returns 0 if all have connected, or if their usage is unknown. A process that only starts
// slowly is busy, or waits for a processor or a disk. A process that waits for anything else before it
// connects needs a readiness rule, and its time counts from when it is ready.
func (r *relays) restingTime() time.Duration {
	var times []time.Duration
	for _, in := range r.instances.WithRole(r.role) {
		if everConnected(in.Link(faults.Postgres)) {
			continue
		}
		u := cmp.Or(r.usage[in.ID], &processorUsage{})
		r.usage[in.ID] = u
		u.sample(in, r.rec.Now())
		times = append(times, u.sampledAt.Sub(u.restingSince))
	}
	if len(times) == 0 {
		return 0
	}
	return slices.Min(times)
}

// processorUsage tracks whether a process is doing any work.
type processorUsage struct {
	busy         time.Duration // the total at the last sample
	sampledAt    time.Time
	restingSince time.Time
}

// sample measures the process, unless the last sample is recent.
func (u *processorUsage) sample(in *target.Instance, now time.Time) {
	// After a gap of maxInterval the harness may have been stalled, and the process too.
	const minInterval, maxInterval = 250 * time.Millisecond, time.Second
	passed := now.Sub(u.sampledAt)
	if passed < minInterval {
		return
	}
	busy, known := in.BusyTime()
	if worked := busy - u.busy; !known || !in.Status().StartOver || passed > maxInterval || worked < 0 || worked > passed/2 {
		u.restingSince = now
	}
	u.busy, u.sampledAt = busy, now
}
