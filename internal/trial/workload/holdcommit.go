package workload

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/stack/postgres"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/properties"
)

// hold delays one request, at a proxy or inside PostgreSQL.
type hold interface {
	// Held returns a channel that is closed when the request is waiting.
	Held() <-chan struct{}
	Release()
}

// commitHolder holds the commit of the late order in an overlap.
type commitHolder struct {
	Config
	tasks *sync.WaitGroup

	gatedBackend atomic.Uint64 // the backend whose commit is held inside the server, or 0
	heldAtProxy  []string      // the orders whose commits the proxy was asked to hold
	missed       string        // a late order whose commit was not held
}

// isHolding reports whether a request of the app to PostgreSQL is being held, at its proxy or in the server.
func (h *commitHolder) isHolding(app faults.Instance) bool {
	link := h.Board.State(app.To(faults.Postgres))
	return link.Held > 0 || slices.Contains(link.Backends, h.gatedBackend.Load())
}

// holdNextCommit holds the commit of the app's next order. Earlier orders, in this trial or in an earlier one of
// the job, have shown how the app commits.
//
// The proxy recognises the commit by counting requests. If that has failed because two connections race, the
// commit is held inside the server, which recognises it by the rows that the transaction wrote.
//
// A deferred trigger writes during the COMMIT, so a commit can be delayed before the trigger or after it.
// The proxy delays it before. A crossed step delays it after, inside the server.
func (h *commitHolder) holdNextCommit(ctx context.Context, app faults.Instance, order string, crossed bool) (hold, error) {
	commits, err := h.Commits.Read(ctx)
	if err != nil {
		return nil, err
	}
	view := history.NewView(h.Recorder.History())
	if seen, found := h.findStyle(view, view.Attribute(commits), ""); found && !h.CommitStyle.confirmed {
		*h.CommitStyle = seen
	}
	style := *h.CommitStyle
	serverCanHold := label.Of(style.label) == label.Commit && style.table != ""
	inServer := serverCanHold && style.confirmed && style.racy
	if serverCanHold && crossed && !inServer {
		if inServer, err = h.DB.HasDeferredTriggers(ctx); err != nil {
			return nil, err
		}
	}
	if history.OnlyCommits(style.label) && !inServer {
		h.heldAtProxy = append(h.heldAtProxy, order)
		return h.Board.HoldNext(app.To(faults.Postgres), style.label, style.skip), nil
	}
	return h.holdInServer(ctx, app, style)
}

// serverHold is a commit that is held inside the server.
type serverHold struct {
	held chan struct{}
	stop context.CancelFunc
}

func (s serverHold) Held() <-chan struct{} { return s.held }
func (s serverHold) Release()              { s.stop() }

// holdInServer holds, just before its commit, the app's next transaction that makes the style's change.
// The transactions of all other instances pass.
func (h *commitHolder) holdInServer(ctx context.Context, app faults.Instance, style CommitStyle) (hold, error) {
	gate, err := h.DB.ShutGate(ctx, style.change, style.table)
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(ctx)
	s := serverHold{make(chan struct{}), stop}
	h.tasks.Go(func() {
		defer gate.Open()
		if err := h.operateGate(ctx, gate, app, s.held); ctx.Err() == nil && !h.Health.AnyFaultFired() { // a fault may have stopped the server
			h.Recorder.AddProblem(err.Error())
		}
	})
	return s, nil
}

// operateGate keeps the app's first backend waiting at the gate, and lets all others pass. It returns when the
// context ends or a query fails.
func (h *commitHolder) operateGate(ctx context.Context, gate *postgres.Gate, app faults.Instance, held chan<- struct{}) error {
	const pollInterval = 5 * time.Millisecond
	var kept uint64
	defer func() { h.gatedBackend.CompareAndSwap(kept, 0) }()
	for wait.Sleep(ctx, pollInterval) == nil {
		waiting, err := gate.WaitingBackends(ctx)
		if err != nil {
			return err
		}
		for _, pid := range waiting {
			if kept == 0 && slices.Contains(h.Connections.Backends(app), pid) {
				kept = pid
				h.gatedBackend.Store(pid)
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

// heldWrongCommit returns a late order for which the proxy held another transaction of the app, or an empty
// string. It cannot tell in a trial with faults, because an app may commit an order twice after a fault.
func (h *commitHolder) heldWrongCommit(view *history.View) string {
	if h.Policy.HasFaults {
		return ""
	}
	for _, order := range h.heldAtProxy {
		tx := h.eventTransaction(view, view.Commits(), order)
		if tx != nil && !slices.ContainsFunc(view.Events, func(e properties.Event) bool {
			return e.Wire != nil && e.Wire.What == properties.WireHeld && history.KeyOf(e.Wire) == history.KeyOf(tx.By.Request.Wire)
		}) {
			return order
		}
	}
	return ""
}
