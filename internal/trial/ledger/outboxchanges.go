package ledger

import (
	"context"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
)

// noteOutboxChanges keeps what a dry run has done to the table of its order's outbox row. The doctor proposes an alarm from that.
func (c *CommitLog) noteOutboxChanges(ctx context.Context, rows outboxRows, view *history.View, collector *notes.Collector) error {
	if collector == nil || !collector.IsDryRun || len(view.Calls) == 0 {
		return nil
	}
	written := rows.writtenWithOrder[view.Calls[0].Call.Order]
	if len(written) == 0 || slices.ContainsFunc(written, func(other outboxrow.Change) bool { return other.Table != written[0].Table }) {
		return nil
	}
	tables, err := c.DB.Tables(ctx)
	tables = slices.DeleteFunc(tables, func(t database.Table) bool {
		return t.SQLName != t.RootSQLName || !strings.EqualFold(t.RootName, written[0].Table)
	})
	if err != nil || len(tables) != 1 {
		return err
	}
	all := slices.DeleteFunc(slices.Concat(rows.transactions...), func(other outboxrow.Change) bool { return other.Table != written[0].Table })
	first := max(0, slices.IndexFunc(all, func(other outboxrow.Change) bool { return other.Text == written[0].Text }))
	collector.SetOutboxChanges(notes.OutboxChanges{Table: tables[0], Changes: all[first:]})
	return nil
}
