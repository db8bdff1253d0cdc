package route

import (
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// learnEffects finds what each consumer commits and calls for the outputs.
func (r *Route) learnEffects(l Lesson) {
	r.Effects = map[faults.Role]manifest.Footprint{}
	deliveries := map[faults.Role][]footprint.Delivery{}
	for _, e := range eventsIn(l.Delivered...) {
		if fields, isOwed := r.read(e, l.Calls[0].Token); isOwed {
			got := footprint.Event{ID: fields.ID, Type: fields.Type, OrderNames: []string{fields.Order}}
			deliveries[e.Program] = append(deliveries[e.Program], footprint.Delivery{Event: got, At: e.At})
		}
	}
	for _, program := range slices.Sorted(maps.Keys(deliveries)) {
		if program.Base() != faults.Consumer {
			r.LeftOut = lists.AppendNew(r.LeftOut, fmt.Sprintf("the rows that the %s commits for the messages that it takes itself", program))
			continue
		}
		record := footprint.Record{Deliveries: deliveries[program], Commits: l.commitsFor(program), Calls: l.CallsByProgram[program], MachineNames: l.Background.MachineNames}
		if learned := footprint.IgnoreLogs(footprint.Learn(record), record); len(learned) > 0 {
			r.Effects[program] = learned
		} else {
			r.LeftOut = lists.AppendNew(r.LeftOut, fmt.Sprintf("the work of %s, which showed no effect that can be counted", program))
		}
	}
}

func (l Lesson) commitsFor(program faults.Role) []footprint.Commit {
	commits, isScratch := []footprint.Commit{{Changes: l.EarlierRows}}, l.scratchTablesOf(program)
	for _, c := range l.Commits {
		own := lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !l.Background.Changes[changeOf(row)] && !isScratch[row.Table] })
		commits = append(commits, footprint.Commit{At: c.At, IsOwn: c.Program == program, Changes: own})
	}
	return commits
}

// scratchTablesOf returns the tables from which the program has deleted each row that it added. It keeps its progress there, and
// may do so again for a duplicate.
func (l Lesson) scratchTablesOf(program faults.Role) map[string]bool {
	isScratch, tableByKeptRow := map[string]bool{}, map[string]string{}
	for _, c := range lists.Keep(l.Commits, func(c Commit) bool { return c.Program == program }) {
		for _, row := range c.Changes {
			if id := row.Table + " " + row.Identity(); row.Adds() {
				isScratch[row.Table], tableByKeptRow[id] = row.Identity() != "" && !isNamedAsOutbox(row), row.Table
			} else if row.Kind == outboxrow.Delete {
				delete(tableByKeptRow, id)
			}
		}
	}
	for _, table := range tableByKeptRow {
		delete(isScratch, table)
	}
	return isScratch
}
