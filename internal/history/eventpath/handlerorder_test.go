package eventpath

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

func TestTimingDoesNotChooseAmongHandlers(t *testing.T) {
	want := []label.Label{"insert invoices", "insert mails", "insert invoices", "insert mails"}
	rapid.Check(t, func(t *rapid.T) {
		claim := &history.Exchange{Label: "update jobs"}
		list := history.Exchanges{claim}
		for _, l := range rapid.Permutation(want).Draw(t, "writes") {
			write := &history.Exchange{Label: l}
			write.WritesEffect = true
			list = append(list, write)
		}
		got := WithHandlersInFixedOrder(list)
		if got[0] != claim || !slices.EqualFunc(got[1:], want, func(e *history.Exchange, l label.Label) bool { return e.Label == l }) {
			t.Fatalf("got %v", got)
		}
	})
}
