package watch

import (
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/sqlfile"
)

// ChangesSince returns the rows that the app has changed since that time.
func (w *Watcher) ChangesSince(ctx context.Context, begin time.Duration) (changes []outboxrow.Change, _ error) {
	done, err := w.Live.Activity(context.WithoutCancel(ctx), begin, true) // a cancelled query would close the connection
	for _, c := range done.Commits {
		if c.Program == faults.App || c.Program == "" {
			changes = append(changes, c.Changes...)
		}
	}
	return changes, err
}

// noteMissingTables follows the end of a start. It ignores a database that cannot be read, because the service's failure matters more.
func (w *Watcher) noteMissingTables(ctx context.Context) {
	for _, db := range w.Live.DB.All() {
		tables, err := db.Tables(ctx)
		switch {
		case err != nil:
		case db.Owner() == "":
			w.noteMissingTablesOfApp(tables)
		default:
			found := w.Found.Consumers[db.Owner()]
			w.traffic.withLock(func() {
				found.MissingTableError = unlessCreated(w.traffic.missingTableErrorByOwner[db.Owner()], tables)
			})
			found.LacksTables = found.MissingTableError != "" || len(tables) == 0
		}
	}
}

func (w *Watcher) noteMissingTablesOfApp(tables []database.Table) {
	f := w.Found
	w.traffic.withLock(func() {
		f.HasReachedDatabase, f.HasMissedTable = w.traffic.hasAppLoggedIn, w.traffic.missingTableError != ""
		f.MissingTableError = unlessCreated(w.traffic.missingTableError, tables)
	})
	// An app that checks its schema at the start asks the catalog, and gets no error from the database.
	hasEndedAtStart := !w.hasStarted && len(w.app().ListeningPorts()) == 0
	hasEndedWithoutTables := f.HasReachedDatabase && len(tables) == 0 && hasEndedAtStart
	f.LacksTables = f.MissingTableError != "" || hasEndedWithoutTables
}

func (w *Watcher) mayHaveOldRows() bool {
	return slices.ContainsFunc(w.Target.SchemaSQL, sqlfile.MayAddRows)
}

// LacksTableOrDatabase reports whether a statement has missed a table, or the app has not logged in yet.
func (w *Watcher) LacksTableOrDatabase() (lacks bool) {
	w.traffic.withLock(func() { lacks = w.traffic.missingTableError != "" || !w.traffic.hasAppLoggedIn })
	return lacks
}

// ForgetMissingTable is for the end of a start, in which a migration may ask for a table before it creates it.
func (w *Watcher) ForgetMissingTable() {
	w.traffic.withLock(func() { w.traffic.missingTableError = "" })
}
