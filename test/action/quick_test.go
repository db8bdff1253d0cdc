package action

import (
	"slices"
	"strings"
	"testing"
)

func TestTheInputsQuickAndBudget(t *testing.T) {
	for _, c := range []struct {
		inputs map[string]string
		flags  string
	}{
		{nil, "--budget 10m"},
		{map[string]string{"quick": "false", "budget": ""}, ""},
		{map[string]string{"quick": "true"}, "--quick"},
		{map[string]string{"quick": "true", "budget": "10m", "shard": "1/2"}, "--quick --budget 10m --shard 1/2"},
	} {
		s := newServiceWithStandIn(t)
		s.program = "#!/bin/sh\necho \"$*\"\n"
		j := s.playJob(t, noMatrix, c.inputs, nil)
		if want := strings.TrimSpace("report.html "+c.flags) + " -- outbox.yaml\n"; j.failed || !strings.Contains(j.log.String(), want) {
			t.Errorf("%v: the command does not end in %q", c.inputs, want)
		}
	}
	if j := newServiceWithStandIn(t).playJob(t, noMatrix, map[string]string{"quick": "yes"}, nil); !j.failed || !strings.Contains(j.log.String(), "must be true or false") {
		t.Error("the value yes is not refused")
	}
}

func TestAQuickJobReplaysOnlyWhatQuickJobsFound(t *testing.T) {
	s, quick := newServiceWithStandIn(t), map[string]string{"quick": "true"}
	s.program = strings.Replace(s.program, "replay)\n", "replay)\n  exit 1\n", 1) // what was found still fails
	if s.playJob(t, noMatrix, nil, nil).failed {
		t.Fatal("the first job fails")
	}
	if j := s.playJob(t, noMatrix, quick, nil); j.failed || len(glob(t, s.artifacts, "outboxtest-outbox-yaml-quick")) != 1 {
		t.Errorf("a quick job beside a whole one fails, or has no artifact of its own: %q", j.ran)
	}
	if j := s.play(t, quick, nil); !j.failed || slices.Contains(j.ran, sweep) {
		t.Errorf("the next quick job does not replay the failure first: %q", j.ran)
	}
}
