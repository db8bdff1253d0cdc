package history

import (
	"testing"
	"time"
)

func TestARestartIsNoPauseBetweenPolls(t *testing.T) {
	poll := &Wire{Link: "relay.0/postgres", What: WireReply, Label: "select outbox idle"}
	for started, want := range map[string]bool{"relay.0": true, "app.0": false} {
		h := []Event{{At: time.Second, Wire: poll}, {At: 2 * time.Second, Process: &Process{Instance: started, What: "started"}}, {At: 5 * time.Second, Wire: poll}}
		if got := hasStoppedPolling(h, nil, "relay", Promise{Polls: 3, Time: time.Second}, 20*time.Second); got != want {
			t.Errorf("with a start of %s between its polls the relay fell silent: %t", started, got)
		}
	}
}
