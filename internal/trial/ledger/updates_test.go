package ledger

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
)

func TestAnUpdateBelongsToTheOrderThatAddedItsRow(t *testing.T) {
	placed := func(order, id string) []printedChange {
		return []printedChange{
			{history.Changed{Table: "orders", Kind: history.ChangeInsert, Orders: []string{order}}, "id[integer]:" + id},
			{history.Changed{Table: "outbox", Kind: history.ChangeInsert}, "sent[boolean]:false id[integer]:" + id},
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
		printed := [][]printedChange{placed("o1", "1"), placed("o2", "2"), {{update, "sent[boolean]:true id[integer]:" + c.id}}}
		attributeUpdates(commits, printed, map[string][]string{"outbox": c.key})
		if got := commits[2].Others[0].AddedWith; !slices.Equal(got, c.want) {
			t.Errorf("%s: the update belongs to %q, want %q", name, got, c.want)
		}
	}
}
