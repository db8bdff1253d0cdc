package plan

import (
	"context"
	"reflect"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/shrink"
)

// Random scenarios are the most varied input that the shrinker can get.
func TestShrinkTakesNothingThatDoesNotFail(t *testing.T) {
	space := NewSpace(TargetShape{Target: "polling", Orders: 3, CanRollBackOrders: true, CanRunTwoApps: true}, []Recording{relay("").recording()}, 3, []faults.Kind{faults.Kill, faults.Cut, faults.Hang})
	for i := range 40 {
		given := space.Draw(3, i)
		// An arbitrary rule that the given scenario breaks.
		fails := func(s scenario.Scenario) bool {
			return reflect.DeepEqual(s, given) || hashName(uint64(i), text(t, s))%3 == 0
		}
		got, err := shrink.Shrink(t.Context(), given, func(_ context.Context, s scenario.Scenario) (bool, error) { return fails(s), nil }, nil)
		if err != nil || !fails(got) {
			t.Fatalf("scenario %d (%v) is shrunk to what does not fail:\n%s", i, err, text(t, got))
		}
		if len(got.Faults) > len(given.Faults) || orders(got) > orders(given) {
			t.Errorf("scenario %d has grown:\n%s", i, text(t, got))
		}
	}
}

func text(t *testing.T, s scenario.Scenario) string {
	t.Helper()
	data, err := scenario.Format(s)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func orders(s scenario.Scenario) int {
	placed, _ := s.Orders()
	return len(placed)
}
