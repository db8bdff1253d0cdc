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

// relayMonitor reports the state of the instances that publish events, based on their processes and their links.
type relayMonitor struct {
	role                     faults.Role
	connectsToBrokerOnDemand bool
	instances                *target.Group
	recorder                 *recorder.Recorder
	cpuUsageByInstance       map[faults.Instance]*cpuUsage
}

// areRunningAndUseProxies reports whether every relay is running and ready, and at least one relay has ever used
// its proxies. A relay need not be connected now, because a failure to reconnect after a fault is a bug that the
// harness must report. If no relay has ever used its proxies, the relays may be connecting directly to the
// servers.
func (r *relayMonitor) areRunningAndUseProxies() bool {
	return r.recorder.Activity.RelayStats().HasAnyExchange && r.instances.AllReady(r.role)
}

// haveBegunWork reports whether every relay has begun to work. A relay cannot publish a duplicate before it has begun
// to work.
func (r *relayMonitor) haveBegunWork() bool {
	return !r.instances.AnyInstanceMatches(r.role, func(in *target.Instance) bool {
		toPostgres := in.LinkState(faults.Postgres)
		if r.connectsToBrokerOnDemand {
			return len(toPostgres.CompletedRequestsByLabel) == 0
		}
		return !relayHasBegunWork(toPostgres, in.LinkState(faults.Broker), r.recorder.Activity.OfInstance(in.ID).IsIdle)
	})
}

// relayHasBegunWork reports whether a relay has completed an exchange with both PostgreSQL and the broker. Some relays
// connect to the broker only when they have an event. Such a relay counts as working after a poll that found
// nothing.
func relayHasBegunWork(toPostgres, toBroker wire.LinkState, idle bool) bool {
	return len(toPostgres.CompletedRequestsByLabel) > 0 && (len(toBroker.CompletedRequestsByLabel) > 0 || idle && !everConnected(toBroker))
}

func everConnected(s wire.LinkState) bool {
	return s.Readable+s.Opaque+s.TotalUndecodableConns+len(s.CompletedRequestsByLabel) > 0
}

// haveResumedWork reports whether every relay has polled or worked since its last fault or restart.
func (r *relayMonitor) haveResumedWork() bool {
	return !r.instances.AnyInstanceMatches(r.role, func(in *target.Instance) bool { return !r.recorder.Activity.OfInstance(in.ID).HasResumed() })
}

// requestsInFlight returns the number of the relays' requests that have no reply yet.
func (r *relayMonitor) requestsInFlight() int {
	return r.instances.Board.InFlightRequestCount(string(r.role))
}

// publishesInFlight returns the number of the relays' requests to the broker that have no reply yet.
func (r *relayMonitor) publishesInFlight() (n int) {
	for _, in := range r.instances.WithRole(r.role) {
		n += in.LinkState(faults.Broker).InFlightRequestCount
	}
	return n
}

// idleTimeBeforeConnecting returns how long the relays that have not connected to PostgreSQL have all used almost
// no CPU time. It returns 0 if all relays have connected, or if their CPU usage is unknown. A relay that is only
// slow to start does not count as idle, because it uses a CPU or waits for a CPU or a disk. A relay that waits for
// anything else before it connects needs a readiness rule. The measurement for such a relay starts when the relay
// is ready.
func (r *relayMonitor) idleTimeBeforeConnecting() time.Duration {
	var times []time.Duration
	for _, in := range r.instances.WithRole(r.role) {
		if everConnected(in.LinkState(faults.Postgres)) {
			continue
		}
		u := cmp.Or(r.cpuUsageByInstance[in.ID], &cpuUsage{})
		r.cpuUsageByInstance[in.ID] = u
		u.sample(in, r.recorder.Now())
		times = append(times, u.sampledAt.Sub(u.idleSince))
	}
	if len(times) == 0 {
		return 0
	}
	return slices.Min(times)
}

// cpuUsage tracks whether a process is doing any work.
type cpuUsage struct {
	totalBusyTime time.Duration // the total busy time of the process at the last sample
	sampledAt     time.Time
	idleSince     time.Time
}

// sample measures the CPU usage of the process, unless the last sample is recent.
func (u *cpuUsage) sample(in *target.Instance, now time.Time) {
	// If two samples are more than maxInterval apart, the harness and the process may both have got no CPU time.
	const minInterval, maxInterval = 250 * time.Millisecond, time.Second
	passed := now.Sub(u.sampledAt)
	if passed < minInterval {
		return
	}
	busy, known := in.BusyTime()
	if worked := busy - u.totalBusyTime; !known || !in.Status().IsStartupOver || passed > maxInterval || worked < 0 || worked > passed/2 {
		u.idleSince = now
	}
	u.totalBusyTime, u.sampledAt = busy, now
}
