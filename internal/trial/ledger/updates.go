package ledger

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func hasUnnamedUpdate(commits []history.Commit) bool {
	return slices.ContainsFunc(commits, func(c history.Commit) bool {
		return slices.ContainsFunc(c.Others, func(r history.Changed) bool { return r.Kind == history.ChangeUpdate })
	})
}

// attributeUpdates sets [history.Changed.AddedWith]. Many outbox rows hold only the id of the order's row, and not the
// order's token. Only the primary key then shows whose row the relay has marked.
func attributeUpdates(commits []history.Commit, printed [][]printedChange, keysByTable map[string][]string) {
	identityOf := func(c printedChange) string {
		key := slices.DeleteFunc(c.row(), func(column outboxrow.Column) bool { return !slices.Contains(keysByTable[c.Table], column.Name) })
		if len(key) == 0 {
			return ""
		}
		return fmt.Sprint(c.Table, key)
	}
	orderByRow := map[string]string{}
	for order, rows := range rowsAddedWithOrders(printed) {
		for _, c := range rows {
			orderByRow[identityOf(c)] = order
		}
	}
	delete(orderByRow, "")
	for i, changes := range printed {
		ordersByTable := map[string][]string{}
		for _, c := range changes {
			if c.Kind != history.ChangeUpdate || len(c.Orders) > 0 {
				continue
			}
			if order, isKnown := orderByRow[identityOf(c)]; isKnown {
				ordersByTable[c.Table] = append(ordersByTable[c.Table], order)
			}
		}
		for j, r := range commits[i].Others {
			if r.Kind == history.ChangeUpdate {
				commits[i].Others[j].AddedWith = slices.Compact(slices.Sorted(slices.Values(ordersByTable[r.Table])))
			}
		}
	}
}
