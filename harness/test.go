package harness

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Test replays the scenario files in the package's folder [Regressions], and then sweeps a target.
// Every bug fails the test, with its evidence and the file that replays it. An unknown verdict
// also fails the test, because something that was planned was not exercised. Warnings and notes are logged.
//
// Set Options.Quick for the tests of a pull request. The log then says what was left to the whole sweep.
// Set Options.Incidents for the stories from production in place of the sweep.
//
// Keep the scenario files of earlier failures in that folder. Each is replayed Options.Replays times,
// at least once. If t is a *testing.T, each file gets a subtest.
//
// The package needs a TestMain, because the harness starts the test binary again for its own roles
// and for the target's Go functions:
//
//	func TestMain(m *testing.M) { harness.Main(m, target()) }
func Test(t testing.TB, target targets.Target, o Options) {
	t.Helper()
	if os.Getenv(mainCalledEnvVar) == "" {
		t.Fatal("harness.Test starts this test binary again for the processes under test; add to the package:\n\n" +
			"\tfunc TestMain(m *testing.M) { harness.Main(m, target) }\n")
	}
	files, err := scenarioFiles(Regressions)
	if err != nil {
		t.Fatalf("outboxtest: %v", err)
	}
	s, err := Open(t.Context(), o)
	if err != nil {
		t.Fatalf("outboxtest: %v", err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Errorf("outboxtest: %v", err)
		}
	}()
	for _, file := range files {
		replay := func(t testing.TB) {
			t.Helper()
			failure, err := s.replayFile(t, target, file, o)
			if err != nil {
				t.Errorf("outboxtest: %v", err)
			} else if len(failure) > 0 {
				t.Error(strings.Join(failure, "\n"))
			}
		}
		if parent, ok := t.(*testing.T); ok {
			name := filepath.Base(file)
			parent.Run(strings.TrimSuffix(name, filepath.Ext(name)), func(t *testing.T) { replay(t) })
		} else {
			replay(t)
		}
	}
	result, err := s.Run(t.Context(), target, o)
	if err != nil {
		t.Errorf("outboxtest: %v", err)
	}
	if err != nil && len(result.Properties) == 0 {
		return
	}
	reportToTest(t, result)
}

// reportToTest logs a result, and fails the test unless the verdict is pass.
func reportToTest(t testing.TB, result Result) {
	t.Helper()
	t.Log(report.Headline(result))
	if lines := report.PathLines(result); lines != nil {
		t.Log(strings.Join(lines, "\n"))
	}
	if lines := report.IncidentLines(result, false); lines != nil {
		t.Log("incidents:\n" + strings.Join(lines, "\n"))
	}
	for _, line := range append(report.LeftOutLines(result), report.LongOutageLine(result), report.QuickLine(result)) {
		if line != "" {
			t.Log(line)
		}
	}
	for _, p := range result.Properties {
		if p.Claimed && p.Untested {
			t.Logf("%s: %s", p.Name, report.VerdictText(result, p))
		}
	}
	// A Go test writes no HTML report, so each bug comes with its evidence.
	for _, b := range report.Bugs(result) {
		if details := strings.Join(report.ViolationDetails(b.Violation), "\n"); b.Property.Claimed {
			t.Errorf("%s: %s\n%s", b.Property.Name, report.ViolationTitle(b.Violation), details)
		} else if b.Property.Warning {
			t.Logf("warning: %s: %s\n%s", b.Property.Name, report.ViolationTitle(b.Violation), details)
		}
	}
	if len(result.Notes) > 0 {
		t.Log(strings.Join(report.NoteLines(result.Notes), "\n"))
	}
	if result.Verdict == properties.UnknownResult {
		t.Errorf("unknown: %s", strings.Join(report.UnknownReasons(result), "\n"))
	}
}
