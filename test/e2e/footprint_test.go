package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestEffectsAreReadFromTheCommitLog(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"polling": nil, "dedupe-on-broker-id": {properties.AppliedOnce}} {
		t.Run(name, func(t *testing.T) {
			target := findBuiltin(t, name).Target
			target.Consumer = &targets.Consumer{Effects: []string{"insert effects x2"}}
			sc := parseScenario(t, `replicas: 1
workload: [{place: {order: o1}}]
faults: [{at: 'relay.0/broker "publish" #1 unanswered', do: kill}]`)
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, sc)
			wantViolated(t, v, err, want...)
		})
	}
}

func TestAnOperationIsReadFromTheCommitLog(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]properties.Verdict{"shop": properties.Pass, "pay-then-send": properties.Fail} {
		t.Run(name, func(t *testing.T) {
			target := findBuiltin(t, name).Target
			target.Operations = map[string]manifest.Operation{"pay": {Changes: "orders", Events: []string{"OrderPaid"}}}
			wantReplay(t, borrowSession(t), target, parseScenario(t, `workload: [{place: {order: o1}}, {do: {operation: pay, order: o1}}]
faults: [{at: 'app.0/postgres "commit" of "update orders" #1 unanswered', do: kill}]`), want)
		})
	}
}
