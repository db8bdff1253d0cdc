//go:build whole

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// The mutants are those that a timed cell or a cell on empty tables catches. One job runs them all in its standing system.
func TestAStandingSystemKeepsTheVerdictOfAQuickRun(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]properties.Verdict{
		"polling": properties.Pass, "cdc": properties.Pass, "relay-doubles-its-pauses": properties.Pass, "relay-asks-again-to-lead": properties.Pass,
		"mark-before-publish": properties.Fail, "relay-counts-its-tries": properties.Fail, "flush-cut-short": properties.Fail,
		"relay-asks-once-to-lead": properties.Fail, "consumer-has-five-deliveries": properties.Fail,
	} {
		t.Run(name, func(t *testing.T) {
			b, isBuiltin := builtin.Find(name)
			if !isBuiltin {
				b.Target = variation(t, name)
			}
			if name == "relay-counts-its-tries" || name == "relay-doubles-its-pauses" {
				addSchema(pausesSchema)(&b.Target)
			}
			r := prepareRun(t, borrowSession(t), b.Target)
			r.Options.Quick, r.Options.StopAtFirst = true, true
			r.Pool = &sweep.Pool{Jobs: r.Pool.Jobs[:1], HasFixedSize: true}
			result, err := r.Execute(t.Context())
			wantVerdictOfResult(t, result, err, want)
			if result.Points.Exercised == 0 {
				t.Errorf("no cell has decided the verdict: %+v", result.Points)
			}
		})
	}
}

func TestASlowSchemaStepRunsOnce(t *testing.T) {
	turns.Take(t)
	target, log := withSetup(t, "app-by-http-computes-at-its-start"), filepath.Join(t.TempDir(), "steps")
	target.Schema.Run = []string{"sh", "-c", `sleep 2; echo schema >>"$0"`, log}
	wantVerdictOfRun(t, target, harness.Options{Jobs: 2, Orders: 1, Points: `relay.0/broker "publish" #1 before`}, properties.Pass)
	if steps, err := os.ReadFile(log); strings.Join(strings.Fields(string(steps)), " ") != "schema" {
		t.Errorf("these steps ran: %q: %v", steps, err)
	}
}
