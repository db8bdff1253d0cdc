package action

import (
	"strings"
	"testing"
)

func TestTheInputIncidentsChoosesTheCommandAndTheArtifact(t *testing.T) {
	s := newServiceWithStandIn(t)
	s.program = "#!/bin/sh\necho \"command: $*\"\n"
	j := s.playJob(t, noMatrix, map[string]string{"incidents": "true", "flags": "--only failover"}, nil)
	if log := j.log.String(); j.failed || !strings.Contains(log, "command: incidents --partial-ok") || !strings.Contains(log, "--only failover --budget 10m -- outbox.yaml\n") {
		t.Errorf("the job does not run the incidents:\n%s", log)
	}
	if len(glob(t, s.artifacts, "outboxtest-outbox-yaml-incidents")) != 1 {
		t.Error("the job has no artifact of its own")
	}
	if j := newServiceWithStandIn(t).playJob(t, noMatrix, map[string]string{"incidents": "yes"}, nil); !j.failed || !strings.Contains(j.log.String(), "must be true or false") {
		t.Error("the value yes is not refused")
	}
}
