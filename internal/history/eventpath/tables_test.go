package eventpath

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestATableBelongsToTheHopsThatUseIt(t *testing.T) {
	events := []history.Event{{Trial: &history.Trial{Roles: []string{"app", "relay", "consumer"}}}}
	for link, statements := range map[string]string{"app.0": "select orders", "relay.0": "select jobs", "consumer.0": "select jobs; insert inbox"} {
		events = append(events, history.Event{Wire: &history.Wire{What: history.WireRequest, Link: link + "/postgres", Label: statements}})
	}
	for _, c := range []struct {
		owners []string
		hop    history.HopKind
		table  string
		want   bool
	}{
		{nil, history.RelayHop, "inbox", true},
		{nil, history.ConsumerHop, "inbox", false},
		{nil, history.RelayHop, "orders", false},
		{nil, history.ConsumerHop, "jobs", false},
		{[]string{"consumer"}, history.ConsumerHop, "jobs", true},
	} {
		if got := TablesOfHops(history.NewView(events), nil, c.owners).BelongsToOthers(c.hop, c.table); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
