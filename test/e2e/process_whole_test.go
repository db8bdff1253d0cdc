//go:build whole

package e2e

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/targets"
)

// If a target is not ready in time without a fault, the error says what the harness observed.
func TestATargetThatIsNotReady(t *testing.T) {
	s := borrowSession(t)
	target := reference(t)
	target.App.Ready, target.App.ReadyWithin = targets.Ready{Get: "/up"}, 0.5
	r := prepareRun(t, s, target)
	_, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
	wantTargetError(t, err, "app.0 was not ready within 500ms", "GET /up", "connection refused", "app.ready-within")
}

func TestAnAppThatDoesNotMakeTheSchema(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "app-makes-its-schema").WithDefaults()
	target.SchemaSQL, target.Schema = nil, targets.Schema{ByApp: true}
	target.App.Ready, target.App.ReadyWithin = targets.Ready{Log: "no such line"}, 1
	_, err := newRun(t, s, target)
	wantTargetError(t, err, "app.0, to make the schema, was not ready within 1s", `"no such line"`, "app.ready-within", "the tables are there")

	target.App.Ready, target.App.ReadyWithin = targets.Ready{Port: true}, 0
	target.App.Env = map[string]string{targets.EnvPostgresURL: "{{.Postgres.URL}}&no_such_setting=1"}
	_, err = newRun(t, s, target)
	wantTargetError(t, err, "app.0, to make the schema, exited with status 1 before it was ready", "the harness waited for its port", "no_such_setting")
}

// A target's build runs first, and only once for all runs and replays of a session.
func TestBuildIsDoneOnce(t *testing.T) {
	s := borrowSession(t)
	target := reference(t)
	target.Dir = t.TempDir()
	target.Build = []targets.Command{{Run: []string{"sh", "-c", "echo built >> made"}}}
	var phases []string
	o := harness.Options{Out: t.TempDir(), Orders: 1, SkipSweep: true, Progress: func(p harness.Progress) { phases = append(phases, p.Phase) }}
	if _, err := s.Run(t.Context(), target, o); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Replay(t.Context(), target, parseScenario(t, oneOrder), 1, o); err != nil {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(filepath.Join(target.Dir, "made")); err != nil || string(text) != "built\n" {
		t.Errorf("made %q: %v", text, err)
	}
	if len(phases) == 0 || phases[0] != sweep.PhaseBuild {
		t.Errorf("the phases were %q", phases)
	}
	target.Build = []targets.Command{{Run: []string{"sh", "-c", "echo no such symbol; exit 2"}}}
	for range 2 { // a build that failed is tried again
		_, err := s.Replay(t.Context(), target, parseScenario(t, oneOrder), 1, o)
		wantTargetError(t, err, "build[0]", "exited with status 2", "no such symbol")
	}
}
