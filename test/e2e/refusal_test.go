package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestWhatARoleDoesWithAnErrorOfPostgres(t *testing.T) {
	t.Parallel()
	const (
		conflict = `refuse at app.0/postgres "commit" #1 before, with 40001`
		readOnly = `refuse at relay.0/postgres "update outbox" #1 before, with 25006, for the connection`
	)
	for _, c := range []struct{ target, fault, violated string }{
		{"app-ignores-a-conflict", conflict, properties.OKMeansCommitted},
		{"app-retries-a-conflict", conflict, ""},
		{"relay-polls-on-after-an-error", readOnly, properties.NoStall},
		{"relay-exits-on-an-error", readOnly, ""},
		{"relay-postpones-a-failed-row", `refuse at relay.0/postgres "delete outbox" #1 before, with 40P01, for 3s`, ""},
	} {
		if leftToWhole(c.target, "app-ignores-a-conflict", "app-retries-a-conflict") {
			continue
		}
		t.Run(c.target, func(t *testing.T) {
			f, err := faults.ParseFault(c.fault)
			if err != nil {
				t.Fatal(err)
			}
			target, s := cloneTarget(variation(t, c.target)), parseScenario(t, twoOrders)
			addSchema(pausesSchema)(&target)
			r := prepareRun(t, borrowSession(t), target)
			faultFree, err := r.try(t.Context(), 0, s)
			wantViolated(t, faultFree, err)
			r.Baselines.AddFaultFreeTrial(faultFree)
			s.Faults = []faults.Fault{f}
			v, err := r.try(t.Context(), 0, s)
			wantViolated(t, v, err, strings.Fields(c.violated)...)
			if !slices.ContainsFunc(v.History, func(e history.Event) bool {
				return e.Wire != nil && e.Wire.Label == f.At.Label && e.Wire.RefusedWith == string(f.With) && strings.HasPrefix(e.Wire.Error, string(f.With))
			}) {
				t.Error("the history has no reply that is marked as injected")
			}
		})
	}
}
