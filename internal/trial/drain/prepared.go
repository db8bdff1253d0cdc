package drain

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/properties"
)

// preparedTransactionState is what a [Wait] knows about prepared transactions (two-phase commit).
type preparedTransactionState struct {
	scannedHistoryEventCount int       // how many events of the history were searched
	targetMayHavePrepared    bool      // true if the target may have prepared a transaction
	wasOpenAtLastCheck       bool      // true if a prepared transaction existed in the last round
	firstSeenAt              time.Time // when a prepared transaction was first seen while the target was healthy
}

// mustWaitForPreparedTransaction reports whether the wait must continue because of a prepared transaction. The
// target must commit or roll back the transaction within the same timeout that applies to a missing event. The
// delivery deadline restarts when the transaction ends, because no relay can see the transaction's rows until
// then.
func (w *Wait) mustWaitForPreparedTransaction(ctx context.Context, healthy bool) (bool, error) {
	p, events := &w.preparedTransactions, w.Recorder.History()
	p.targetMayHavePrepared = p.targetMayHavePrepared || slices.ContainsFunc(events[p.scannedHistoryEventCount:], func(e properties.Event) bool {
		// The label of a long SQL request is truncated, and the removed part may contain a PREPARE TRANSACTION
		// statement.
		return e.Wire != nil && (strings.Contains(e.Wire.Label, string(label.PrepareTransaction)) || strings.HasSuffix(e.Wire.Label, "; ..."))
	})
	if p.scannedHistoryEventCount = len(events); !p.targetMayHavePrepared || !healthy || w.phase == betweenSteps {
		p.firstSeenAt = time.Time{}
		return false, nil
	}
	if !p.firstSeenAt.IsZero() && w.stopwatch.Since(p.firstSeenAt) > max(wait.MinConnectTimeout, w.Policy.LostEventTimeout()) {
		return false, nil
	}
	count, err := w.Connections.CountPreparedTransactions(ctx)
	if err != nil {
		return false, err
	}
	wasOpen := p.wasOpenAtLastCheck
	if p.wasOpenAtLastCheck = count > 0; !p.wasOpenAtLastCheck && !wasOpen {
		return false, nil
	}
	if p.firstSeenAt.IsZero() {
		p.firstSeenAt = w.stopwatch.RoundStart
	}
	if !p.wasOpenAtLastCheck { // the history must show what the transaction committed before the deadline starts
		if err := w.Ledgers.ReadNow(ctx); err != nil {
			return false, err
		}
		w.stopwatch.Tick()
	}
	w.stopwatch.ResetHealthyTime()
	w.outboxEmptySince = time.Time{}
	return true, nil
}
