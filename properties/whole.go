package properties

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// made is a commit of the server's log, and the role that made it; empty where that is not known.
type made struct {
	Commit
	role string
}

// whole measures [Baseline.Whole] in the server's log of a fault-free run.
func (ix *index) whole(events map[string]int) bool {
	if !ix.tells() || !slices.ContainsFunc(sortedKeys(events), func(order string) bool { return events[order] > 1 }) {
		return false
	}
	var commits []made
	for i, by := range history.CommittedBy(ix.h, ix.commits.Ledger.Commits) {
		c := made{Commit: ix.commits.Ledger.Commits[i]}
		if by.Request != nil {
			c.role = by.Role()
		}
		commits = append(commits, c)
	}
	return ix.oneStateEach(commits, ix.publisher(), events)
}

// oneStateEach reports whether each order is written by one commit, which others only publish and consume.
func (ix *index) oneStateEach(commits []made, publisher string, events map[string]int) bool {
	tables, placed := map[string]bool{}, map[string]bool{}
	for _, c := range commits {
		rows := slices.Concat(c.Rows, c.Others)
		orders := slices.DeleteFunc(sortedKeys(events), func(order string) bool { return !ix.writes(c.Commit, order) })
		for _, order := range orders {
			// The marks of a relay inside the app look like new states of an order, so it takes a row for each event.
			if placed[order] || slices.ContainsFunc(c.Rows, func(r Changed) bool { return r.Kind == "update" }) ||
				publisher == "app" && !rowForEach(c.Commit, order, events[order]) {
				return false
			}
			placed[order] = true
		}
		if len(orders) > 0 {
			for _, r := range rows {
				tables[r.Table] = true
			}
			continue
		}
		newState := func(r Changed) bool {
			if c.role == publisher {
				return r.Table == ix.trial.OrderTable || r.Adds() && tables[r.Table]
			}
			return c.role == "app" || tables[r.Table]
		}
		if len(placed) > 0 && slices.ContainsFunc(rows, newState) {
			return false
		}
	}
	return len(placed) > 0
}

// rowForEach reports whether a commit adds just so many rows for an order to one table.
func rowForEach(c Commit, order string, events int) bool {
	added := map[string]int{}
	for _, r := range c.Rows {
		if r.Adds() && slices.Contains(r.Orders, order) {
			added[r.Table]++
		}
	}
	return slices.ContainsFunc(sortedKeys(added), func(table string) bool { return added[table] == events })
}
