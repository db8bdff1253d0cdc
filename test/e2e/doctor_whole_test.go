//go:build whole

package e2e

import (
	"strings"
	"testing"
	"time"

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

// The doctor finds no mistake in a correct target, and measures its timing.
func TestDoctorPassesACorrectTarget(t *testing.T) { //nolint:gocognit // the test is older than the limit
	t.Parallel()
	for name, target := range map[string]targets.Target{
		"polling":        reference(t),
		"an app by HTTP": variation(t, "app-by-http"),
		"a relay by app": variation(t, "app-relays-old-rows"), // it polls for nothing while a row ages, so a recording shows its timer
		"commits later":  variation(t, "app-by-http-commits-later"),
		"several in one": variation(t, "relay-publishes-batches"),
		"a relay's file": relayWithAFile(t),
		"a lease of 2 s": leasingTarget(t),
		"two of a relay": findBuiltin(t, "polling").Target,
	} {
		t.Run(name, func(t *testing.T) {
			s := borrowSession(t)
			out, err := s.Examine(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 3}, nil)
			if err != nil {
				t.Fatal(err)
			}
			wantStepsInOrder(t, out.Steps, target)
			if wrong := out.Wrong(); wrong != nil || out.Verdict() != properties.Pass {
				t.Fatalf("the verdict is %s:\n%s", out.Verdict(), stepsText(out.Steps))
			}
			t.Logf("%+v\n%+v\n%q\n%s", *out.Pace, *out.Estimate, out.Advice, stepsText(out.Steps))
			// The roles of these targets pause for 10 ms when a poll has found nothing. A busy machine adds any time to that.
			if poll := out.Pace.Poll; poll < 10*time.Millisecond {
				t.Errorf("the poll interval is %v", poll)
			}
			if out.Pace.Return <= 0 || out.Pace.Return < time.Second && name == "a lease of 2 s" {
				t.Errorf("the event of a dead relay is published after %v", out.Pace.Return)
			}
			if out.Estimate.Cells == 0 || out.Estimate.Least <= 0 || out.Estimate.Most < out.Estimate.Least {
				t.Errorf("the estimate is %+v", *out.Estimate)
			}
			if quick := out.QuickEstimate; quick.Cells == 0 || quick.Cells >= out.Estimate.Cells || quick.Starts >= out.Estimate.Starts || quick.Processor <= 0 {
				t.Errorf("the estimate of a quick run is %+v, and that of the whole sweep is %+v", *quick, *out.Estimate)
			}
			if len(out.JVMs) > 0 {
				t.Errorf("the doctor has found a JVM: %+v", out.JVMs)
			}
		})
	}
}

func TestDoctorFindsManifestMistakes(t *testing.T) { //nolint:gocognit // the test is older than the limit
	t.Parallel()
	for _, c := range manifestMistakes {
		t.Run(c.name, func(t *testing.T) {
			s := borrowSession(t)
			target := reference(t)
			if c.variation != "" {
				target = variation(t, c.variation)
			}
			target = cloneTarget(target)
			if c.vary != nil {
				c.vary(&target, s)
			}
			out := runDoctor(t, s, target)
			wrong := out.Wrong()
			if wrong == nil {
				t.Fatalf("no step failed:\n%s", stepsText(out.Steps))
			}
			if wrong.Name != c.step {
				t.Errorf("the step %s failed, want %s", wrong.Name, c.step)
			}
			said := strings.Join(append([]string{wrong.What, wrong.Mend}, wrong.Evidence...), "\n")
			for _, word := range c.says {
				if !strings.Contains(said, word) {
					t.Errorf("the message lacks %q", word)
				}
			}
			if wrong.Mend == "" && c.step != diagnosis.Manifest {
				t.Error("the step suggests no fix")
			}
			if _, password := serversOf(s).Stacks[0].Database.Credentials(); strings.Contains(said, password) {
				t.Error("the message contains the password")
			}
			if out.Verdict() != properties.UnknownResult {
				t.Errorf("the verdict is %s, want unknown", out.Verdict())
			}
			wantStepsInOrder(t, out.Steps, target)
			wantRunAgrees(t, s, target, *wrong)
			if t.Failed() {
				t.Log(stepsText(out.Steps))
			}
		})
	}
}
