package infer

import "testing"

func TestAnOrderCountsFromTheStateThatHasItsEvent(t *testing.T) {
	for outboxRow, want := range map[string]string{
		",INSERT outbox id[bigint]:EVENT": "SELECT id FROM orders WHERE status IN ('paid', 'shipped')",
		"INSERT outbox id[bigint]:EVENT":  "SELECT id FROM orders", // the row commits apart from the state
	} {
		seen := service{answer: `{"id":ROW}`, changes: []string{
			"INSERT orders id[bigint]:ROW status[text]:'draft'", "UPDATE orders id[bigint]:ROW status[text]:'paid'", outboxRow,
			"UPDATE orders id[bigint]:ROW status[text]:'shipped'",
		}}.watch()
		seen.Transition = seen.TransitionIn(Step{Start: 1, Answered: 3})
		if got := seen.Infer(true).Committed.Value; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
