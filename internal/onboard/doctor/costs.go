package doctor

import (
	"cmp"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/targets"
)

// costs holds what each part of a trial takes.
type costs struct {
	// setup is the cost of a trial's database and stream, and of the last reading of the ledgers. It also stands for a rewind.
	setup cost
	// startByRole holds the time until a process is ready, and the processor time of its whole life in a short trial.
	startByRole map[faults.Role]cost
	// orderTime is the time from one order to the next.
	orderTime time.Duration
	// serving is the processor time that the harness and the servers need for one order, or for one new process.
	serving time.Duration
	// idleShare is the share of one processor that a waiting trial uses.
	idleShare float64
}

// measuredCosts computes the costs from the doctor's own trials. Where the processor time of some work is not known,
// the work is assumed to keep one processor busy.
func measuredCosts(trials []usage, pace diagnosis.Pace) costs {
	c := costs{startByRole: map[faults.Role]cost{}, orderTime: max(pace.Order, pace.Event)}
	var setupWalls, setupProcessors, servings []time.Duration
	processorByRole := map[faults.Role][]time.Duration{}
	for _, u := range trials {
		c.idleShare = max(c.idleShare, u.idleShare)
		v := history.NewView(u.history)
		if len(v.FiredFaults) > 0 {
			continue // the processes of this trial have also waited
		}
		for role, used := range u.processorByRole {
			processorByRole[role] = append(processorByRole[role], used...)
		}
		if !u.overlapped {
			setupWalls, setupProcessors = append(setupWalls, u.setup.wall), append(setupProcessors, u.setup.processor)
			servings = append(servings, u.serving/time.Duration(max(1, len(v.Calls)+len(v.ProcessRuns))))
		}
	}
	c.setup, c.serving = cost{diagnosis.Median(setupWalls), cmp.Or(diagnosis.Median(setupProcessors), diagnosis.Median(setupWalls))}, diagnosis.Median(servings)
	for _, role := range faults.Roles() {
		wall := pace.Starts[string(role)]
		c.startByRole[role] = cost{wall, cmp.Or(diagnosis.Median(processorByRole[role]), wall)}
	}
	return c
}

// leaseTime returns how long a trial waits, beyond the restart, for an event that a killed publisher was holding. If
// the event came only after a probe, a sweep soon learns to probe after one delivery deadline.
func leaseTime(pace diagnosis.Pace, m targets.Manifest) time.Duration {
	if pace.Return == 0 && pace.Delay != "" {
		return m.Drain.Time()
	}
	return diagnosis.DelayAfterRestart(pace, m)
}

// costModel predicts what the trials of one target take.
type costModel struct {
	costs
	target targets.Target
	// job is what each job needs before its first trial.
	job cost
	// leaseTime is the result of the function [leaseTime].
	leaseTime time.Duration
}

// predict returns the cost of a scenario's trial on a machine with enough processors, and how many processes of the
// target it starts. Each silence in the scenario makes the trial wait for silenceTime. Without a boot, it first restarts the given roles.
func (m costModel) predict(s scenario.Scenario, silenceTime time.Duration, boots bool, restarted ...faults.Role) (total cost, starts int) {
	placed, aborted := s.Orders()
	orders := len(placed) + len(aborted)
	total = m.setup
	var firstStart time.Duration // the first processes of all roles start at the same time
	planned, instances := trial.PlannedRestarts(m.target, s), map[string]int{}
	for _, role := range restarted {
		planned[role] += trial.InstanceCountByRole(m.target, s)[string(role)]
	}
	if boots {
		planned, instances = trial.PlannedStarts(m.target, s), trial.InstanceCountByRole(m.target, s)
	}
	for role, n := range planned {
		if n == 0 {
			continue
		}
		one, restarts := m.startByRole[role.Base()], n-instances[string(role)]
		total = total.plus(cost{time.Duration(restarts) * one.wall, time.Duration(n) * (one.processor + m.serving)})
		if boots {
			firstStart = max(firstStart, one.wall)
		}
		if role != faults.Consumer || !m.target.HasBuiltinConsumer() { // otherwise the harness plays the role
			starts += n
		}
	}
	waits := m.waitsOf(s, silenceTime)
	total.wall += firstStart + time.Duration(orders)*m.orderTime + waits
	total.processor += time.Duration(orders)*m.serving + time.Duration(m.idleShare*float64(waits))
	return total, starts
}

// waitsOf returns how long a scenario's trial waits for its timed faults and for leases.
func (m costModel) waitsOf(s scenario.Scenario, silenceTime time.Duration) time.Duration {
	var waits time.Duration
	for _, segment := range s.All() {
		for _, step := range segment.Workload {
			waits += step.Open // the other pause, Blocked, happens only if the app takes a lock
		}
	}
	for _, f := range s.AllFaults() {
		if waits += f.For + f.Later; f.Lasts.AwaitsRetries() {
			waits += outlook.ShortOutage(m.target.Drain.Time())
		}
		switch traits := f.Do.Traits(); {
		case f.Do == faults.Silence:
			waits += silenceTime
		case f.Target().Is(diagnosis.PublisherRole(m.target.Manifest)) && (traits.EndsProcess || traits.BreaksConnections || traits.NeedsRefusal):
			waits += m.leaseTime / 2 // the publisher holds an event at about half of its exchanges
		}
	}
	return waits
}
