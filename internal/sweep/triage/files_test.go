package triage

import (
	"path/filepath"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
)

func TestAPathIsShownInItsShorterForm(t *testing.T) {
	t.Chdir(t.TempDir())
	for path, want := range map[string]string{
		filepath.Join(string(filepath.Separator), "x.yaml"): filepath.Join(string(filepath.Separator), "x.yaml"),
		filepath.Join("out", "x.yaml"):                      filepath.Join("out", "x.yaml"),
		filepath.Join("..", "out", "x.yaml"):                filepath.Join("..", "out", "x.yaml"),
	} {
		if got := report.DisplayPath(path); got != want {
			t.Errorf("%s is told as %s", path, got)
		}
	}
}
