package drain

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/trial/connections"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/properties"
)

// transactionWatch records the transactions that may still commit although no client waits for them. It asks
// PostgreSQL only if there may be such a transaction, because a sweep has thousands of waits.
type transactionWatch struct {
	scannedEventCount  int
	mayHavePrepared    bool
	prepared, orphaned int
}

// read records the numbers of prepared and orphaned transactions if they have changed, and reports whether they have.
// It looks for new orphans only if thorough is true.
func (t *transactionWatch) read(ctx context.Context, rec *recorder.Recorder, conns *connections.Monitor, thorough bool) (hasChanged bool, err error) {
	events := rec.History()
	t.mayHavePrepared = t.mayHavePrepared || slices.ContainsFunc(events[t.scannedEventCount:], mayPrepareTransaction)
	t.scannedEventCount = len(events)
	prepared, orphaned := 0, 0
	if t.mayHavePrepared {
		if prepared, err = conns.CountPreparedTransactions(ctx); err != nil {
			return false, err
		}
	}
	if thorough || t.orphaned > 0 {
		if orphaned, err = conns.CountOrphanTransactions(ctx); err != nil {
			return false, err
		}
	}
	if prepared == t.prepared && orphaned == t.orphaned {
		return false, nil
	}
	t.prepared, t.orphaned = prepared, orphaned
	rec.AddLedger(properties.Ledger{Name: properties.LedgerTransactions, Prepared: prepared, Orphaned: orphaned})
	return true, nil
}

func mayPrepareTransaction(e properties.Event) bool {
	return e.Wire != nil && label.Of(e.Wire.Label).MayPrepareTransaction()
}
