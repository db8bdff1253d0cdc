package sweep

import (
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/history"
)

// pendingControl finds out whether the manifest's pending query can return anything but 0. A query that leaves out the
// claimed rows returns 0 at the publish, so a reading in any trial counts. It is safe for concurrent use.
type pendingControl struct {
	wasReadWhileUnpublished, wasAboveZero atomic.Bool
}

func (c *pendingControl) addTrial(h []history.Event) {
	if c.wasAboveZero.Load() {
		return
	}
	if history.HasPendingEvents(h) {
		c.wasAboveZero.Store(true)
	} else if history.NewView(h).HasControlOfPending() {
		c.wasReadWhileUnpublished.Store(true)
	}
}

// whyUnproven returns a reason for the verdict unknown, or "".
func (c *pendingControl) whyUnproven() string {
	if !c.wasReadWhileUnpublished.Load() || c.wasAboveZero.Load() {
		return ""
	}
	return "the pending query returned 0 in every trial, even while the harness held an event back from its destination: " +
		"make pending in the manifest count the rows whose events are not published yet, or remove that key"
}
