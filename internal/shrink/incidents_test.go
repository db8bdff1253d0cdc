package shrink

import (
	"context"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

const outageWithBacklog = `version: 1
target: polling
workload:
  - place: {order: o1}
  - bulk: {orders: 5000, customers: 100}
faults:
  - {at: relay.0/postgres "commit" #2 before, do: refuse, with: "25006", for: the connection}
  - {at: clock 0s, do: cut relay.0/broker, for: the workload}
  - {do: elapse 10m}
  - {at: clock 1s, do: restart broker}
`

func TestAnElapseStaysWithItsFaultAndABulkStaysOneStep(t *testing.T) {
	for want, needs := range map[string]string{
		"cut relay.0/broker at clock 0s, for the workload; then elapse 10m0s": "elapse",
		"cut relay.0/broker at clock 0s, for the workload":                    "cut",
		`refuse at relay.0/postgres "commit" #1 before, with 25006`:           "refuse",
	} {
		tries := 0
		smallest, err := Shrink(t.Context(), parsed(t, outageWithBacklog), func(_ context.Context, s scenario.Scenario) (bool, error) {
			if tries++; len(s.Workload) > 2 || has(s, "elapse") && !has(s, "cut") {
				t.Fatalf("%d steps are proposed with %s", len(s.Workload), faults.FormatFaults(s.Faults))
			}
			return has(s, needs) && orders(s) >= 200, nil
		}, nil)
		if got := faults.FormatFaults(smallest.Faults); err != nil || got != want || orders(smallest) != 250 || tries > 40 {
			t.Errorf("after %d tries, %d orders and %s are left, want 250 and %s: %v", tries, orders(smallest), got, want, err)
		}
	}
}

func TestHoldsAreProposedBesideFaultsWithoutAPoint(t *testing.T) {
	for _, s := range ProposeHolds(nil, parsed(t, outageWithBacklog)) {
		if has(s, "elapse") != has(s, "cut") {
			t.Errorf("%s is proposed", faults.FormatFaults(s.Faults))
		}
	}
}
