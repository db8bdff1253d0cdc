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

// preparedState is what a [Wait] knows about prepared transactions (two-phase commit).
type preparedState struct {
	scanned int       // how many events of the history were searched
	used    bool      // true if the target may have prepared a transaction
	open    bool      // true if a prepared transaction existed in the last round
	since   time.Time // when a prepared transaction was first seen while the target was healthy
}

// awaitsPrepared reports whether the wait must continue because of a prepared transaction. The target must commit
// or roll back the transaction within the same timeout that applies to a missing event. The delivery deadline
// restarts when the transaction ends, because no relay could see the transaction's rows before.
func (w *Wait) awaitsPrepared(ctx context.Context, healthy bool) (bool, error) {
	p, events := &w.prepared, w.Recorder.History()
	p.used = p.used || slices.ContainsFunc(events[p.scanned:], func(e properties.Event) bool {
		// A truncated label may hide a PREPARE TRANSACTION statement.
		return e.Wire != nil && (strings.Contains(e.Wire.Label, string(label.PrepareTransaction)) || strings.HasSuffix(e.Wire.Label, "; ..."))
	})
	if p.scanned = len(events); !p.used || !healthy || w.occasion == betweenSteps {
		p.since = time.Time{}
		return false, nil
	}
	if !p.since.IsZero() && w.clock.Since(p.since) > max(wait.MinDialTime, w.Policy.LossTimeout()) {
		return false, nil
	}
	count, err := w.Connections.CountPrepared(ctx)
	if err != nil {
		return false, err
	}
	wasOpen := p.open
	if p.open = count > 0; !p.open && !wasOpen {
		return false, nil
	}
	if p.since.IsZero() {
		p.since = w.clock.Now
	}
	if !p.open { // the history must show what the transaction committed before the deadline starts
		if err := w.Ledgers.ReadNow(ctx); err != nil {
			return false, err
		}
		w.clock.Tick()
	}
	w.clock.ResetHealthy()
	w.emptySince = time.Time{}
	return true, nil
}
