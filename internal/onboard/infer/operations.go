package infer

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

var (
	sideTablePattern  = lazyregexp.New(`(?i)audit|histor|log(s|$|_)|idempot|request|cache|search|stats|queue|job|notif`)
	bookkeepingColumn = lazyregexp.New(`(?i)updated|modified|changed|version|revision`)
)

// ChangedTable returns the value of an operation's key changes: a table in which each of its requests has changed a row of the order
// before its answer. It returns "" if there is none. A service may write in several transactions, and its event is about the one that
// changes the order's own row. Without such a change, it is about the one that writes the outbox.
func (st *Study) ChangedTable(operation string) string {
	runs := st.runsOf(operation)
	table, isFound := best(lists.Keep(st.businessTables, func(t *Table) bool {
		return all(runs, func(r run) bool { return st.showsCommit(st.changesIn(t, r), r.order) })
	}), func(t *Table) []bool {
		changes, isOwn := st.changesIn(t, runs[0]), t == st.orders.Table
		isContent := !all(changes, rowChange.isBookkeeping)
		return []bool{isOwn && isContent, isOwn || !sideTablePattern.MatchString(t.Name), st.isWithEvent(changes[0]), isContent}
	})
	if !isFound || st.isOnlyFirstStep(st.changesIn(table, runs[0])[0], operation) {
		return ""
	}
	return table.BareName
}

// isOnlyFirstStep reports whether a change has no event, and a later commit reaches the operation's state.
func (st *Study) isOnlyFirstStep(c rowChange, operation string) bool {
	deciding, _ := st.decidingChange(operation, nil)
	return !st.isWithEvent(c) && deciding.isState() && deciding.first.Transaction > c.Transaction
}

// changesIn returns what a request has changed in a table besides times, in the order of the commits.
func (st *Study) changesIn(t *Table, r run) (changes []rowChange) {
	for _, row := range st.log.rowsByTable[t] {
		for _, v := range lists.Keep(row.versions, func(v *rowVersion) bool { return v.index >= r.Start && v.index < r.Answered }) {
			if c := (rowChange{row.at(v.index), row.at(v.index + 1), st.seen.Changes[v.index]}); !c.IsByConsumer && !c.isOfTimes() {
				changes = append(changes, c)
			}
		}
	}
	slices.SortStableFunc(changes, func(a, b rowChange) int { return a.Transaction - b.Transaction })
	return changes
}

// showsCommit reports whether the events are due from the first of a table's changes. That is not so for a passing state such as "paying".
func (st *Study) showsCommit(changes []rowChange, t *Timeline) bool {
	own := lists.Keep(changes, func(c rowChange) bool { return st.isWithEvent(c) || st.belongsTo(c, t) })
	return len(own) > 0 && (own[0].Transaction == own[len(own)-1].Transaction || st.isWithEvent(own[0]))
}

func (st *Study) isWithEvent(c rowChange) bool { return st.seen.isWithOutboxRow(c.Change) }

// belongsTo reports whether a row has the order's name or the key of its row. Foreign keys are often not declared.
func (st *Study) belongsTo(c rowChange, t *Timeline) bool {
	id := st.RowID(t)
	for _, held := range cmp.Or(c.before, c.after, &rowVersion{}).cells {
		if t.isNamedBy(held.value) || id != "" && held.value == id {
			return true
		}
	}
	return false
}

func (c rowChange) isOfTimes() bool {
	return c.updatesOnly(func(column string) bool {
		// A time that was or becomes NULL is a state.
		return strings.HasPrefix(c.before.cells[column].sqlType, "timestamp") && c.after.value(column) != ""
	})
}

func (c rowChange) isBookkeeping() bool { return c.updatesOnly(bookkeepingColumn.MatchString) }
