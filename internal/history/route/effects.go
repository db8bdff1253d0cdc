package route

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// learnEffects finds what each consumer commits and calls for the outputs.
func (r *Route) learnEffects(l Lesson) {
	r.receivers = l.receiversOfMessages()
	l = l.withGuests(r)
	r.Effects, r.OldRows = map[faults.Role]manifest.Footprint{}, l.oldVersions()
	deliveries := r.deliveriesIn(l)
	for _, program := range slices.Sorted(maps.Keys(deliveries)) {
		if program.Base() != faults.Consumer {
			r.LeftOut = lists.AppendNew(r.LeftOut, fmt.Sprintf("the rows that the %s commits for the messages that it takes itself", program))
			continue
		}
		if slices.ContainsFunc(l.Commits, func(c Commit) bool { return c.Caller == program && c.Program != program }) {
			r.Doubt = fmt.Sprintf("lets %s call the app, and the app's commits cannot be counted for a consumer with its own database", program)
		}
		record := r.recordOfConsumer(program, l)
		withDuplicate := record
		if duplicated, isTried := l.DuplicatedByProgram[program]; isTried {
			withDuplicate = r.recordOfConsumer(program, duplicated.withGuests(r))
		}
		if learned := footprint.IgnoreLogs(footprint.Learn(record), withDuplicate); len(learned) > 0 {
			r.addEffects(program, learned)
			r.noteLogs(program, learned)
			continue
		}
		r.LeftOut = lists.AppendNew(r.LeftOut, fmt.Sprintf("the work of %s, which showed no effect that can be counted", program))
		if len(record.Calls) > 0 {
			call := manifest.Effect{Verb: manifest.CallOut, Table: record.Calls[0].Destination}
			r.callsInVain = append(r.callsInVain, manifest.Owed{Type: deliveries[program][0].Type, Program: program, Effect: call})
		}
	}
}

func (r *Route) deliveriesIn(l Lesson) map[faults.Role][]footprint.Delivery {
	deliveries := map[faults.Role][]footprint.Delivery{}
	for _, e := range eventsIn(l.Delivered...) {
		if fields, isOwed := r.read(e, l.Calls[0].Token); isOwed {
			got := footprint.Event{ID: fields.ID, Type: fields.Type, OrderNames: []string{fields.Order}}
			deliveries[e.Program] = append(deliveries[e.Program], footprint.Delivery{Event: got, At: e.At})
		}
	}
	return deliveries
}

func (r *Route) recordOfConsumer(program faults.Role, l Lesson) footprint.Record {
	return footprint.Record{
		Deliveries: r.deliveriesIn(l)[program], Commits: l.commitsFor(program, r.Outbox), Calls: l.CallsByProgram[program], MachineNames: l.Background.MachineNames,
		TablesAboutEvents: l.tablesOf(program, event.isInRow), TablesKeyedByEvents: l.tablesOf(program, event.isKeyOfRow),
	}
}

// doubtCallsInVain keeps a run from passing without a consumer that fails at its calls, which would hide just that.
func (r *Route) doubtCallsInVain(entry manifest.Route) {
	for _, owed := range lists.Keep(r.callsInVain, func(o manifest.Owed) bool { return !entry.IsWaived(o.String()) }) {
		r.Doubt = fmt.Sprintf("makes %s repeat its call or record a failure, so that call is not tested; if it needs a real answer, give init a mock with --service PORT=COMMAND, "+
			"or write the key answer of that destination; otherwise list '%s' under waives", owed.Program, owed)
	}
}

func (r *Route) noteLogs(program faults.Role, learned manifest.Footprint) {
	for _, eventType := range slices.Sorted(maps.Keys(learned)) {
		for _, e := range lists.Keep(learned[eventType], func(e manifest.Effect) bool { return e.Verb == manifest.Ignore }) {
			r.LeftOut = lists.AppendNew(r.LeftOut, fmt.Sprintf("the rows of %s in %s, which look like a log", program, e.Table))
		}
	}
}

// isInRow takes a short value only in a column that is named after its field, such as order_ref for ref.
func (e event) isInRow(row outboxrow.Change) bool {
	hasColumn := func(f fieldrule.Field) bool {
		return slices.ContainsFunc(row.Row, func(c outboxrow.Column) bool {
			return c.Value == f.Value && !isKeyColumn(row, c) && strings.HasSuffix("_"+c.Name, "_"+f.Name)
		})
	}
	return slices.ContainsFunc(valuesOf(row), e.has) || slices.ContainsFunc(e.fields, hasColumn)
}

func (e event) isKeyOfRow(row outboxrow.Change) bool {
	return slices.ContainsFunc(lists.Keep(keysOf(row), hasGeneratedPart), e.has)
}

// tablesOf returns the tables to which the program has added a row that fits a message that it had got.
func (l Lesson) tablesOf(program faults.Role, fits func(event, outboxrow.Change) bool) (tables []string) {
	got := l.eventsDeliveredTo(program)
	for _, c := range lists.Keep(l.Commits, func(c Commit) bool { return c.Program == program }) {
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return row.Adds() && !auditNamePattern.MatchName(row.Table) }) {
			if slices.ContainsFunc(got, func(e event) bool { return fits(e, row) }) {
				tables = lists.AppendNew(tables, row.Table)
			}
		}
	}
	return tables
}

// commitsFor leaves out the marks that a relay inside the app has made while the program was calling the app.
func (l Lesson) commitsFor(program faults.Role, outbox []string) []footprint.Commit {
	commits, isScratch := []footprint.Commit{{Changes: l.EarlierRows}}, l.scratchTablesOf(program)
	for _, c := range l.Commits {
		own := lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !l.Background.Changes[changeOf(row)] && !isScratch[row.Table] })
		if c.Caller != "" {
			own = lists.Keep(own, func(row outboxrow.Change) bool { return row.Adds() || !slices.Contains(outbox, row.Table) })
		}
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
