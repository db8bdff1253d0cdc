package footprint

import (
	"slices"
	"strings"
	"unicode"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// A dump may hold unfinished work, which must not count for the events of a trial. If the record has its delivery, that is an event
// with [Event.IsOld], and gets its own commits. This file finds the commits that have no delivery, by the order or the job that they name.

// servesOldOrder reports whether a transaction names only an order from before the trial. A plain word counts only in a column that is
// meant for an order, because an old order may be named like a product.
func (x *index) servesOldOrder(tx transaction, isOld func(string) bool) bool {
	return isOld != nil && tx.namesNothing() && slices.ContainsFunc(tx.writes, func(w write) bool {
		return slices.ContainsFunc(w.Row, func(c outboxrow.Column) bool {
			isOfNewRow := w.Kind == history.ChangeInsert && strings.ContainsFunc(c.Value, unicode.IsDigit) && strings.ContainsFunc(c.Value, unicode.IsLetter)
			return (isOfNewRow || x.isOrderColumn(w.Definition, c.Name)) && isOld(c.Value)
		})
	})
}

// WithoutOldJobs returns the commits without the handlers' work for the jobs of a dump, which no delivery announces. Such a
// transaction refers to a job that the commits have not added, and to none that they have.
func WithoutOldJobs(commits []Commit, orderTable string) []Commit {
	type column struct{ table, name string }
	type key struct{ table, value string } // each table may count from 1
	isNew, tablesByColumn := map[key]bool{}, map[column][]string{}
	tables := tablesOfEachOrder(commits, orderTable)
	jobTables := likeliestJobTables(tables, orderTable)
	isNewIn := func(tables []string, value string) bool {
		return slices.ContainsFunc(tables, func(table string) bool { return isNew[key{table, value}] })
	}
	forEachValue(commits, func(change outboxrow.Change, c outboxrow.Column) {
		if slices.Contains(tables, change.Table) && slices.Equal(change.Definition.Key, []string{c.Name}) {
			k := key{change.Table, c.Value}
			tablesByColumn[column{change.Table, c.Name}], isNew[k] = []string{change.Table}, isNew[k] || change.Kind == history.ChangeInsert
		} else if isNewIn(jobTables, c.Value) && eventColumnPattern.MatchString(c.Name) {
			tablesByColumn[column{change.Table, c.Name}] = jobTables
		}
	})
	commits = slices.Clone(commits)
	for i := range commits {
		hasOld, hasNew := false, false
		forEachValue(commits[i:i+1], func(change outboxrow.Change, c outboxrow.Column) {
			if referred := tablesByColumn[column{change.Table, c.Name}]; referred != nil {
				hasOld, hasNew = hasOld || !isNewIn(referred, c.Value), hasNew || isNewIn(referred, c.Value)
			}
		})
		commits[i].IsOwn = commits[i].IsOwn && (hasNew || !hasOld)
	}
	return commits
}

// tablesOfEachOrder returns the tables to which every order's transaction has added a row.
func tablesOfEachOrder(commits []Commit, orderTable string) (tables []string) {
	for i, c := range lists.Keep(commits, func(c Commit) bool { return c.Inserts(orderTable) }) {
		for _, change := range c.Changes {
			if i == 0 {
				tables = append(tables, change.Table)
			}
		}
		tables = lists.Keep(tables, c.Inserts)
	}
	return tables
}

func likeliestJobTables(tables []string, orderTable string) []string {
	if named := lists.Keep(tables, eventpath.IsNamedLikeOutbox); len(named) > 0 {
		return named
	}
	if others := lists.Keep(tables, func(table string) bool { return !strings.EqualFold(table, orderTable) }); len(others) > 0 {
		return others
	}
	return tables
}

func forEachValue(commits []Commit, visit func(outboxrow.Change, outboxrow.Column)) {
	for _, commit := range commits {
		for _, change := range commit.Changes {
			for _, c := range lists.Keep(change.Row, func(c outboxrow.Column) bool { return !c.IsNull }) {
				visit(change, c)
			}
		}
	}
}
