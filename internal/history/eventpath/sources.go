package eventpath

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Sources returns where the events of each destination come from in a fault-free history. It returns nil if there is only one.
func Sources(h []history.Event) map[faults.Server]history.Source {
	destinations := h[0].Trial.Destinations
	if len(destinations) == 0 {
		return nil
	}
	finders := map[faults.Server]*Finder{}
	for _, d := range destinations {
		finders[d.Server] = NewFinder(history.NewView(history.At(h, d.Server)))
	}
	sources := map[faults.Server]history.Source{}
	for server, f := range finders {
		source := history.Source{Outbox: f.Tables()}
		for _, other := range destinations {
			if tables := f.tablesFilledAfter(finders[other.Server]); len(tables) > 0 {
				source.Outbox, source.After = tables, append(source.After, other.Server)
			}
		}
		sources[server] = source
	}
	return sources
}

// tablesFilledAfter returns the tables in which every order's event gets its row only after the publish to another destination.
// The publisher has to poll them: one that serves its destinations in turn may add a record of each attempt.
func (f *Finder) tablesFilledAfter(other *Finder) (tables []string) {
	countByTable := map[string]int{}
	for _, t := range f.traces {
		earlier := other.traceByOrder[t.order]
		if earlier == nil {
			return nil
		}
		for _, table := range t.tablesFilledAfter(earlier) {
			if countByTable[table]++; countByTable[table] == len(f.traces) && f.isPolledBy(t.publish.Role(), table) {
				tables = append(tables, table)
			}
		}
	}
	return tables
}

// tablesFilledAfter returns the tables that get a row of the order between the two publishes, and that the publisher then changes.
func (t *trace) tablesFilledAfter(earlier *trace) (tables []string) {
	isFilled, hasNamedRows := map[string]bool{}, map[string]bool{}
	for _, tx := range t.view.Commits() {
		isBetween := earlier.isAfterPublish(tx) && !t.isAfterPublish(tx)
		isOfOrder := slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool { return t.owns(tx, r) })
		for _, r := range tx.Changes() {
			// Where other rows are known to be the order's, one without a name may be any periodic job.
			hasNamedRows[r.Table] = hasNamedRows[r.Table] || t.owns(tx, r)
			mayBeOwn := isOfOrder || len(tx.Rows) == 0 && !hasNamedRows[r.Table]
			if r.Adds() {
				isFilled[r.Table] = isFilled[r.Table] || isBetween && mayBeOwn
			} else if isFilled[r.Table] && tx.CommittedBy.ArrivedFrom(t.publish.Role()) {
				tables = append(tables, r.Table)
			}
		}
	}
	slices.Sort(tables)
	return slices.Compact(tables)
}
