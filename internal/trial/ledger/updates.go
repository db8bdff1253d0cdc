package ledger

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

func hasUnnamedChange(commits []history.Commit) bool {
	return slices.ContainsFunc(commits, func(c history.Commit) bool {
		return slices.ContainsFunc(c.Others, changesOldRow)
	})
}

func changesOldRow(r history.Changed) bool {
	return r.Kind == history.ChangeUpdate || r.Kind == history.ChangeDelete
}

// attributeUpdates sets [history.Changed.AddedWith]. Many outbox rows hold only the id of the order's row, and not the
// order's token, and a deleted row has nothing but its key. Only the primary key then shows whose row the relay has marked.
func attributeUpdates(commits []history.Commit, printed [][]outboxrow.Change, keysByTable map[string][]string) {
	orderByRow := map[string]string{}
	for order, rows := range rowsAddedWithOrders(printed) {
		for _, c := range rows {
			orderByRow[identityOf(c, keysByTable)] = order
		}
	}
	type tableAndKind struct{ table, kind string }
	for i, changes := range printed {
		orders := map[tableAndKind][]string{}
		for _, c := range changes {
			switch id := identityOf(c, keysByTable); {
			case id == "":
			case len(c.Orders) == 1: // a later transaction may add the outbox row
				orderByRow[id] = c.Orders[0]
			case len(c.Orders) == 0 && changesOldRow(c.Summary) && orderByRow[id] != "":
				orders[tableAndKind{c.Table, c.Kind}] = append(orders[tableAndKind{c.Table, c.Kind}], orderByRow[id])
			}
		}
		for j, r := range commits[i].Others {
			commits[i].Others[j].AddedWith = slices.Compact(slices.Sorted(slices.Values(orders[tableAndKind{r.Table, r.Kind}])))
		}
	}
}

// identityOf returns a text that is the same for all versions of a row, or "" if its table has no primary key.
func identityOf(c outboxrow.Change, keysByTable map[string][]string) string {
	return c.ParseRow().Identity(c.Table, keysByTable[c.Table], nil)
}
