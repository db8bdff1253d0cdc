package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
)

// Run is a fault-free workload whose exchanges are recorded.
type Run struct {
	Name     string
	Scenario scenario.Scenario
}

// TargetShape describes what a target can do. It decides which fault-free runs the target has.
type TargetShape struct {
	// Target is the name of the target in scenario files.
	Target string
	// Orders is the number of orders in the stepwise, replicas and batch runs.
	Orders int
	// CanRollBackOrders is true if the app can be asked to roll an order back.
	CanRollBackOrders bool
	// CanRunTwoApps is true if two instances of the app may run at once.
	CanRunTwoApps bool
	// TakesConcurrentOrders is true if one instance of the app accepts two orders at the same time.
	TakesConcurrentOrders bool
	// Relays is the number of relays that the manifest asks for.
	Relays int
	// IsPartitioned is true if each relay has its own part of the events, so that all relays must run.
	IsPartitioned bool
	// Broker is the kind of the run's broker. Only random scenarios depend on it.
	Broker brokers.Kind
	// Operations lists the operations other than place.
	Operations []OperationShape
	// CanRepeatCreation is true if a second request to create an order names the same order.
	CanRepeatCreation bool
	// NumbersEvents is true if the events have sequence numbers, and the manifest does not allow them in any order.
	NumbersEvents bool
	// These claims call for runs of their own. MaxRelays is the number of relays that may run in them.
	ClaimsOneEventPerChange, ClaimsEventsInOrder bool
	MaxRelays                                    int
}

// These are the names of the basic runs. The [Catalogue] adds the special runs.
const (
	RunStepwise = "stepwise" // places one order after another, and uses a single relay if that relay can publish all events
	RunReplicas = "replicas" // like the stepwise run, but with all relays
	RunBatch    = "batch"    // all orders are placed before the relays start
)

// Runs returns the fault-free runs of a target: the basic runs, those of the operations, and those of the [Catalogue].
func Runs(s TargetShape) []Run {
	basic := scenario.Scenario{Target: s.Target, Workload: basicWorkload(s.Orders, s.CanRollBackOrders)}
	runs := []Run{{RunStepwise, basic}}
	if s.Relays > 1 && !s.IsPartitioned {
		runs[0].Scenario.Replicas = 1
		runs = append(runs, Run{RunReplicas, basic})
	}
	basic.Pace = scenario.Batch
	runs = append(append(runs, Run{RunBatch, basic}), operationRuns(s)...)
	for _, row := range Catalogue() {
		if row.Workload != nil && row.Workload(s) != nil {
			runs = append(runs, Run{row.Name, scenario.Scenario{Target: s.Target, Workload: row.Workload(s)}})
		}
	}
	return runs
}

// RunContest is the name of the run that [Contest] returns.
const RunContest = "contest"

// Contest returns the fault-free run that provokes duplicates. Its first order lets all publishers start. If there are several
// relays, orders then pile up while these are held, so that all find them at the same moment. Last, the destination is slow, and the
// events of an order's operations wait together. The run gets no cells, so it is not one of [Runs].
func Contest(s TargetShape, relays int) Run {
	const ordersPerSegment = 8
	steps := basicWorkload(1+ordersPerSegment, false)
	contest := scenario.Scenario{Target: s.Target, Replicas: relays, Workload: steps[:1]}
	if relays > 1 {
		contest.Segments = []scenario.Segment{{Pace: scenario.Held, Workload: steps[1:]}}
	}
	placed, _ := contest.Orders()
	slow := scenario.Segment{Pace: scenario.Slow}
	for i := range ordersPerSegment {
		slow.Workload = append(slow.Workload, stepsOn(numberedOrder(len(placed)+1+i), s.operationsWithPlace()[0].allSteps())...)
	}
	contest.Segments = append(contest.Segments, slow)
	return Run{RunContest, contest}
}

// RunRaces is the one run in which the quick plan joins all special runs of the [Catalogue].
const RunRaces = "races"

// QuickRuns returns the fault-free runs of the quick plan: the stepwise run, the batch run, those of the
// operations, and [RunRaces]. Joining
// the special runs saves the process starts of four trials.
func QuickRuns(s TargetShape) []Run {
	runs := slices.DeleteFunc(Runs(s), func(r Run) bool { return r.Name != RunStepwise && r.Name != RunBatch && !IsOperationRun(r.Name) })
	var steps []scenario.Step
	for _, row := range Catalogue() {
		switch {
		case row.Workload == nil:
		case row.Name == RunFirstOrders: // this run needs empty tables
			steps = append(row.Workload(s), steps...)
		case row.Name == RunOverlap: // a long transaction shows all that a short one shows, and more
			steps = append(steps, withLongTransactions(row.Workload(s), longerThanCommonTimeout)...)
		default:
			steps = append(steps, row.Workload(s)...)
		}
	}
	if len(steps) == 0 {
		return runs
	}
	count := 0
	steps = renameOrders(steps, func(o scenario.Order) scenario.Order {
		count++
		o.Order = fmt.Sprintf("%c%d", o.Order[0], count) // the letter tells an order from one that is rolled back
		return o
	})
	return append(runs, Run{RunRaces, scenario.Scenario{Target: s.Target, Workload: steps}})
}

// withLongTransactions returns a copy of the steps in which the first transaction of each overlap has been open for
// the given time when the second order comes.
func withLongTransactions(steps []scenario.Step, open time.Duration) []scenario.Step {
	steps = slices.Clone(steps)
	for i, step := range steps {
		if len(step.Overlap) > 0 {
			steps[i].Open = open
		}
	}
	return steps
}

// basicWorkload returns steps that place the given number of orders. If aborts is true, it adds an aborted order
// before the last order. The first two orders belong to the same customer, and in a run of three orders they are
// adjacent. So the second order reveals any state that the first order left in the app's memory, or that a restart
// erased.
func basicWorkload(orders int, aborts bool) (steps []scenario.Step) {
	for i := 1; i <= orders; i++ {
		steps = append(steps, placeOrderStep(i))
		if i == max(1, orders-1) && aborts {
			steps = append(steps, abortOrderStep(1))
		}
	}
	return steps
}

func placeOrderStep(i int) scenario.Step {
	o := numberedOrder(i)
	return scenario.Step{Place: &o}
}

func abortOrderStep(i int) scenario.Step {
	return scenario.Step{Abort: &scenario.Order{Order: fmt.Sprintf("x%d", i), Customer: "c1"}}
}

func numberedOrder(i int) scenario.Order {
	return scenario.Order{Order: fmt.Sprintf("o%d", i), Customer: fmt.Sprintf("c%d", (i+1)/2)}
}

// renameOrders returns a copy of the steps in which rename has been applied to each order.
func renameOrders(steps []scenario.Step, rename func(scenario.Order) scenario.Order) (list []scenario.Step) {
	for _, step := range steps {
		switch {
		case step.Place != nil:
			o := rename(*step.Place)
			step.Place = &o
		case step.Abort != nil:
			o := rename(*step.Abort)
			step.Abort = &o
		case step.Do != nil:
			step = stepDoing(step.Do.Operation, rename(scenario.Order{Order: step.Do.Order}).Order)
		}
		step.Overlap, step.Together = slices.Clone(step.Overlap), renameOrders(step.Together, rename)
		for i := range step.Overlap {
			step.Overlap[i] = rename(step.Overlap[i])
		}
		list = append(list, step)
	}
	return list
}
