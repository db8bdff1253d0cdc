package eventpath

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// WhyNamedTablesAreWrong returns a reason if the history contradicts the manifest's key outbox. The finder then ignores that key.
func (f *Finder) WhyNamedTablesAreWrong() string { return f.whyNamesAreWrong }

// checkNamedTables must be called while f.tables holds the tables in which the publisher marks rows.
func (f *Finder) checkNamedTables() string {
	for _, table := range f.view.Trial.Outbox {
		var why string
		switch {
		case !f.mayGetRows(table):
			why = "no order added a row to it"
		case len(f.tables) > 0 && !f.IsOutbox(table) && !f.mayBeRead(table):
			why = "the publisher never reads it"
		default:
			continue
		}
		if len(f.tables) > 0 {
			why += ", and the publisher marks the rows of " + strings.Join(f.tables, " and ")
		}
		return fmt.Sprintf("outbox in the manifest names the table %s, but %s: correct that key, or remove it", table, why)
	}
	return ""
}

func (f *Finder) mayGetRows(table string) bool {
	addsRow := func(_ *trace, _ history.Transaction, r history.Changed) bool { return r.Adds() && r.Table == table }
	return len(f.traces) == 0 || len(f.view.Commits()) == 0 || f.hasChange(addsRow)
}

func (f *Finder) mayBeRead(table string) bool {
	reads := func(x *history.Exchange) bool {
		return x.Role() == f.view.Publisher() && x.Kind != label.KindInsert && x.Label.NamesTable(table)
	}
	return f.record.readsLog || slices.ContainsFunc(f.traces, func(t *trace) bool { return t.exchanges.Any(reads) })
}

// takeNamedTables takes the outbox from the manifest. The history still has to show whether it has a cursor.
func (f *Finder) takeNamedTables() {
	named := f.view.Trial.Outbox
	if isMarked := slices.ContainsFunc(named, f.IsOutbox); !isMarked {
		f.findTableWithoutOrders()
	}
	f.tables = named
	f.isUnnamed = !f.hasChange(func(t *trace, tx history.Transaction, r history.Changed) bool {
		return f.IsOutbox(r.Table) && t.owns(tx, r)
	})
}

func (f *Finder) hasChange(matches func(*trace, history.Transaction, history.Changed) bool) bool {
	return slices.ContainsFunc(f.traces, func(t *trace) bool {
		return slices.ContainsFunc(t.commits, func(tx history.Transaction) bool {
			return slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return matches(t, tx, r) })
		})
	})
}
