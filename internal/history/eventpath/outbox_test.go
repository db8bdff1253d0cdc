package eventpath

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestTheOutboxIsGuessedOnlyWithoutAPath(t *testing.T) {
	read := history.Event{Wire: &history.Wire{What: history.WireRequest, Link: "app.0/postgres", Label: "select lines"}}
	hasPayload := Hints{HoldsDocuments: func(table string) bool { return table == "audit" }}
	for _, c := range []struct {
		name    string
		learned []string
		traffic []history.Event
		hints   Hints
		want    []string
	}{
		{"a path", []string{"jobs", "orders"}, []history.Event{read}, Hints{PendingQuery: "SELECT 1 FROM audit"}, []string{"jobs"}},
		{"the pending query", nil, []history.Event{read}, Hints{PendingQuery: "SELECT 1 FROM audit"}, []string{"audit"}},
		{"the publisher's read", nil, []history.Event{read}, hasPayload, []string{"lines"}},
		{"a payload", nil, nil, hasPayload, []string{"audit"}},
		{"no sign", nil, nil, Hints{}, nil},
	} {
		head := history.Event{Trial: &history.Trial{OrderTable: "orders", Faults: []string{"kill"}, LearnedOutbox: c.learned}}
		outbox := OutboxOf(history.NewView(append([]history.Event{head}, c.traffic...)), c.hints)
		if got := outbox.Among([]string{"orders", "lines", "audit", "jobs"}); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
