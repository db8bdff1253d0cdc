package failover

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// readOnlyAppConns holds the app's open connections that have got the error 25006, and when they first got it.
type readOnlyAppConns struct {
	mu            sync.Mutex
	refusedAtByID map[int]time.Time
}

func (r *readOnlyAppConns) observe(o wire.Observation) {
	if !o.Link.Is(faults.App) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch _, isKnown := r.refusedAtByID[o.ConnID]; {
	case o.Kind == wire.Close:
		delete(r.refusedAtByID, o.ConnID)
	case o.Kind == wire.Reply && !isKnown && strings.HasPrefix(o.Event.Error, string(faults.ReadOnlyTransaction)):
		if r.refusedAtByID == nil {
			r.refusedAtByID = map[int]time.Time{}
		}
		r.refusedAtByID[o.ConnID] = time.Now()
	}
}

// AwaitAppRecovery waits until the app has closed each connection that has got the error 25006, or has had the given
// time to do so. An app may find such connections by a periodic check. Only if it refuses another order after this
// wait, it has kept its connection for good.
func (c *Cluster) AwaitAppRecovery(ctx context.Context, patience time.Duration) error {
	r := &c.readOnlyAppConns
	return c.Recorder.PollUntil(ctx, func() (bool, error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, refusedAt := range r.refusedAtByID {
			if time.Since(refusedAt) <= patience {
				return false, nil
			}
		}
		return true, nil
	})
}
