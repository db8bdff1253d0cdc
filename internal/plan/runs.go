package plan

import (
	"fmt"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// Run is a fault-free workload whose exchanges are recorded.
type Run struct {
	Name     string
	Scenario scenario.Scenario
}

// Shape says what the fault-free runs of a target are made of.
type Shape struct {
	// Target is how scenario files name the target.
	Target string
	// Orders is the number of orders that a run places.
	Orders int
	// Aborts: the app can be asked for an order that it rolls back.
	Aborts bool
	// Overlaps: two instances of the app may run at once.
	Overlaps bool
	// Together: an instance of the app can be asked for two orders at once.
	Together bool
	// Relays is the number of relays that the manifest asks for.
	Relays int
	// Partitioned: each of them has its own part of the events, so fewer cannot run.
	Partitioned bool
}

// The names of the fault-free runs.
const (
	RunStepwise = "stepwise"
	RunReplicas = "replicas"
	RunBatch    = "batch"
	RunOverlap  = "overlap"
	// RunCrossed, RunRivals and RunFirsts have no cells: what they show needs no fault.
	RunCrossed = "crossed"
	RunRivals  = "rivals"
	RunFirsts  = "firsts"
	// RunTogether has cells where the requests were seen to meet in a transaction.
	RunTogether = "together"
)

// meetings is at how many places of the first request the second comes with nothing kept back:
// behind the begin, and behind what writes an order and its event.
const meetings = 3

// Runs are the fault-free runs of a target, with one aborted order if the app can
// be asked for it: stepwise with one relay, if one can do the work of all, and with as
// many as the manifest asks for; batch; and, if two apps may run at once, one whose
// transactions overlap, one where they get their numbers crosswise, one where they
// are of one customer, and may be after the same row or number, and one where they are the first, and
// may both have to make that row. Last comes one that asks
// one app for two orders at once: it may have them share what is not to be shared.
func Runs(s Shape) []Run {
	fewer := s.Relays > 1 && !s.Partitioned
	var one int // the manifest's own number
	if fewer {
		one = 1
	}
	runs := []Run{{RunStepwise, scenario.Scenario{Target: s.Target, Replicas: one, Workload: workload(s)}}}
	if fewer {
		runs = append(runs, Run{RunReplicas, scenario.Scenario{Target: s.Target, Workload: workload(s)}})
	}
	runs = append(runs, Run{RunBatch, scenario.Scenario{Target: s.Target, Pace: scenario.Batch, Workload: workload(s)}})
	if s.Overlaps {
		runs = append(runs, Run{RunOverlap, scenario.Scenario{Target: s.Target, Workload: []scenario.Step{
			place(1),
			{Overlap: []scenario.Order{order(2), order(3)}},
		}}}, Run{RunCrossed, scenario.Scenario{Target: s.Target, Workload: []scenario.Step{
			place(1),
			{Overlap: []scenario.Order{order(2), order(3)}, Crossed: true},
		}}}, Run{RunRivals, scenario.Scenario{Target: s.Target, Workload: []scenario.Step{
			place(1),
			{Overlap: []scenario.Order{order(2), {Order: order(3).Order, Customer: order(1).Customer}}, Blocked: outlasting},
		}}}, Run{RunFirsts, scenario.Scenario{Target: s.Target, Workload: []scenario.Step{{Overlap: []scenario.Order{order(1), order(2)}}}}})
	}
	if s.Together {
		work, first := []scenario.Step{place(1)}, place
		if s.Aborts { // what is rolled back takes along what has met it
			work, first = append(work, abort(1)), abort
		}
		for after := range 1 + meetings {
			i := 2 + 2*after
			work = append(work, scenario.Step{Together: []scenario.Step{first(i), place(i + 1)}, After: after})
		}
		runs = append(runs, Run{RunTogether, scenario.Scenario{Target: s.Target, Workload: work}})
	}
	return runs
}

// workload places orders, the first two for one customer, and aborts one before
// the last. Of three, two follow each other: what the first has left in the memory of an app,
// or a restart has taken from it, shows in the second.
func workload(s Shape) []scenario.Step {
	var steps []scenario.Step
	for i := 1; i <= s.Orders; i++ {
		steps = append(steps, place(i))
		if i == max(1, s.Orders-1) && s.Aborts {
			steps = append(steps, abort(1))
		}
	}
	return steps
}

func place(i int) scenario.Step {
	o := order(i)
	return scenario.Step{Place: &o}
}

func abort(i int) scenario.Step {
	return scenario.Step{Abort: &scenario.Order{Order: fmt.Sprintf("x%d", i), Customer: "c1"}}
}

func order(i int) scenario.Order {
	return scenario.Order{Order: fmt.Sprintf("o%d", i), Customer: fmt.Sprintf("c%d", (i+1)/2)}
}

// Recording is a run and what was observed in it.
type Recording struct {
	Run     Run
	History []properties.Event
}
