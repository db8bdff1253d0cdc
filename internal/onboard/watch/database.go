package watch

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
)

// readTables returns the target's tables by the names that the write-ahead log uses.
func (w *watcher) readTables(ctx context.Context) (map[string]*infer.Table, error) {
	list, err := w.live.DB.Tables(ctx)
	if err != nil {
		return nil, err
	}
	tables := map[string]*infer.Table{}
	for _, t := range list {
		if tables[t.RootSQLName] == nil {
			tables[t.RootSQLName] = &infer.Table{
				Name: strings.TrimPrefix(t.RootSQLName, "public."), SQLByColumn: t.SQLByColumn, Key: t.Key, Unique: t.Unique,
				IsPolled: w.traffic.hasPolled(w.live.Publisher, t.RootName),
			}
		}
		tables[t.SQLName] = tables[t.RootSQLName]
	}
	return tables, nil
}

// read returns all that the service has committed and published so far.
func (w *watcher) read(ctx context.Context, orders []infer.Order) (infer.Seen, error) {
	seen := infer.Seen{Orders: orders, OrderRule: w.OrderRule, StepTables: w.stepTables}
	w.traffic.withLock(func() { seen.Delivered = slices.Clone(w.traffic.delivered) })
	for _, p := range w.traffic.published() {
		seen.Messages = append(seen.Messages, p.Message)
		if p.role == faults.Relay {
			seen.RelayMessages = append(seen.RelayMessages, p.Message)
		}
	}
	commits, err := w.live.DB.Commits(ctx)
	if err != nil {
		return seen, err
	}
	tables, err := w.readTables(ctx)
	origins := w.live.OriginsOf(commits)
	for i, commit := range commits {
		for j, c := range commit.Changes {
			change := infer.Change{Table: tables[c.SQLName], Kind: infer.ChangeKind(c.Kind), Row: outboxrow.Parse(c.RowText), Transaction: i,
				IsByConsumer: origins[i].Role == faults.Consumer, EarlierPublishes: origins[i].EarlierPublishes}
			if change.Table == nil {
				if c.SQLName != "" { // the table was dropped, and its changes keep their places so that an earlier count stays right
					seen.Changes = append(seen.Changes, infer.Change{Table: &infer.Table{}, Transaction: i})
				}
				continue
			}
			// The log shows an update that moves a row to another partition as a deletion and an insertion.
			if before := commit.Changes[max(0, j-1)]; change.Kind == infer.Insert && before.Kind == string(infer.Delete) && before.SQLName != c.SQLName && tables[before.SQLName] == change.Table {
				seen.Changes, change.Kind = seen.Changes[:len(seen.Changes)-1], infer.Update
			}
			seen.Changes = append(seen.Changes, change)
		}
	}
	return seen, err
}

// endLeases lets time pass in the database, so that a claim of the killed publisher does not delay the duplicate.
func (w *watcher) endLeases(ctx context.Context) error {
	_, err := w.live.DB.MoveTimeBack(ctx, postgres.TimeShift{By: 10 * time.Minute, Skip: func(table string) bool { return !w.traffic.hasPolled(w.live.Publisher, table) }})
	return err
}
