// Package action holds the tests of action.yml, the action of GitHub's that runs outboxtest. They
// execute its steps here, as GitHub's runner would.
package action

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
)

const (
	again = "Replay what the last run found"
	sweep = "Run"
)

// few has a sweep take seconds.
const few = `--orders 1 --depth 1 --faults kill --points relay.0/broker`

// What is found fails the job, is kept, and is replayed by the next job before anything else. A
// target that is fixed is swept again.
func TestABrokenTargetAndItsFix(t *testing.T) {
	t.Parallel()
	s := newService(t)
	broken := map[string]string{"manifest": "save-then-send", "flags": "--orders 1\n--stop-at-first"}
	first := s.play(t, broken, nil)
	if !first.failed || !slices.Contains(first.ran, sweep) || !strings.Contains(first.log.String(), "\n::error title=outboxtest%3A no-lost-event::") {
		t.Fatalf("the violation does not fail the job; its steps were %q", first.ran)
	}
	if summary := text(first.summary()); !strings.HasPrefix(summary, "### outboxtest: fail (lost)\n") {
		t.Errorf("the summary is %q", summary)
	}
	report := filepath.Join(s.artifacts, "outboxtest-save-then-send")
	for _, name := range []string{"result.json", "coverage.txt", "junit.xml", "report.html", "failures/save-then-send-no-lost-event-1.yaml"} {
		if text(filepath.Join(report, name)) == "" {
			t.Errorf("the artifact has no %s", name)
		}
	}
	second := s.play(t, broken, nil)
	if !second.failed || slices.Contains(second.ran, sweep) || !strings.Contains(second.log.String(), "failed 1 of 1") {
		t.Errorf("what was found is not replayed first; the steps were %q", second.ran)
	}
	const known = ".outboxtest/found/save-then-send-no-lost-event-1.yaml"
	if !strings.Contains(second.log.String(), "%0Areplay it: outboxtest replay "+known+" --target save-then-send\n") {
		t.Errorf("no annotation says how to replay %s", known)
	}
	if text(filepath.Join(report, strings.TrimPrefix(known, ".outboxtest/"))) == "" {
		t.Errorf("the artifact has no %s", known)
	}
	// The same failures, of a target that no longer has the bug.
	for _, found := range glob(t, s.caches, "outboxtest-found,save-then-send,*") {
		if err := os.Rename(found, strings.Replace(found, "save-then-send", "polling", 1)); err != nil {
			t.Fatal(err)
		}
	}
	third := s.play(t, map[string]string{"manifest": "polling", "flags": few}, nil)
	if third.failed || !slices.Contains(third.ran, sweep) || !strings.Contains(third.log.String(), "passed 1 of 1") {
		t.Errorf("a fixed target fails, or was not swept: %q", third.ran)
	}
	if last := glob(t, s.caches, "outboxtest-found,polling,3-1/*.yaml"); len(last) > 0 {
		t.Errorf("what is fixed is still kept: %q", last)
	}
}

func glob(t *testing.T, parts ...string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(parts...))
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// A value that is put into the text of a script could be a command there.
func TestInputsReachTheShellByTheEnvironment(t *testing.T) {
	scripts := 0
	for _, x := range readAction(t).Runs.Steps {
		if strings.Contains(x.Run, "${{") {
			t.Errorf("%s %s pastes an expression into its script", x.ID, x.Name)
		}
		if x.Run != "" {
			scripts++
		}
	}
	if scripts < 5 {
		t.Errorf("only %d scripts were looked at", scripts)
	}
}

func TestHostileInputs(t *testing.T) {
	t.Parallel()
	s := newService(t)
	j := s.play(t, map[string]string{"manifest": `$(touch taken)";touch taken;'.yaml`, "shard": "`touch taken`", "flags": "--points=$(touch${IFS}taken)*"}, nil)
	if !j.failed || !strings.Contains(j.log.String(), "outboxtest: ") {
		t.Errorf("no error tells of them")
	}
	if len(glob(t, j.workspace, "taken")) > 0 {
		t.Error("an input was executed")
	}
}

// The page's examples give the action inputs that it has, and name all of them in its table.
func TestThePageKnowsTheInputs(t *testing.T) {
	page := text("../../docs/guides/ci.md")
	known := readAction(t).Inputs
	for name := range known {
		if !strings.Contains(page, "\n| `"+name+"` | ") {
			t.Errorf("docs/guides/ci.md does not tell of the input %s", name)
		}
	}
	uses := 0
	for _, part := range strings.Split(page, "```yaml\n")[1:] {
		example, _, _ := strings.Cut(part, "```")
		var content any
		if err := yaml.Unmarshal([]byte(example), &content); err != nil {
			t.Fatalf("%v in\n%s", err, example)
		}
		for _, with := range inputsIn(content) {
			uses++
			for name := range with {
				if _, ok := known[name]; !ok {
					t.Errorf("the action has no input %s:\n%s", name, example)
				}
			}
		}
	}
	if uses != 3 {
		t.Errorf("%d examples use the action", uses)
	}
}

// inputsIn are the inputs of each step below that uses the action.
func inputsIn(content any) (list []map[string]any) {
	switch x := content.(type) {
	case []any:
		for _, one := range x {
			list = append(list, inputsIn(one)...)
		}
	case map[string]any:
		if uses, _ := x["uses"].(string); strings.HasPrefix(uses, "outboxtest/outboxtest@") {
			with, _ := x["with"].(map[string]any)
			list = append(list, with)
		}
		for _, one := range x {
			list = append(list, inputsIn(one)...)
		}
	}
	return list
}
