package watch

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/host/machine"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
)

func (w *Watcher) databaseKind() databases.Descriptor { return databases.Of(w.Target.Database.Kind) }

// ReadTables returns the app's tables by the names that the commit log uses.
func (w *Watcher) ReadTables(ctx context.Context) (map[string]*infer.Table, error) {
	return w.readTablesOf(ctx, w.Live.DB)
}

func (w *Watcher) readTablesOf(ctx context.Context, db database.Database) (map[string]*infer.Table, error) {
	list, err := db.Tables(ctx)
	if err != nil {
		return nil, err
	}
	tables := map[string]*infer.Table{}
	for _, t := range list {
		if tables[t.RootSQLName] == nil {
			root := t.Definition()
			root.Dialect, root.IsPolled = w.databaseKind().Dialect, db.Owner() == "" && w.traffic.hasPolled(w.Live.Publisher, t.RootName)
			tables[t.RootSQLName] = root
		}
		tables[t.SQLName] = tables[t.RootSQLName]
	}
	return tables, nil
}

// Read returns all that the service has committed and published so far.
func (w *Watcher) Read(ctx context.Context, orders []infer.Order) (infer.Seen, error) {
	seen := infer.Seen{Orders: orders, OrderRule: w.OrderRule, IDRule: w.IDRule, MayBeCache: w.MayBeCache && !w.traffic.hasDelivery(), Type: infer.Key{Value: w.Target.Event.Type}, StepTables: w.stepTables, HasTriedOnFirstOrder: w.sentBeforeOrders > 0}
	if w.Target.Handlers != nil {
		seen.CallTimes = w.callTimes
	} else {
		w.traffic.withLock(func() { seen.Requests = w.traffic.requests })
	}
	seen.FurtherMessages, seen.Overtaken, seen.MachineNames = w.furtherMessages(), w.overtaken, machine.Names()
	for _, p := range w.traffic.published() {
		seen.Messages = append(seen.Messages, p.Message)
		if p.role == faults.Relay {
			seen.RelayMessages = append(seen.RelayMessages, p.Message)
		}
		if p.role == faults.Consumer {
			seen.ConsumerMessages = append(seen.ConsumerMessages, p.Message)
		} else {
			seen.Publishes = append(seen.Publishes, infer.Publish{Message: p.Message, By: p.role, At: p.at})
		}
	}
	commits, err := database.AllCommits(ctx, w.Live.DB)
	if err != nil {
		return seen, err
	}
	origins, changesByOwner := w.Live.OriginsOf(commits), map[string][]infer.Change{}
	for _, db := range w.Live.DB.All() {
		tables, err := w.readTablesOf(ctx, db)
		if err != nil {
			return seen, err
		}
		changesByOwner[db.Owner()] = changesIn(db.Owner(), tables, commits[w.backlogEnd.commitCount:], origins[w.backlogEnd.commitCount:])
	}
	seen.Changes, seen.Programs = changesByOwner[""], w.programs(changesByOwner)
	for _, p := range seen.Programs {
		for _, d := range p.Deliveries {
			seen.Delivered = append(seen.Delivered, d.Message)
		}
	}
	return seen, nil
}

// changesIn returns the changes of those commits that were made in the owner's database.
func changesIn(owner string, tables map[string]*infer.Table, commits []database.Commit, origins []outboxrow.Origin) (changes []infer.Change) {
	for i, commit := range commits {
		if commit.Owner == owner {
			changes = append(changes, changesOf(commit, tables, origins[i])...)
		}
	}
	return changes
}

func changesOf(commit database.Commit, tables map[string]*infer.Table, origin outboxrow.Origin) (changes []infer.Change) {
	for i, c := range commit.Changes {
		table := tables[c.SQLName]
		if table == nil {
			if c.SQLName != "" { // the table was dropped, and its changes keep their places so that an earlier count stays right
				changes = append(changes, infer.Change{Definition: &infer.Table{}, Origin: outboxrow.Origin{Transaction: origin.Transaction}})
			}
			continue
		}
		c = c.In(table)
		c.Origin = origin
		infer.ReadFlags(table, c.Row)
		// The log shows an update that moves a row to another partition as a deletion and an insertion.
		before := commit.Changes[max(0, i-1)]
		isOtherPartition := before.SQLName != c.SQLName && tables[before.SQLName] == table
		if isOtherPartition && before.Kind == outboxrow.Delete && c.Kind == outboxrow.Insert {
			changes, c.Kind = changes[:len(changes)-1], outboxrow.Update
		}
		changes = append(changes, c)
	}
	return changes
}

// endLeases lets time pass in the database, so that a claim of the killed publisher does not delay the duplicate.
func (w *Watcher) endLeases(ctx context.Context) error {
	_, err := w.Live.DB.MoveTimeBack(ctx, database.TimeShift{By: 10 * time.Minute, Skip: func(table string) bool { return !w.traffic.hasPolled(w.Live.Publisher, table) }})
	return err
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
