package trial

import (
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/stack"
)

// gateLook is how often Postgres is asked who has come to a gate.
const gateLook = 5 * time.Millisecond

// serverHold is a commit that is kept back inside the server.
type serverHold struct {
	held chan struct{}
	stop context.CancelFunc
}

// Held returns a channel that is closed when the transaction waits.
func (h serverHold) Held() <-chan struct{} { return h.held }

// Release lets it commit.
func (h serverHold) Release() { h.stop() }

// holdInServer keeps back the app's next transaction that makes the committer's change, just
// before it commits. Those of everybody else pass.
func (t *trial) holdInServer(ctx context.Context, app faults.Instance, c committer) (holder, error) {
	gate, err := t.db.ShutGate(ctx, c.kind, c.table)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	h := serverHold{make(chan struct{}), stop}
	t.callers.Go(func() {
		defer gate.Open()
		if err := t.keepGate(ctx, gate, app, h.held); ctx.Err() == nil && !t.warden.struck() { // a fault may have ended the server
			t.rec.problem(err.Error())
		}
	})
	return h, nil
}

// keepGate returns when ctx ends, or Postgres cannot be asked.
func (t *trial) keepGate(ctx context.Context, gate *stack.Gate, app faults.Instance, held chan<- struct{}) error {
	var kept uint64
	defer func() { t.gated.CompareAndSwap(kept, 0) }()
	for sleep(ctx, gateLook) == nil {
		waiting, err := gate.Waiting(ctx)
		if err != nil {
			return err
		}
		for _, pid := range waiting {
			if kept == 0 && slices.Contains(t.backends(app), pid) {
				kept = pid
				t.gated.Store(pid)
				close(held)
			}
			if pid == kept {
				continue
			}
			if err := gate.Pass(ctx, pid); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}
