package action

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// newServiceWithStandIn returns a service whose outboxtest needs no server. Its run saves one violation of a claimed
// property and one warning. Its replay finds only a warning. Its merge prints each folder that it is given, and fails if
// the folder has no result.
func newServiceWithStandIn(t *testing.T) *service {
	t.Helper()
	result, err := json.MarshalIndent(report.Result{Properties: []report.Property{
		{Name: properties.NoLostEvent, Claimed: true, Violations: []report.Violation{{Scenario: ".outboxtest/failures/a loss.yaml"}, {Unkept: "the disk is full"}}},
		{Name: properties.SurvivesSilentConnections, Warning: true, Violations: []report.Violation{{Scenario: ".outboxtest/failures/warning.yaml"}}},
	}}, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	s := &service{caches: t.TempDir(), artifacts: t.TempDir(), program: `#!/bin/sh -e
case $1 in
run)
  mkdir -p .outboxtest/failures
  touch '.outboxtest/failures/a loss.yaml' .outboxtest/failures/warning.yaml ;;
replay)
  case " $* " in *" --allow-warnings "*) ;; *) exit 1 ;; esac ;;
merge)
  while [ "$1" != -- ]; do shift; done
  shift
  for folder; do echo "merging $folder"; [ -e "$folder/result.json" ]; done ;;
esac
echo '` + string(result) + `' >.outboxtest/result.json
`}
	s.startRun(t)
	return s
}

func TestShardsAreJoinedInEveryAttempt(t *testing.T) {
	for _, shards := range [][]string{{"1/1"}, {"1/2", "2/2"}} {
		s := newServiceWithStandIn(t)
		for _, pattern := range []string{"outboxtest-*", "outboxtest-*", "*"} {
			for _, shard := range shards {
				if s.playJob(t, `{"shard": "`+shard+`"}`, map[string]string{"shard": shard}, nil).failed {
					t.Errorf("shard %s fails in attempt %d", shard, s.attempt)
				}
			}
			if j := s.join(t, pattern); j.failed || strings.Count(j.log.String(), "merging ") != len(shards) {
				t.Errorf("attempt %d does not join exactly the shards %q", s.attempt, shards)
			}
			if found := glob(t, s.artifacts, "outboxtest-*"); len(found) != len(shards) {
				t.Errorf("the pattern for the shards matches %q", found)
			}
			s.attempt++
		}
	}
}

func TestJobsWithTheSameManifestKeepTheirArtifacts(t *testing.T) {
	s := newServiceWithStandIn(t)
	for _, c := range []struct {
		matrix, name string
		collides     bool
	}{
		{noMatrix, "", false},
		{`{"postgres": 15}`, "", false},
		{`{"postgres": 18}`, "", false},
		{noMatrix, "nightly", false},
		{noMatrix, "", true}, // nothing tells this job from the first, and it must not replace that job's evidence
	} {
		if j := s.playJob(t, c.matrix, map[string]string{"name": c.name}, nil); j.failed != c.collides {
			t.Errorf("%+v: failed %t", c, j.failed)
		}
	}
	found := glob(t, s.artifacts, "outboxtest-*")
	if len(found) != 4 || !slices.Contains(found, filepath.Join(s.artifacts, "outboxtest-outbox-yaml")) || len(glob(t, s.caches, "outboxtest-found,*")) != 4 {
		t.Errorf("the artifacts are %q, and the caches are %q", found, glob(t, s.caches, "*"))
	}
}

func TestAWarningDoesNotFailTheNextRun(t *testing.T) {
	s := newServiceWithStandIn(t)
	j := s.playJob(t, noMatrix, nil, nil)
	want := 1
	if _, err := exec.LookPath("jq"); err != nil {
		want++ // the warning is kept too
	}
	if kept := glob(t, s.caches, "outboxtest-found,*/*"); j.failed || len(kept) != want || filepath.Base(kept[0]) != "a loss.yaml" {
		t.Errorf("failed %t, and kept %q", j.failed, kept)
	}
	if next := s.play(t, nil, nil); next.failed || !slices.Contains(next.ran, sweep) {
		t.Errorf("a failure that has become a warning ends the job after the steps %q", next.ran)
	}
}

func TestAJobWithoutJqKeepsEveryScenario(t *testing.T) {
	standIn(t, "jq", "exit 127")
	s := newServiceWithStandIn(t)
	j := s.playJob(t, noMatrix, nil, nil)
	if kept := glob(t, s.caches, "outboxtest-found,*/*"); j.failed || len(kept) != 2 {
		t.Errorf("failed %t, and kept %q", j.failed, kept)
	}
	if next := s.play(t, nil, nil); next.failed || !slices.Contains(next.ran, sweep) {
		t.Errorf("the warning that was kept ends the job after the steps %q", next.ran)
	}
}
