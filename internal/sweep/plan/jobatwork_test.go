package plan_test

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestEachWorkerIsStoppedOnceAtWork(t *testing.T) {
	t.Parallel()
	const relay, consumer = "relay select outbox", "consumer deliver"
	for name, c := range map[string]struct {
		dir                     string
		hasOwnConsumer, isRoute bool
		want                    []string
	}{
		"a relay and a consumer":     {"polling", true, false, []string{relay, consumer}},
		"the harness's own consumer": {"polling", false, false, []string{relay}},
		"a relay that reads the log": {"cdc", true, false, []string{consumer}},
		"a route":                    {"polling-one-order", true, true, []string{relay, consumer}},
	} {
		target := recordedTargets[slices.IndexFunc(recordedTargets, func(r recordedTarget) bool { return r.dir == c.dir })]
		o, rec := target.options(), target.recordings(t)[0]
		o.Quick, o.HasOwnConsumer = true, c.hasOwnConsumer
		if c.isRoute {
			rec.Run.Name, rec.Run.Scenario.Route, o.RoutesForRelays = plan.RunOfRoute("POST /a"), "POST /a", []string{"POST /a"}
			rec.Run.Scenario.Workload = rec.Run.Scenario.Workload[:1]
		}
		var got []string
		for _, cell := range plan.ForRun(rec, o).Cells {
			if cell.Fault.Do != faults.Stop {
				continue
			}
			got = append(got, cell.Fault.At.Link.Role+" "+cell.Fault.At.Label)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the stops follow %q, want %q", name, got, c.want)
		}
	}
}
