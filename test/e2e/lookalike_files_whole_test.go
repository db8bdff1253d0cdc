//go:build whole

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// Each example scenario is explained in its README, and the reference passes it.
func TestTheLookalikeExamplesPass(t *testing.T) {
	t.Parallel()
	const dir = "../../docs/examples/innocent"
	page, err := os.ReadFile(filepath.Join(dir, "README.md"))
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%d examples, %v", len(files), err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".yaml")
		t.Run(name, func(t *testing.T) {
			if !strings.Contains(string(page), "| `"+name+"` | ") {
				t.Errorf("the page does not explain %s", name)
			}
			s := borrowSession(t)
			sc, err := scenario.Load(file)
			if err != nil {
				t.Fatal(err)
			}
			got, err := s.Replay(t.Context(), findBuiltin(t, sc.Target).Target, sc, replayCount(t, 1), harness.Options{Out: t.TempDir()})
			if err != nil {
				t.Fatal(err)
			}
			if got.Passed != got.Runs || got.Judgement.Verdict != properties.Pass {
				t.Errorf("%d of %d passed:\n%s", got.Passed, got.Runs, strings.Join(report.JudgementLines(got.Judgement, got.History, false), "\n"))
			}
		})
	}
}
