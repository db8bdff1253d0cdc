package failover

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database/postgres"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire"
)

const (
	// followInterval is how far the old primary is behind the new one, as a standby would be.
	followInterval = 20 * time.Millisecond
	// maxFailedRounds is how often in a row the old primary may fail to catch up. A single failure can come from a table
	// that the target has just changed.
	maxFailedRounds = 3
)

// listeners holds the connections that have sent LISTEN. A standby has no notifications and refuses LISTEN, so in
// production no client listens to an old primary without being told. Here such a connection is closed.
type listeners struct {
	mu  sync.Mutex
	ids []int
}

func (l *listeners) observe(o wire.Observation) {
	if o.Kind != wire.Request || !slices.ContainsFunc(label.Of(o.Label).Statements(), func(s label.Label) bool { return s.Kind() == label.KindListen }) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Contains(l.ids, o.ConnID) {
		l.ids = append(l.ids, o.ConnID)
	}
}

func (l *listeners) connIDs() []int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.ids)
}

// startFollowing keeps the old primary in step with the promoted standby, until stop is called.
func (c *Cluster) startFollowing(ctx context.Context, standby *postgres.Standby, redirection *wire.Redirection) (stop func()) {
	// The old primary's connection holds its read-only mark, so nothing but stop may cancel a statement on it.
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var following sync.WaitGroup
	for _, old := range standby.OldPrimaries {
		following.Go(func() {
			if err := c.follow(ctx, standby, old, redirection); ctx.Err() == nil {
				c.Recorder.AddProblem(err.Error()) // a client of the old primary might wait in vain
			}
		})
	}
	return func() {
		cancel()
		following.Wait()
	}
}

// follow returns only with an error.
func (c *Cluster) follow(ctx context.Context, standby *postgres.Standby, old *postgres.DemotedPrimary, redirection *wire.Redirection) error {
	// After a second failover this server is an old primary too, and passes on the rows of the third.
	newPrimary, err := standby.Connect(ctx, old)
	if err != nil {
		return err
	}
	defer func() { _ = newPrimary.Close(context.WithoutCancel(ctx)) }()
	for failures := 0; ; {
		begin := time.Now()
		redirection.CloseOldConns(c.listeners.connIDs())
		if err = old.EndReplication(ctx); err == nil {
			err = old.CatchUpWith(ctx, newPrimary)
		}
		if failures++; err == nil {
			failures = 0
		} else if failures == maxFailedRounds {
			return err
		}
		// Large tables take long to copy, and must leave the machine to the target.
		if err := wait.Sleep(ctx, min(max(followInterval, time.Since(begin)), 10*followInterval)); err != nil {
			return err
		}
	}
}
