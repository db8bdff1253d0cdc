package report

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Starts counts how often a run started a process of the target. Most of a sweep's time goes to these starts.
type Starts struct {
	Total int `json:"total"`
	// Kills is the number of kill faults that fired. Each of them needs one start.
	Kills int `json:"kills"`
	// Counts divides Total by role and cause. It is sorted in that order.
	Counts []StartCount `json:"counts"`
}

// StartCount is the number of starts of one role that had one cause.
type StartCount struct {
	Role      faults.Role `json:"role"`
	Cause     StartCause  `json:"cause"`
	Processes int         `json:"processes"`
}

// StartCause says why a process was started.
type StartCause string

// These are all values of [StartCause].
const (
	StartForTrial   StartCause = "trial" // the instance's first start in a trial
	StartAfterFault StartCause = "fault" // a kill or a stop had ended the process
	StartForBatch   StartCause = "batch" // the harness had killed an idle relay, so that orders could pile up
	StartAfterExit  StartCause = "exit"  // the process had exited by itself
	StartForProbe   StartCause = "probe" // the harness wanted to see whether a restart brings a missing event
)

// StartsOf counts the starts and the kills in the history of one trial. It leaves out the harness's own consumer,
// which is no part of the target.
func StartsOf(events []history.Event) (s Starts) {
	head := &history.Trial{}
	nextCauseByInstance := map[string]StartCause{}
	for _, e := range events {
		switch {
		case e.Trial != nil:
			head = e.Trial
		case e.Fault != nil && e.Fault.What == history.FaultFired:
			kind := faults.Kind(e.Fault.Do)
			if kind == faults.Kill {
				s.Kills++
			}
			if instance := history.InstanceOf(e.Fault.On); (kind == faults.Kill || kind == faults.Stop) && nextCauseByInstance[instance] != "" {
				nextCauseByInstance[instance] = StartAfterFault
			}
		case e.Probe != nil && e.Probe.Kind == history.ProbeRestart:
			for instance := range nextCauseByInstance {
				if history.RoleOf(instance) == history.HopOf(head, e.Probe.Role).Role {
					nextCauseByInstance[instance] = StartForProbe
				}
			}
		case e.Process == nil || !slices.Contains(head.Roles, string(history.RoleOf(e.Process.Instance))):
		case e.Process.What == history.ProcessExited:
			nextCauseByInstance[e.Process.Instance] = StartAfterExit
		case e.Process.What == history.ProcessStarted:
			instance := e.Process.Instance
			if !e.Process.IsInherited {
				s.addCount(StartCount{history.RoleOf(instance), cmp.Or(nextCauseByInstance[instance], StartForTrial), 1})
			}
			nextCauseByInstance[instance] = StartForBatch // a batch is the only cause that leaves no event of its own
		}
	}
	return s
}

// Plus returns the sum of two counts. The sum shares no memory with either of them.
func (s Starts) Plus(other Starts) Starts {
	sum := Starts{Kills: s.Kills + other.Kills}
	for _, c := range slices.Concat(s.Counts, other.Counts) {
		sum.addCount(c)
	}
	return sum
}

func (s *Starts) addCount(c StartCount) {
	s.Total += c.Processes
	i, found := slices.BinarySearchFunc(s.Counts, c, func(a, b StartCount) int {
		return cmp.Or(cmp.Compare(a.Role, b.Role), cmp.Compare(a.Cause, b.Cause))
	})
	if found {
		s.Counts[i].Processes += c.Processes
	} else {
		s.Counts = slices.Insert(s.Counts, i, c)
	}
}
