package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
)

// "make replays" selects files by the mutant's name, and would skip a file with another name.
func TestViolationFilesAreNamedAfterTheirMutants(t *testing.T) {
	t.Parallel()
	files, err := filepath.Glob("../../targets/violations/*")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, file := range files {
		sc, err := scenario.Load(file)
		if err != nil {
			t.Error(err)
			continue
		}
		if findBuiltin(t, sc.Target).ExpectedViolation == "" || !strings.HasPrefix(filepath.Base(file), sc.Target+"-") {
			t.Errorf("%s is for %s", file, sc.Target)
		}
	}
}
