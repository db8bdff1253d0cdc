//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// What the setup leaves behind differs by broker: queues, members of a consumer group, or open receives.
func TestTheSetupOnEachBroker(t *testing.T) {
	for _, kind := range []string{"rabbitmq", "kafka", "sqs"} {
		t.Run(kind, func(t *testing.T) {
			s, target := sessionOnBroker(t, kind), reference(t)
			target.Setup = []targets.SetupStep{{SQL: `INSERT INTO outbox (event_id, payload) VALUES ('added', '{"order": "nobody", "customer": "c0"}')`}}
			v, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, killBeforeFirstPublish()))
			wantNoTraceOfTheSetup(t, v, err)
		})
	}
}

func TestTheSetupBeforeABulkStep(t *testing.T) {
	wantPass(t, borrowSession(t), withSetup(t, "app-by-http"), "workload:\n  - bulk: {orders: 50}\n")
}
