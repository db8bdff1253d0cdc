//go:build whole

package harness

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// When the doctor kills a relay, the event may be lost. The doctor reports it as stranded.
func TestDoctorReportsAStrandedEvent(t *testing.T) {
	out, err := borrowSession(t).Examine(t.Context(), findBuiltin(t, "mark-before-publish").Target, Options{Out: t.TempDir(), Orders: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if out.Verdict() != properties.Pass || !out.Pace.Stranded || out.Pace.Return != 0 {
		t.Errorf("the verdict is %s, and the pace %+v", out.Verdict(), *out.Pace)
	}
}

// RabbitMQ refuses a publish to an exchange that does not exist. That is a mistake in the manifest, and not a lost
// event.
func TestDoctorReportsAMissingExchange(t *testing.T) {
	s := sessionOnBroker(t, "rabbitmq")
	target := cloneTarget(reference(t))
	target.Relay.Env = map[string]string{targets.EnvTopic: "orders"}
	out := runDoctor(t, s, target)
	wrong := out.Wrong()
	if wrong == nil || wrong.Name != diagnosis.Event || !strings.Contains(wrong.What, "no such exchange") || !strings.Contains(wrong.Mend, `topics: ["orders"]`) {
		t.Fatal(stepsText(out.Steps))
	}
	wantRunAgrees(t, s, target, *wrong)
}
