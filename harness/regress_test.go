package harness

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/targets"
	"github.com/outboxtest/outboxtest/targets/reference/polling"
)

func TestMain(m *testing.M) { Main(m, append(builtin.TargetsWithoutManifests(), polling.Target())...) }

func TestScenarioFilesAreThoseOfTheFolder(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"b.yaml", "a.yml", "notes.txt", "c.jsonl"} {
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Mkdir(filepath.Join(dir, "d.yaml"), 0o755); err != nil {
		t.Fatal(err)
	}
	files, err := scenarioFiles(dir)
	if want := []string{filepath.Join(dir, "a.yml"), filepath.Join(dir, "b.yaml")}; err != nil || !slices.Equal(files, want) {
		t.Errorf("%v, %v", files, err)
	}
	if files, err := scenarioFiles(filepath.Join(dir, "none")); len(files) != 0 || err != nil {
		t.Errorf("%v, %v", files, err)
	}
	if _, err := scenarioFiles(filepath.Join(dir, "notes.txt")); err == nil {
		t.Error("got no error for a file in place of a folder")
	}
}

func TestAFileIsForItsTarget(t *testing.T) {
	dir := t.TempDir()
	manifest := filepath.Join(dir, "outbox.yaml")
	target := func(name, ref string) (t targets.Target) {
		t.Name, t.Ref = name, ref
		return t
	}
	for _, c := range []struct {
		names  string
		target targets.Target
		fits   bool
	}{
		{"", target("mine", ""), true},
		{"mine", target("mine", ""), true},
		{"mine", target("outbox-17", "mine"), true},
		{"yours", target("mine", manifest), false},
		{dir + "/sub/../outbox.yaml", target("mine", manifest), true},
		{dir + "/sub/outbox.yaml", target("mine", manifest), false},
	} {
		if got := isForTarget(scenario.Scenario{Target: c.names}, c.target); got != c.fits {
			t.Errorf("a file for %q fits %s (%s): %t", c.names, c.target.Name, c.target.Ref, got)
		}
	}
}

// A file that fails again is reported with its evidence. A file whose points no longer exist does not pass. A file
// for another target is refused, with the fix.
func TestFilesAreReplayed(t *testing.T) {
	if testing.Short() {
		t.Skip("needs a server")
	}
	s, err := Open(t.Context(), Options{Jobs: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Error(err)
		}
	}()
	const oneOrder = "workload:\n  - place: {order: o1, customer: c1}\n"
	killAt := func(point string) string { return oneOrder + "faults:\n  - {at: '" + point + "', do: kill}\n" }
	reference := polling.Target()
	mutant, _ := builtin.Find("save-then-send")
	file := func(text string) string {
		t.Helper()
		path := filepath.Join(t.TempDir(), "found.yaml")
		if err := os.WriteFile(path, []byte("version: 1\n"+text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	lost := file(killAt(`app.0/postgres "commit" #1 unanswered`))
	o := Options{Out: t.TempDir()}

	wrong, err := s.replayFile(t, reference, lost, o)
	if err != nil || len(wrong) > 0 {
		t.Errorf("the reference: %v, %v", wrong, err)
	}
	wrong, err = s.replayFile(t, mutant.Target, lost, o)
	reported := strings.Join(wrong, "\n")
	if err != nil || !strings.Contains(reported, "found.yaml fails: 1 of 1") || !strings.Contains(reported, "o1 was committed and its event never reached") ||
		!strings.Contains(reported, `app.0/postgres "commit" #1`) {
		t.Errorf("the mutant: %v\n%s", err, reported)
	}
	gone := file(killAt(`app.0/postgres "insert gone" #1 before`))
	wrong, err = s.replayFile(t, reference, gone, o)
	if err != nil || len(wrong) == 0 || !strings.Contains(wrong[0], "shows nothing: if the outbox has changed") {
		t.Errorf("a point that no longer exists: %v, %v", wrong, err)
	}
	_, err = s.replayFile(t, reference, file("target: another\n"+oneOrder), o)
	if err == nil || !strings.Contains(err.Error(), "is for the target another, and this test is of polling: leave its line target out") {
		t.Errorf("a file for another target: %v", err)
	}
}
