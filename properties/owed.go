package properties

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// An order may have several events. Fewer of them than without faults are no loss where one stands for a state that a
// later one supersedes, or where the business went another way. The server's log tells which are owed.

// lacks is how many of the events that an order owes are not in the log, where some are.
func (ix *index) lacks(order string) int {
	if b := ix.trial.Baseline; b != nil && b.Each > 0 {
		if ids := ix.idsOfOrders()[order]; ids > 0 && ids < b.Each {
			return max(0, ix.owedEvents(order)-ids)
		}
	}
	return 0
}

// owedEvents is for an order of a trial whose baseline says how many events each has.
func (ix *index) owedEvents(order string) int {
	each := ix.trial.Baseline.Each
	if ix.trial.Baseline.Whole {
		return each
	}
	tables := history.TablesOf(ix.h, ix.publisher(), ix.trial.OrderTable, "")
	if rows, told := standingRows(ix.made(), tables, ix.publisher(), order); told {
		return min(each, rows)
	}
	if !ix.appEnded() && ix.wroteEach(order) {
		return each
	}
	return 1
}

// made is a commit of the server's log, and the role that made it; empty where that is not known.
type made struct {
	Commit
	role string
}

func (ix *index) made() (list []made) {
	commits := history.Commits(ix.h)
	for i, by := range history.CommittedBy(ix.h, commits) {
		c := made{Commit: commits[i]}
		if by.Request != nil {
			c.role = by.Role()
		}
		list = append(list, c)
	}
	return list
}

// standingRows counts an order's rows in the outbox, but for those that the business may have replaced or taken back.
// Of several tables that the publisher reads, the one with the fewest counts. Told is false where none names the order.
func standingRows(commits []made, tables history.Tables, publisher, order string) (rows int, told bool) {
	standing := map[string]int{}
	for _, c := range commits {
		added := addedFor(c.Commit, order)
		for _, r := range slices.Concat(c.Rows, c.Others) {
			its := len(r.Orders) == 0 || slices.Contains(r.Orders, order) // the log has only the key of a deleted row
			if standing[r.Table] > 0 && !r.Adds() && its && (c.role != publisher || added[r.Table] > 0) {
				standing[r.Table] = 0
			}
		}
		for table, n := range added {
			if row := (Changed{Table: table}); tables.AskedFor(row) && !tables.OfOrders(row) {
				standing[table] += n
			}
		}
	}
	if len(standing) == 0 {
		return 0, false
	}
	return slices.Min(slices.Collect(maps.Values(standing))), true
}

// appEnded reports whether an app died, and may have left a part of its work undone.
func (ix *index) appEnded() bool {
	return slices.ContainsFunc(ix.processes, func(e *Event) bool {
		return history.RoleOf(e.Process.Instance) == "app" && e.Process.Ended() && !after(e, ix.drain)
	})
}

// wroteEach reports whether the wire shows the app to write a row for each event beside the order's own.
func (ix *index) wroteEach(order string) bool {
	w := ix.window(order)
	var written int64
	for _, x := range ix.exchanges {
		if e := x.Answer; e != nil && e.Wire.Write && x.on("app", "postgres") && w.holds(x) {
			written += e.Wire.Rows
		}
	}
	return written > int64(ix.trial.Baseline.Each*(1+ix.besides(order)))
}

// whole measures [Baseline.Whole] in the server's log of a fault-free run.
func (ix *index) whole(events map[string]int) bool {
	several := slices.ContainsFunc(sortedKeys(events), func(order string) bool { return events[order] > 1 })
	return several && ix.tells() && ix.oneStateEach(ix.made(), ix.publisher(), sortedKeys(events))
}

// oneStateEach reports whether each order is written by one commit, which others only publish and consume.
func (ix *index) oneStateEach(commits []made, publisher string, orders []string) bool {
	tables, placed := map[string]bool{}, map[string]bool{}
	for _, c := range commits {
		rows := slices.Concat(c.Rows, c.Others)
		own := slices.DeleteFunc(slices.Clone(orders), func(order string) bool { return !ix.writes(c.Commit, order) })
		for _, order := range own {
			if placed[order] || slices.ContainsFunc(c.Rows, func(r Changed) bool { return r.Kind == "update" }) {
				return false
			}
			placed[order] = true
		}
		newState := func(r Changed) bool {
			if c.role != publisher {
				return c.role == "app" || tables[r.Table]
			}
			// An app that publishes has its marks among its business: they change one table that the order wrote.
			return r.Table == ix.trial.OrderTable || r.Adds() && tables[r.Table] || c.role == "app" && (!tables[r.Table] || r.Table != rows[0].Table)
		}
		if len(own) > 0 {
			for _, r := range rows {
				tables[r.Table] = true
			}
		} else if len(placed) > 0 && slices.ContainsFunc(rows, newState) {
			return false
		}
	}
	return len(placed) > 0
}

// addedFor counts, by table, the new rows of a commit that name an order.
func addedFor(c Commit, order string) map[string]int {
	added := map[string]int{}
	for _, r := range c.Rows {
		if r.Adds() && slices.Contains(r.Orders, order) {
			added[r.Table]++
		}
	}
	return added
}
