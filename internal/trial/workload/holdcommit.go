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

// hold is a delay of one request, at a proxy or inside PostgreSQL.
type hold interface {
	// Held returns a channel that is closed when the request is waiting.
	Held() <-chan struct{}
	Release()
}

// commitHolder delays the commit of one order, so that a second order can commit first.
type commitHolder struct {
	Config
	tasks *sync.WaitGroup

	gatedBackend atomic.Uint64 // the backend whose commit is held inside the server, or 0
	heldAtProxy  []string      // the orders whose commits the proxy was asked to hold
	missed       string        // an order whose commit should have been held but was not
}

// isHolding reports whether a request of the app to PostgreSQL is being held, at its proxy or in the server.
func (h *commitHolder) isHolding(app faults.Instance) bool {
	link := h.Board.State(app.To(faults.Postgres))
	return link.Held > 0 || slices.Contains(link.Backends, h.gatedBackend.Load())
}

// holdNextCommit delays the commit of the app's next order. Earlier orders, in this trial or in an earlier trial
// of the job, have shown how the app commits.
//
// Normally the proxy holds the commit, which it recognises by counting requests. Counting can fail if two
// connections race. After such a failure the commit is held inside PostgreSQL, where it is recognised by the rows
// that the transaction wrote.
//
// A deferred trigger writes during the COMMIT. The proxy delays a commit before such a trigger runs. If crossed is
// true, the commit is delayed inside PostgreSQL instead, after the trigger has run.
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

// holdInServer holds the app's next transaction inside PostgreSQL, just before the commit. Only a transaction that
// makes the write described by style is held. The transactions of all other instances are not delayed.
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

// operateGate keeps the first of the app's backends that reaches the [postgres.Gate] blocked, and lets all other
// backends continue. It returns when the context ends or a query fails.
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

// heldWrongCommit returns an order for which the proxy delayed the wrong transaction of the app, or an empty
// string. The result is always empty in a trial with faults, because an app may commit an order twice after a
// fault.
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
