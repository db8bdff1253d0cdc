//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/doctor"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// When the doctor kills a relay, the event may be lost. The doctor reports it as stranded.
func TestDoctorReportsAStrandedEvent(t *testing.T) {
	out, err := borrowSession(t).Examine(t.Context(), findBuiltin(t, "mark-before-publish").Target, harness.Options{Out: t.TempDir(), Orders: 1}, nil)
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
	if wrong == nil || wrong.Name != diagnosis.Event || !strings.Contains(wrong.What, `"orders", which does not exist`) || !strings.Contains(wrong.Mend, "topics: [orders]") {
		t.Fatal(stepsText(out.Steps))
	}
	wantRunAgrees(t, s, target, *wrong)
}

// A run passes a relay that publishes on a slow timer, so the doctor must wait for that relay too.
func TestDoctorWaitsForASlowRelayUnlessADeadlineIsPromised(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		drain targets.Drain
		wrong string
	}{"no promise": {}, "a promise of one second": {targets.Drain{Polls: 3, Seconds: 1}, diagnosis.Event}} {
		t.Run(name, func(t *testing.T) {
			s := borrowSession(t)
			target := cloneTarget(variation(t, "relay-leases"))
			addSchema(leaseSchema + ` DEFAULT now() + interval '25 seconds'`)(&target)
			target.Drain = c.drain
			dry, err := doctor.DryRun(t.Context(), prepareRun(t, s, target).Run, func(...diagnosis.Step) {})
			if err != nil {
				t.Fatal(err)
			}
			if wrong, _ := diagnosis.FirstWrongStep(dry.Steps); wrong.Name != c.wrong {
				t.Errorf("the failed step is %q, want %q:\n%s", wrong.Name, c.wrong, stepsText(dry.Steps))
			}
		})
	}
}
