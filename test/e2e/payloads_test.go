package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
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

func TestTheDoctorNamesTheMissingKeyOfAFormat(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		format    targets.Format
		what, fix string
	}{
		"no format":   {targets.Format{}, `the body is not JSON: it begins "\x1f\x8b`, "add gzip: true"},
		"only gzip":   {targets.Format{Gzip: true}, "the body is not JSON", "add registry: true to event.format, and the schema"},
		"no registry": {targets.Format{Gzip: true, Avro: "order.avsc"}, `cannot be read as Avro: the schema's value ends after 2`, "add registry: true"},
	} {
		if leftToWhole(name, "no registry") {
			continue
		}
		t.Run(name, func(t *testing.T) {
			target := avroTarget(t, "relay-writes-avro")
			target.Event.Format = c.format
			out := runDoctor(t, borrowSession(t), target)
			wrong := out.Wrong()
			if out.Verdict() != properties.UnknownResult || wrong == nil || wrong.Name != diagnosis.Understood ||
				!strings.Contains(wrong.What, c.what) || !strings.Contains(wrong.Mend, c.fix) {
				t.Errorf("want %q and %q in:\n%s", c.what, c.fix, stepsText(out.Steps))
			}
		})
	}
}
