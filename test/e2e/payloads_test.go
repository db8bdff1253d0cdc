package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// avroTarget has the built-in consumer, whose process has to find the schema too.
func avroTarget(t *testing.T, name string) targets.Target {
	t.Helper()
	target := cloneTarget(variation(t, name))
	target.Consumer, target.Dir = nil, t.TempDir()
	delete(target.Go, targets.RoleConsumer)
	if err := os.WriteFile(filepath.Join(target.Dir, "order.avsc"), []byte(orderAvroSchema), 0o600); err != nil {
		t.Fatal(err)
	}
	target.Event = targets.EventRules{Order: "body:$.order", ID: "body:$.id", Format: targets.Format{Gzip: true, Registry: true, Avro: "order.avsc"}}
	return target
}

func TestEventsInAvroAreJudged(t *testing.T) {
	t.Parallel()
	for name, want := range map[string][]string{"relay-writes-avro": nil, "relay-marks-and-writes-avro": {properties.NoLostEvent}} {
		if leftToWhole(name, "relay-writes-avro") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			target := avroTarget(t, name)
			target.Claims, target.Drain.Seconds = []string{properties.EventMatchesRow}, 0.5
			if want != nil {
				target.Claims = nil
			}
			s := parseScenario(t, withFaults("replicas: 1\n"+oneOrder, `{at: 'relay.0/broker "publish" #1 before', do: kill}`))
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, s)
			wantViolated(t, v, err, want...)
		})
	}
}
