package trial

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/transaction"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// KeepSchema returns what the app has created while it started, in place of the step "schema: by app". Call it when only the app has
// run. The result is nil if that step is cheap, or might leave something else. Neither matters for a system that is kept: the step
// cannot run beside it, and its trials get their rows from states.
func (l *Live) KeepSchema(ctx context.Context, startTime time.Duration) *SharedSchema {
	if startTime < target.SlowSchemaTime && !l.trial.keepsSystem {
		return nil
	}
	kept, err := l.trial.launcher.DumpAsSchema(ctx, l.DB.Name())
	if err == nil { // the check comes second, because the app goes on meanwhile
		err = l.checkHasOnlySchema(ctx)
	}
	if err != nil {
		l.trial.launcher.Log.Debug("a run starts the app once more for its schema", "why", err)
		return nil
	}
	return kept
}

func (l *Live) checkHasOnlySchema(ctx context.Context) error {
	if db, ok := l.DB.(database.Slotted); ok {
		if slots, err := db.Slots(ctx); err != nil || len(slots) > 0 {
			return errors.Join(errors.New("a dump has no replication slots"), err)
		}
	}
	if l.trial.keepsSystem {
		return nil
	}
	commits, err := database.AllCommits(ctx, l.DB)
	for _, commit := range commits {
		for _, c := range commit.Changes {
			// The row may be a lease, which the app would give up when the schema step stops it.
			if !transaction.IsMigrationLog(c.SQLName) {
				return fmt.Errorf("the app has written to %s", c.SQLName)
			}
		}
	}
	return err
}

// Folders returns what the target's programs see in place of the user's folders.
func (l *Live) Folders() isolate.Folders { return l.trial.launcher.Folders() }
