package workload

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// requestHold is a delay of one request, at a proxy or inside the server.
type requestHold interface {
	// Held returns a channel that is closed when the request is waiting.
	Held() <-chan struct{}
	Release()
}

// commitHolder delays the commit of one order, so that a second order can commit first.
type commitHolder struct {
	Config
	backgroundTasks *sync.WaitGroup

	heldBackendPID             atomic.Uint64 // the backend whose commit is held inside the server, or 0
	ordersHeldAtProxy          []string      // the orders whose commits the proxy was asked to hold
	orderWhoseCommitWasNotHeld string        // an order whose commit should have been held but was not
}

// isHoldingAppRequest reports whether a request of the app to the database is being held, at its proxy or in the server.
func (h *commitHolder) isHoldingAppRequest(app faults.Instance) bool {
	link := h.Board.LinkState(app.To(faults.Postgres))
	return link.HeldFrameCount > 0 || slices.Contains(h.Connections.BackendPIDs(app), h.heldBackendPID.Load())
}

// holdNextCommit delays the commit of the app's next order. Earlier orders, in this trial or in an earlier trial
// of the job, have shown how the app commits.
//
// Normally the proxy holds the commit, which it recognises by what its transaction has written. That can fail if two
// connections write the same. After such a failure the commit is held inside the server, where it is recognised by the rows
// that the transaction wrote.
//
// A deferred trigger writes during the COMMIT. The proxy delays a commit before such a trigger runs. If crossed is
// true, the commit is delayed inside the server instead, after the trigger has run.
func (h *commitHolder) holdNextCommit(ctx context.Context, app faults.Instance, order string, crossed bool) (requestHold, error) {
	commits, err := h.Commits.Read(ctx)
	if err != nil {
		return nil, err
	}
	if usual := h.UsualCommitStyle; usual != nil && *h.CommitStyle == *NewCommitStyle() {
		*h.CommitStyle = *cmp.Or(usual.style.Load(), h.CommitStyle)
	}
	view := history.NewView(h.Recorder.History())
	if seen, found := h.findCommitStyle(view, view.MatchCommitsToExchanges(commits), ""); found && !h.CommitStyle.isConfirmed {
		*h.CommitStyle = seen
	}
	style := *h.CommitStyle
	serverCanHold := label.KindOf(style.commitLabel) == label.KindCommit && style.changedTable != ""
	inServer := serverCanHold && style.isConfirmed && style.otherConnSendsSameRequest
	if db, defers := h.DB.(database.Deferring); defers && serverCanHold && crossed && !inServer {
		if inServer, err = db.HasDeferredTriggers(ctx); err != nil {
			return nil, err
		}
	}
	if label.Of(style.commitLabel).IsCommitOnly() && !inServer {
		h.ordersHeldAtProxy = append(h.ordersHeldAtProxy, order)
		if !style.access.IsZero() {
			return h.Board.HoldNextCommit(app.To(faults.Postgres), style.commitLabel, style.access, style.requestCountBeforeCommit), nil
		}
		return h.Board.HoldNextRequest(app.To(faults.Postgres), style.commitLabel, style.requestCountBeforeCommit), nil
	}
	return h.holdCommitInServer(ctx, app, style)
}

// serverCommitHold is a commit that is held inside the server.
type serverCommitHold struct {
	held    chan struct{}
	release context.CancelFunc
}

func (s serverCommitHold) Held() <-chan struct{} { return s.held }
func (s serverCommitHold) Release()              { s.release() }

// holdCommitInServer holds the app's next transaction inside the server, just before the commit. Only a
// transaction that makes the write described by style is held. The transactions of all other instances are not
// delayed.
func (h *commitHolder) holdCommitInServer(ctx context.Context, app faults.Instance, style CommitStyle) (requestHold, error) {
	typical := database.Write{Kind: style.changeKind, Table: style.changedTable}
	gate, err := h.DB.PauseCommits(ctx, database.Writes{Typical: typical, Last: cmp.Or(style.lastWrite, typical)})
	if err != nil {
		return nil, err
	}
	ctx, stop := context.WithCancel(context.WithoutCancel(ctx)) // the hold lasts until it is released
	s := serverCommitHold{make(chan struct{}), stop}
	h.backgroundTasks.Go(func() {
		defer gate.AllowAllCommits()
		if err := h.blockFirstAppBackend(ctx, gate, app, s.held); ctx.Err() == nil && !h.Health.AnyFaultFired() { // a fault may have stopped the server
			h.Recorder.AddProblem(err.Error())
		}
	})
	return s, nil
}

// blockFirstAppBackend keeps the first of the app's backends that reaches the [database.CommitGate] blocked, and lets
// all other backends continue. It returns when the context ends or a query fails.
func (h *commitHolder) blockFirstAppBackend(ctx context.Context, gate database.CommitGate, app faults.Instance, held chan<- struct{}) error {
	const pollInterval = 5 * time.Millisecond
	var kept uint64
	defer func() { h.heldBackendPID.CompareAndSwap(kept, 0) }()
	for wait.Sleep(ctx, pollInterval) == nil {
		waiting, err := gate.WaitingBackends(ctx)
		if err != nil {
			return err
		}
		for _, pid := range waiting {
			if kept == 0 && slices.Contains(h.Connections.BackendPIDs(app), pid) {
				kept = pid
				h.heldBackendPID.Store(pid)
				close(held)
			}
			if pid == kept {
				continue
			}
			if err := gate.AllowBackendToCommit(ctx, pid); err != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// orderWithWrongCommitHeld returns an order for which the proxy delayed the wrong transaction of the app, or an empty
// string. The result is always empty in a trial with faults, because an app may commit an order twice after a
// fault.
func (h *commitHolder) orderWithWrongCommitHeld(view *history.View) string {
	if h.Limits.HasFaults || len(h.ordersHeldAtProxy) == 0 {
		return ""
	}
	orders := h.readOrderCommits(view, view.Commits())
	for _, order := range h.ordersHeldAtProxy {
		tx := orders.findTransactionToHold(order)
		if tx != nil && !slices.ContainsFunc(view.Events, func(e properties.Event) bool {
			return e.Wire != nil && e.Wire.What == properties.WireHeld && history.ExchangeKeyOf(e.Wire) == history.ExchangeKeyOf(tx.CommittedBy.Request.Wire)
		}) {
			return order
		}
	}
	return ""
}
