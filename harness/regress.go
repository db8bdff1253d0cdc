package harness

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Regressions is the folder whose scenario files [Test] replays. It is relative to the package under test.
const Regressions = "testdata/outboxtest"

// scenarioFiles lists the scenario files in a folder, sorted by name. A missing folder has none.
func scenarioFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("look for scenario files: %w", err)
	}
	var files []string
	for _, e := range entries {
		if ext := filepath.Ext(e.Name()); !e.IsDir() && (ext == ".yaml" || ext == ".yml") {
			files = append(files, filepath.Join(dir, e.Name()))
		}
	}
	return files, nil
}

// replayFile replays a scenario file. If the scenario fails, the returned lines describe the violations and their
// evidence. If the verdict is unknown, the lines say why the file no longer tests anything. An error means that
// the file could not be replayed.
func (s *Session) replayFile(t testing.TB, target targets.Target, path string, o Options) (failure []string, err error) {
	sc, err := scenario.Load(path)
	if err != nil {
		return nil, err
	}
	if !isForTarget(sc, target) {
		return nil, sweep.InputErrorf("%s is for the target %s, and this test is of %s: leave its line target out, or move the file to the package that tests %[2]s",
			path, sc.Target, sweep.TargetName(target))
	}
	replayed, err := s.Replay(t.Context(), target, sc, max(1, o.Replays), o)
	if err != nil {
		return nil, fmt.Errorf("replay %s: %w", path, err)
	}
	for _, hit := range replayed.BackgroundHits {
		t.Logf("WARNING: %s: %s. Name the transaction or the order in its point: see docs/reference/scenario.md", path, hit)
	}
	for _, miss := range replayed.MissedDrops {
		t.Logf("WARNING: %s: %s", path, miss)
	}
	if replayed.Judgement.Verdict == properties.Pass {
		return nil, nil
	}
	failure = append(failure, fmt.Sprintf("%s fails: %d of %d", path, replayed.Failed, replayed.Runs))
	if replayed.Judgement.Verdict == properties.UnknownResult {
		failure[0] = path + " shows nothing: if the outbox has changed and the points of the file no longer exist, give it other points or delete it"
	}
	return append(failure, report.JudgementLines(replayed.Judgement, replayed.History, false)...), nil
}

// isForTarget reports whether a scenario names the target, or names no target at all.
func isForTarget(sc scenario.Scenario, target targets.Target) bool {
	if slices.Contains([]string{"", target.Ref, target.Name}, sc.Target) {
		return true
	}
	if !strings.ContainsAny(target.Ref, `./\`) {
		return false
	}
	targetPath, targetErr := filepath.Abs(target.Ref)
	namedPath, namedErr := filepath.Abs(sc.Target)
	return targetErr == nil && namedErr == nil && targetPath == namedPath
}
