package plan

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

// These are the fault-free runs of a target with operations.
const (
	// RunOperations calls each operation on an order of its own, one step after another. The operations get their cells from it.
	RunOperations = "operations"
	// RunOperationRaces repeats each operation, lets operations race, and lets their events pile up. It gets no cells.
	RunOperationRaces = "operation-races"
	// RunOrderedBatch and RunOrderedRelays test events-in-order. In the first, the relay finds all events of an
	// order at once. In the second, two relays share them.
	RunOrderedBatch  = "ordered-batch"
	RunOrderedRelays = "ordered-relays"
	// RunStaleDuplicate gives a consumer that sets a status all events of an order at once. Its cell delivers the first one again.
	RunStaleDuplicate = "stale-duplicate"
)

// maxRivals is the number of other operations that one operation is held for. With it, the races grow no faster than the
// number of operations.
const maxRivals = 3

// OperationShape describes one operation of a target.
type OperationShape struct {
	Name string
	// Before lists the operations that an order goes through first, beginning with the one that creates it. It is empty for
	// an operation that creates an order.
	Before []string
	// SetsStatus means that a consumer sets a fixed value for one of the operation's events.
	SetsStatus bool
	// Overtakes is [history.Operation.Overtakes].
	Overtakes bool
}

// allSteps returns the operations that an order goes through, up to this one.
func (o OperationShape) allSteps() []string { return append(slices.Clone(o.Before), o.Name) }

// operationsWithPlace returns the operations, and then place.
func (s TargetShape) operationsWithPlace() []OperationShape {
	return append(slices.Clone(s.Operations), OperationShape{Name: history.OpPlace})
}

// stepsOn returns the steps that take an order through the named operations. The first of them creates it.
func stepsOn(o scenario.Order, names []string) []scenario.Step {
	if names[0] != history.OpPlace {
		o.Operation = names[0]
	}
	steps := []scenario.Step{{Place: &o}}
	for _, name := range names[1:] {
		steps = append(steps, stepDoing(name, o.Order))
	}
	return steps
}

func stepDoing(operation, order string) scenario.Step {
	return scenario.Step{Do: &scenario.Action{Operation: operation, Order: order}}
}

// OperationsRun returns [RunOperations]. Its last order is only placed, so the trial waits for one more event after those of
// the operations.
func OperationsRun(s TargetShape) Run {
	run := Run{RunOperations, scenario.Scenario{Target: s.Target}}
	if s.Relays > 1 && !s.IsPartitioned {
		run.Scenario.Replicas = 1
	}
	for i, o := range s.operationsWithPlace() {
		run.Scenario.Workload = append(run.Scenario.Workload, stepsOn(numberedOrder(i+1), o.allSteps())...)
	}
	return run
}

// operationRuns returns the runs that a target's operations and claims call for.
func operationRuns(s TargetShape) (runs []Run) {
	if len(s.Operations) > 0 {
		runs = append(runs, OperationsRun(s))
	}
	if len(s.Operations) > 0 || s.ClaimsOneEventPerChange && s.CanRepeatCreation {
		runs = append(runs, operationRacesRun(s))
	}
	if (s.ClaimsEventsInOrder || s.NumbersEvents) && len(s.Operations) > 0 {
		runs = append(runs, orderedRuns(s)...)
	}
	if i := slices.IndexFunc(s.Operations, func(o OperationShape) bool { return o.SetsStatus && len(o.Before) > 0 }); i >= 0 {
		runs = append(runs, Run{RunStaleDuplicate, scenario.Scenario{Target: s.Target, Pace: scenario.Held, Workload: stepsOn(numberedOrder(1), s.Operations[i].allSteps())}})
	}
	return runs
}

// orderStory is what happens to one order: the steps that prepare it, and the step under test.
type orderStory struct {
	preparation []scenario.Step
	step        scenario.Step
}

func operationRacesRun(s TargetShape) Run {
	var stories []orderStory
	nextOrder := func() scenario.Order { return numberedOrder(len(stories) + 1) }
	addRace := func(before []string, first, second string, hold scenario.RacePoint) {
		steps := stepsOn(nextOrder(), append(slices.Clone(before), first))
		last := len(steps) - 1
		race := scenario.Step{Race: []scenario.Step{steps[last], stepDoing(second, steps[last].Subject())}, Hold: hold}
		if s.CanRunTwoApps {
			stories = append(stories, orderStory{steps[:last], race})
		}
	}
	for i, o := range s.operationsWithPlace() {
		repeat := o.Name
		if len(o.Before) == 0 {
			repeat = history.OpPlace
		}
		if len(o.Before) > 0 || s.CanRepeatCreation {
			stories = append(stories, orderStory{stepsOn(nextOrder(), o.allSteps()), stepDoing(repeat, nextOrder().Order)})
			addRace(o.Before, o.Name, repeat, scenario.BeforeWrite)
			addRace(o.Before, o.Name, repeat, scenario.BeforeCommit)
		}
		for n, rival := range rivalsOf(s.operationsWithPlace(), i) {
			before := slices.MaxFunc([][]string{o.Before, rival.Before}, func(a, b []string) int { return len(a) - len(b) })
			if addRace(before, o.Name, rival.Name, scenario.BeforeWrite); n == 0 {
				addRace(before, o.Name, rival.Name, scenario.BeforeCommit)
			}
		}
	}
	meetings, piledUp := scenario.Segment{Pace: scenario.Burst}, scenario.Segment{Pace: scenario.Held}
	for i, story := range stories {
		steps := append(slices.Clone(story.preparation), story.step)
		n := countPreparingSteps(steps, s.overtakes)
		stories[i].preparation, meetings.Workload = steps[:n], append(meetings.Workload, steps[n:]...)
	}
	segments := prepareTogether(stories)
	for i, o := range s.operationsWithPlace() {
		piledUp.Workload = append(piledUp.Workload, stepsOn(numberedOrder(len(stories)+i+1), o.allSteps())...)
	}
	segments = slices.DeleteFunc(append(segments, meetings, piledUp), func(s scenario.Segment) bool { return len(s.Workload) == 0 })
	return Run{RunOperationRaces, scenario.Scenario{Target: s.Target}.Made(segments)}
}

func (s TargetShape) overtakes(a scenario.Action) bool {
	return slices.ContainsFunc(s.Operations, func(o OperationShape) bool { return o.Name == a.Operation && o.Overtakes })
}

// countPreparingSteps returns how many of an order's steps may be in earlier segments than its last one. The outbox drains between
// two segments, so an operation that needs a waiting event stays with the step before it.
func countPreparingSteps(steps []scenario.Step, overtakes func(scenario.Action) bool) int {
	isOvertaking := func(s scenario.Step) bool { return s.Do != nil && overtakes(*s.Do) }
	for i, step := range steps[1:] {
		if isOvertaking(step) || slices.ContainsFunc(step.Race, isOvertaking) {
			return i
		}
	}
	return len(steps) - 1
}

// rivalsOf returns the next operations after the i-th that an order may be ready for together with it.
func rivalsOf(all []OperationShape, i int) (rivals []OperationShape) {
	isReadyAfter := func(o OperationShape, steps []string) bool {
		return len(o.Before) > 0 && len(o.Before) <= len(steps) && slices.Equal(o.Before, steps[:len(o.Before)]) && !slices.Contains(steps, o.Name)
	}
	for _, other := range slices.Concat(all[i+1:], all[:i]) {
		mayMeet := isReadyAfter(other, all[i].Before) || isReadyAfter(all[i], other.Before)
		if mayMeet && len(rivals) < maxRivals {
			rivals = append(rivals, other)
		}
	}
	return rivals
}

// prepareTogether returns segments with the first preparing step of every order, then with the second, and so on. A slow
// relay then needs one poll for each segment, and not one for each step.
func prepareTogether(stories []orderStory) (segments []scenario.Segment) {
	for _, story := range stories {
		for level, step := range story.preparation {
			if level == len(segments) {
				segments = append(segments, scenario.Segment{Pace: scenario.Burst})
			}
			segments[level].Workload = append(segments[level].Workload, step)
		}
	}
	return segments
}

// orderedRuns returns the runs for events-in-order. Their order goes through as many operations as it can.
func orderedRuns(s TargetShape) []Run {
	longest := slices.MaxFunc(s.Operations, func(a, b OperationShape) int { return len(a.Before) - len(b.Before) })
	workload := slices.Concat(stepsOn(numberedOrder(1), longest.allSteps()), []scenario.Step{placeOrderStep(2)})
	runs := []Run{{RunOrderedBatch, scenario.Scenario{Target: s.Target, Pace: scenario.Batch, Workload: workload}}}
	if s.MaxRelays > 1 && s.ClaimsEventsInOrder {
		runs = append(runs, Run{RunOrderedRelays, scenario.Scenario{Target: s.Target, Replicas: max(2, s.Relays), Workload: workload}})
	}
	return runs
}

// IsOperationRun reports whether the named run is one of a target's operations.
func IsOperationRun(name string) bool {
	return slices.Contains([]string{RunOperations, RunOperationRaces, RunOrderedBatch, RunOrderedRelays, RunStaleDuplicate}, name)
}

// runNameOf returns the name under which the crash matrix lists the cells of an operation.
func runNameOf(operation string) string { return fmt.Sprint(RunOperations, "/", operation) }
