package watch

import (
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// noteFailedPublisher looks at the error with which a start has ended.
func (w *Watcher) noteFailedPublisher(err error) {
	e, hasFailed := errors.AsType[*target.TargetError](err)
	if !hasFailed || w.orderCount == 0 || history.ProgramOf(e.Instance) != w.Live.Publisher {
		return
	}
	if e.Stage != target.StageOrder && e.Stage != target.StageCommitted {
		w.Found.HasPublisherFailedAtWork, w.Found.RefusedTLS = true, w.Live.Instances.RefusedTLSByRole()[w.Live.Publisher]
		w.Found.HasRelayPublished = slices.ContainsFunc(w.traffic.published(), func(p publish) bool { return p.role == faults.Relay })
	}
}
