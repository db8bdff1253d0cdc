package history

import (
	"maps"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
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

func TestOnlyAReadThatIsIdleBetweenCallsIsAPollOfTheApp(t *testing.T) {
	read := func(link, label string, sql uint32) Event {
		return Event{Wire: &Wire{Link: link + "/postgres", Label: label, SQL: sql}}
	}
	h := []Event{
		read("app.0", "select jobs idle", 1), read("app.0", "select settings", 2), read("relay.0", "select outbox idle", 3),
		{Call: &Call{}}, read("app.0", "select orders idle", 4), {Answer: &Answer{}}, read("app.0", "select mails idle", 5),
	}
	if got := StatementsIdleBetweenCalls(h, faults.App); !maps.Equal(got, map[uint32]bool{1: true, 5: true}) {
		t.Errorf("the polls are %v", got)
	}
}
