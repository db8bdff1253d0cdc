package plan

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/harness/scenario"
)

func shapeWithOperations(n int) TargetShape {
	s := TargetShape{Target: "shop", Orders: 3, Relays: 1, MaxRelays: 2, CanRunTwoApps: true, CanRepeatCreation: true, ClaimsEventsInOrder: true}
	for i := range n {
		o := OperationShape{Name: fmt.Sprint("step", i), Before: []string{"place"}}
		if i%5 == 4 {
			o.Before = append(o.Before, fmt.Sprint("step", i-1))
		}
		s.Operations = append(s.Operations, o)
	}
	return s
}

func TestTheRunsGrowNoFasterThanTheOperations(t *testing.T) {
	countCalls := func(operations int) (n int) {
		for _, run := range operationRuns(shapeWithOperations(operations)) {
			if err := run.Scenario.Validate(); err != nil {
				t.Fatalf("%d operations, run %s: %v", operations, run.Name, err)
			}
			n += len(slices.Collect(run.Scenario.SingleSteps()))
		}
		return n
	}
	if few, many := countCalls(10), countCalls(200); many > 20*few {
		t.Errorf("10 operations need %d calls, and 200 need %d", few, many)
	}
}

func TestEachOperationMeetsItsCopyAndItsRivals(t *testing.T) {
	s := TargetShape{CanRunTwoApps: true, Operations: []OperationShape{
		{Name: "cancel", Before: []string{"place"}}, {Name: "pay", Before: []string{"place"}}, {Name: "refund", Before: []string{"place", "pay"}},
	}}
	var got []string
	for _, segment := range operationRacesRun(s).Scenario.Segments {
		for _, step := range segment.Workload {
			if step.Hold == scenario.BeforeWrite {
				got = append(got, step.Race[0].Do.Operation+" "+step.Race[1].Do.Operation)
			}
		}
	}
	want := []string{"cancel cancel", "cancel pay", "cancel refund", "pay pay", "pay cancel", "refund refund", "refund cancel"}
	if !slices.Equal(got, want) {
		t.Errorf("the races are %q, want %q", got, want)
	}
}

func TestATargetWithOneOperationHasNoFurtherRun(t *testing.T) {
	if runs := operationRuns(shapeWithOperations(0)); len(runs) > 0 {
		t.Errorf("got %v", runs)
	}
}

func TestARandomClientRetriesACreationOnlyAtOnce(t *testing.T) {
	space, retries := ScenarioSpace{targetShape: shapeWithOperations(5)}, 0
	rapid.Check(t, func(t *rapid.T) {
		orders := 0
		steps := space.withRandomOperations(t, nil, func() scenario.Order { orders++; return numberedOrder(orders) })
		calls := slices.Collect(scenario.Scenario{Workload: steps}.SingleSteps())
		for i, step := range calls {
			if step.Do != nil && step.Do.Operation == "place" {
				if retries++; calls[i-1].Place == nil {
					t.Errorf("call %d repeats the creation after %+v", i, calls[i-1].Do)
				}
			}
		}
	})
	if retries == 0 {
		t.Error("no creation was retried")
	}
}

func TestOnlyAStatusCallsForAStaleDuplicate(t *testing.T) {
	for _, setsStatus := range []bool{false, true} {
		runs := operationRuns(TargetShape{Operations: []OperationShape{{Name: "pay", Before: []string{"place"}, SetsStatus: setsStatus}}})
		if slices.ContainsFunc(runs, func(r Run) bool { return r.Name == RunStaleDuplicate }) != setsStatus {
			t.Errorf("with SetsStatus %v, the runs are %v", setsStatus, runs)
		}
	}
}
