//go:build whole

package action

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestKnownFailuresLeaveTheJobGreen(t *testing.T) {
	t.Parallel()
	for cause, red := range map[string]bool{"marked-before-publish": false, "no-timeout": true} {
		j := newService(t).play(t, map[string]string{"manifest": "mark-before-publish", "known": "known.yaml", "flags": few + " --replays 1"}, func(workspace string) {
			list := `{version: 1, known: [{property: no-lost-event, reason: later, cause: ` + cause + `, faults: ['kill at relay/broker "publish" before']}]}`
			if err := os.WriteFile(filepath.Join(workspace, "known.yaml"), []byte(list), 0o600); err != nil {
				t.Fatal(err)
			}
		})
		if j.failed != red || !strings.Contains(j.log.String(), "never reached the broker's log") {
			t.Errorf("with %s known the job fails: %t", cause, j.failed)
		}
	}
}

// Each shard is a job, and another one joins them.
func TestShardsOfAHealthyTarget(t *testing.T) {
	t.Parallel()
	s := newService(t)
	s.startRun(t)
	for _, shard := range []string{"1/2", "2/2"} {
		if j := s.playJob(t, `{"shard": "`+shard+`"}`, map[string]string{"manifest": "polling", "shard": shard, "flags": few}, nil); j.failed {
			t.Errorf("shard %s fails", shard)
		}
		if j := s.join(t, "outboxtest-*"); j.failed != (shard == "1/2") || j.failed != strings.Contains(j.log.String(), "\n::error title=outboxtest%3A no verdict::") {
			t.Errorf("joined after shard %s: failed %t", shard, j.failed)
		}
		s.attempt++
	}
}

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

// newService returns a service whose jobs build the real outboxtest.
func newService(t *testing.T) *service {
	return &service{caches: t.TempDir(), artifacts: t.TempDir()}
}
