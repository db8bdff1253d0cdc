package ledger

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func TestAnUpdateBelongsToTheOrderThatAddedItsRow(t *testing.T) {
	placed := func(order, id string) []outboxrow.Change {
		return []outboxrow.Change{
			{Summary: history.Changed{Table: "orders", Kind: history.ChangeInsert, Orders: []string{order}}, Text: "id[integer]:" + id},
			{Summary: history.Changed{Table: "outbox", Kind: history.ChangeInsert}, Text: "sent[boolean]:false id[integer]:" + id},
		}
	}
	for name, c := range map[string]struct {
		id        string
		key, want []string
	}{
		"the second order's row": {"2", []string{"id"}, []string{"o2"}},
		"another row":            {"3", []string{"id"}, nil},
		"a table without a key":  {"2", nil, nil},
	} {
		update := history.Changed{Table: "outbox", Kind: history.ChangeUpdate}
		commits := []history.Commit{{}, {}, {Others: []history.Changed{update}}}
		printed := [][]outboxrow.Change{placed("o1", "1"), placed("o2", "2"), {{Summary: update, Text: "sent[boolean]:true id[integer]:" + c.id}}}
		attributeUpdates(commits, printed, map[string][]string{"outbox": c.key})
		if got := commits[2].Others[0].AddedWith; !slices.Equal(got, c.want) {
			t.Errorf("%s: the update belongs to %q, want %q", name, got, c.want)
		}
	}
}
