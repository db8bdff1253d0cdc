//go:build whole

package action

import (
	"os"
	"path/filepath"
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
