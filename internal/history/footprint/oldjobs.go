package footprint

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// WithoutOldJobs returns the commits without the handlers' work for the jobs of a dump, which no delivery announces. Such a
// transaction refers to a job that the commits have not added, and to none that they have.
func WithoutOldJobs(commits []Commit, orderTable string) []Commit {
	type column struct{ table, name string }
	isNew, refersToJob := map[string]bool{}, map[column]bool{}
	tables := tablesOfEachOrder(commits, orderTable)
	forEachValue(commits, func(change outboxrow.Change, c outboxrow.Column) {
		isKey := slices.Contains(tables, change.Table) && slices.Equal(change.Definition.Key, []string{c.Name})
		if isKey && change.Kind == history.ChangeInsert {
			isNew[c.Value] = true
		}
		if isKey || isNew[c.Value] && eventColumnPattern.MatchString(c.Name) {
			refersToJob[column{change.Table, c.Name}] = true
		}
	})
	commits = slices.Clone(commits)
	for i := range commits {
		hasOld, hasNew := false, false
		forEachValue(commits[i:i+1], func(change outboxrow.Change, c outboxrow.Column) {
			if refersToJob[column{change.Table, c.Name}] {
				hasOld, hasNew = hasOld || !isNew[c.Value], hasNew || isNew[c.Value]
			}
		})
		commits[i].IsOwn = commits[i].IsOwn && (hasNew || !hasOld)
	}
	return commits
}

// tablesOfEachOrder returns the tables to which every order's transaction has added a row.
func tablesOfEachOrder(commits []Commit, orderTable string) (tables []string) {
	for i, c := range keep(commits, func(c Commit) bool { return c.Inserts(orderTable) }) {
		for _, change := range c.Changes {
			if i == 0 {
				tables = append(tables, change.Table)
			}
		}
		tables = keep(tables, c.Inserts)
	}
	return tables
}

func forEachValue(commits []Commit, visit func(outboxrow.Change, outboxrow.Column)) {
	for _, commit := range commits {
		for _, change := range commit.Changes {
			for _, c := range keep(change.Row, func(c outboxrow.Column) bool { return !c.IsNull }) {
				visit(change, c)
			}
		}
	}
}
