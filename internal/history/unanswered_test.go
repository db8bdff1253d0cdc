package history

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

func TestACommitWithoutAnAnswerIsNotGivenToAnotherRole(t *testing.T) {
	var events []Event
	add := func(w Wire, what string) {
		w.What = what
		events = append(events, Event{Seq: len(events) + 1, At: time.Duration(10 * (len(events) + 1)), Wire: &w})
	}
	for _, w := range []Wire{{Link: "consumer.0/postgres", Conn: 1, Exchange: 1, Label: "insert effects"}, {Link: "relay.0/postgres", Conn: 2, Exchange: 1, Label: "update outbox"}} {
		add(w, WireRequest)
		add(w, WireReply)
		w.Exchange, w.Label = 2, "commit"
		add(w, WireRequest)
	}
	add(Wire{Link: "relay.0/postgres", Conn: 2, Exchange: 2, Label: "commit", Ended: EndedCommit}, WireReply)
	for want, change := range map[faults.Role]Changed{faults.Consumer: {Kind: ChangeInsert, Table: "effects"}, faults.Relay: {Kind: ChangeUpdate, Table: "outbox"}} {
		if got := NewView(events).MatchCommitsToExchanges([]Commit{{At: 65, Others: []Changed{change}}})[0].CommittedBy.Role(); got != want {
			t.Errorf("the change of %s was committed by the %s, want the %s", change.Table, got, want)
		}
	}
}
