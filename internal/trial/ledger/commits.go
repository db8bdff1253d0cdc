package ledger

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/properties"
)

// CommitLog reads a trial's transactions from PostgreSQL's write-ahead log, by logical decoding.
type CommitLog struct {
	DB database.Database
	// OrderTable is the name of the table that holds the orders, as the function [OrderTable] returns it.
	OrderTable string
	Consumers  []string
	Recorder   *recorder.Recorder
	// Names is nil unless the app's answers name the orders.
	Names *RowNames
	// Operations is nil in a trial that only places orders.
	Operations *Operations
	// Route is nil unless the orders are requests of a route.
	Route *RouteLog
	// IsAvailable is set by Start. It is false if the server does not allow logical decoding, which can happen
	// on a user's own server. The commits are then known only from the proxies.
	IsAvailable bool

	startErr error // why the log is not available
	// reading keeps two goroutines from reading at once, because a slot has only one reader at a time.
	reading sync.Mutex
	parsed  parsedLog
}

// Start tells PostgreSQL to retain all later commits for logical decoding.
func (c *CommitLog) Start(ctx context.Context) error {
	c.startErr = database.WatchAllCommits(ctx, c.DB)
	c.IsAvailable = c.startErr == nil
	return ctx.Err()
}

// Err says why the log is not available, or returns nil.
func (c *CommitLog) Err() error { return c.startErr }

// Read returns the transactions so far that changed rows. A row in a partition of the order table is
// reported as a row of that table.
func (c *CommitLog) Read(ctx context.Context) ([]properties.Commit, error) {
	commits, _, err := c.readWithValues(ctx)
	return commits, err
}

// TablesOfHops says which hop has used which table so far.
func (c *CommitLog) TablesOfHops(ctx context.Context) (eventpath.HopTables, error) {
	commits, err := c.Read(ctx)
	if err != nil {
		return eventpath.HopTables{}, err
	}
	var owners []string
	for _, db := range c.DB.All()[1:] {
		owners = append(owners, db.Owner())
	}
	return eventpath.TablesOfHops(history.NewView(c.Recorder.History()), commits, owners), nil
}

// readWithValues also returns the changes of each transaction with their values.
func (c *CommitLog) readWithValues(ctx context.Context) (_ []properties.Commit, printed [][]outboxrow.Change, _ error) {
	if !c.IsAvailable {
		return nil, nil, nil
	}
	decoded, err := c.readAll(ctx)
	if err != nil {
		return nil, nil, err
	}
	partitions, err := c.DB.TableAndChildTables(ctx, c.OrderTable)
	if err != nil {
		return nil, nil, err
	}
	list := make([]properties.Commit, 0, len(decoded))
	for _, tx := range decoded {
		commit := properties.Commit{Position: uint64(tx.Position), At: c.Recorder.TimeSinceTrialStart(tx.CommittedAt)}
		changes := make([]outboxrow.Change, 0, len(tx.Changes))
		for _, row := range tx.Changes {
			row.Table, row.Database = history.TableIn(tx.Owner, row.Table), tx.Owner
			row.Orders, row.Consumer = c.Recorder.OrdersIn(row.Text), consumerNameInRow(row.Text, c.Consumers)
			if slices.Contains(partitions, row.Table) {
				row.Table = c.OrderTable
			}
			if c.Names != nil && row.Table == c.OrderTable {
				c.Names.addOrderOfChange(&row, commit)
			}
			changes = append(changes, row)
		}
		commit.Rows, commit.Others = splitChanges(changes)
		list, printed = append(list, commit), append(printed, changes)
	}
	if c.Route != nil {
		return list, printed, c.attributeRowsOfRoute(ctx, decoded, list, printed)
	}
	return list, printed, c.attributeRows(ctx, list, printed)
}

// splitChanges returns the values of [history.Commit.Rows] and [history.Commit.Others].
func splitChanges(changes []outboxrow.Change) (named, others []history.Changed) {
	for _, row := range changes {
		switch {
		case len(row.Orders) > 0:
			named = append(named, row.Summary)
		case !slices.ContainsFunc(others, func(r history.Changed) bool {
			return r.Table == row.Table && r.Kind == row.Kind && r.Consumer == row.Consumer
		}):
			others = append(others, row.Summary)
		}
	}
	return named, others
}

// consumerNameInRow returns the consumer whose name is a value in the row. It returns an empty string unless the
// target has several consumers and the row names exactly one.
func consumerNameInRow(row string, consumers []string) string {
	named := slices.DeleteFunc(slices.Clone(consumers), func(name string) bool { return !strings.Contains(row, ":'"+name+"'") })
	if len(consumers) < 2 || len(named) != 1 {
		return ""
	}
	return named[0]
}

// Record adds all commits to the history, or the reason why they are unknown. It compares the outbox rows with the events
// that ledgers has found in its final reading.
func (c *CommitLog) Record(ctx context.Context, ledgers *Reader) (err error) {
	reading := properties.Ledger{Name: properties.LedgerCommits, Final: true}
	if !c.IsAvailable {
		reading.Unread = c.startErr.Error()
	} else if err := c.DB.FlushCommits(ctx); err != nil {
		return err
	}
	var printed [][]outboxrow.Change
	if reading.Commits, printed, err = c.readWithValues(ctx); err != nil {
		return err
	}
	if hasUnnamedChange(reading.Commits) {
		keys, err := c.DB.PrimaryKeys(ctx)
		if err != nil {
			return err
		}
		attributeUpdates(reading.Commits, printed, keys)
	}
	ledgers.addIDsWithoutRows()
	for i, e := range ledgers.finalEvents {
		ledgers.finalEvents[i].token = ledgers.tokenOfEvent(e.Order, e.EventID, e.Type)
	}
	// The path of an event follows the commits, which the recorder does not have yet.
	view := history.NewView(append(slices.Clip(c.Recorder.History()), history.Event{Kind: history.KindLedger, Ledger: &reading}))
	reading.EffectTables = ledgers.effectTables(reading.Commits)
	reading.UnequalCopies = findUnequalCopies(ledgers.finalEvents, c.OrderTable, reading.Commits, printed)
	rows := findOutboxRows(printed, view, ledgers.PendingQuery)
	if rows.compareWith(ledgers.finalEvents, ledgers.EventReader.Format.HasSchema(), view, &reading); view.Excuses.HasPoison() || view.Trial.WatchesAlarm() {
		reading.RowEnds = rows.ends(view)
	}
	reading.Mismatches = append(c.findStaleEvent(ledgers.finalEvents, view), reading.Mismatches...)
	c.Recorder.AddLedger(reading)
	return c.noteOutboxChanges(ctx, rows, view, ledgers.Notes)
}
