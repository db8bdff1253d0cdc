package workload

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/trial/connections"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// placeOverlappingOrders places two orders on two instances of the app, so that their transactions overlap. The order
// that commits last is called the late order, and the other one the early order. The late order's commit is held
// until the early order has committed and the relay has had time to publish the early event. If a lock makes one
// transaction wait for the other, the two orders simply run one after the other.
//
// Normally the late order begins first. If step.Crossed is true, the early order begins first and makes its first
// write before the late order arrives. The early order then has the lower transaction id, but the late order has
// the lower outbox row id. Crossed has no effect on an app that writes everything in one statement.
func (w *Workload) placeOverlappingOrders(ctx context.Context, pace scenario.Pace, step scenario.Step) error {
	late, early := request{op: history.OpPlace, order: step.Overlap[0]}, request{op: history.OpPlace, order: step.Overlap[1]}
	lateApp, earlyApp := faults.App.Instance(0), faults.App.Instance(1)
	w.client.registerBothCustomers(ctx, lateApp, late.order, earlyApp, early.order)

	// Setting up a hold inside PostgreSQL briefly locks a table. The hold must therefore be set up before either
	// order locks that table.
	var commit requestHold
	isSetUp, err := w.Health.Uptime.TryUse(ctx, func(setup context.Context) (err error) {
		commit, err = w.commitHolder.holdNextCommit(setup, lateApp, late.order.Order, step.Crossed)
		return err
	}, faults.Postgres)
	if commit != nil {
		defer commit.Release()
	}
	if err != nil {
		return err
	}
	if !isSetUp { // no transaction can overlap while PostgreSQL is away
		return awaitAllClosed(ctx, w.startCall(ctx, lateApp, late), w.startCall(ctx, earlyApp, early))
	}
	late.commitHeld = commit.Held()
	var lateAnswered, earlyAnswered <-chan struct{}
	if _, secondWrite := firstTwoWriteLabels(w.Recorder.History(), lateApp); step.Crossed && secondWrite != "" {
		write := w.Board.HoldNextRequest(earlyApp.To(faults.Postgres), secondWrite, 0)
		defer write.Release()
		earlyAnswered = w.startCall(ctx, earlyApp, early)
		if err := awaitEitherClosed(ctx, write.Held(), earlyAnswered); err != nil {
			return err
		}
		lateAnswered = w.startCall(ctx, lateApp, late)
		if err := w.awaitOrderOvertakesHeldOrder(ctx, write, lateApp, earlyApp, commit.Held(), lateAnswered, 0); err != nil {
			return err
		}
		write.Release()
	} else {
		lateAnswered = w.startCall(ctx, lateApp, late)
		if err := awaitEitherClosed(ctx, commit.Held(), lateAnswered); err != nil {
			return err
		}
		if err := wait.Sleep(ctx, step.Open); err != nil {
			return err
		}
		earlyAnswered = w.startCall(ctx, earlyApp, early)
	}
	if err := w.awaitOrderOvertakesHeldOrder(ctx, commit, earlyApp, lateApp, earlyAnswered, nil, step.Blocked); err != nil {
		return err
	}
	select {
	case <-commit.Held():
	default:
		w.commitHolder.orderWhoseCommitWasNotHeld = late.order.Order
		return nil
	}
	if !pace.PilesUpOrders() {
		if err := w.awaitEventWhileCommitHeld(ctx, early.order.Order, commit, lateApp); err != nil {
			return err
		}
	}
	return w.releaseCommit(ctx, commit, lateApp, lateAnswered)
}

// awaitOrderOvertakesHeldOrder waits until one app instance (passing) has overtaken another instance (held), whose request is
// delayed. The overtaking is complete when channel a or channel b is closed. The delayed request is released early
// if a lock of its instance blocks the other instance for longer than maxBlocked.
func (w *Workload) awaitOrderOvertakesHeldOrder(ctx context.Context, h requestHold, passing, held faults.Instance, a, b <-chan struct{}, maxBlocked time.Duration) error {
	poll := time.NewTicker(connections.LockPollInterval)
	defer poll.Stop()
	var blockedSince time.Time
	for {
		select {
		case <-a:
			return nil
		case <-b:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-poll.C:
		}
		var blocked bool
		if _, err := w.Health.Uptime.TryUse(ctx, func(ctx context.Context) (err error) {
			blocked, err = w.DB.IsBlockedBy(ctx, w.Connections.BackendPIDs(passing), w.Connections.BackendPIDs(held))
			return err
		}, faults.Postgres); err != nil {
			return err
		}
		if !blocked {
			blockedSince = time.Time{}
		} else if blockedSince = cmp.Or(blockedSince, time.Now()); time.Since(blockedSince) >= maxBlocked {
			h.Release()
		}
	}
}

// awaitEventWhileCommitHeld gives the relay time to publish the early order's event while the late order's commit
// is held. It releases the commit if another instance waits for the locks of the held transaction. Otherwise a
// relay that locks the whole table would block the harness's ledger queries forever.
func (w *Workload) awaitEventWhileCommitHeld(ctx context.Context, order string, commit requestHold, lateApp faults.Instance) error {
	watching, stop := context.WithCancel(ctx)
	defer stop()
	w.backgroundTasks.Go(func() {
		if w.Connections.AwaitBlockedByLock(watching, func(faults.Instance) bool { return true }, lateApp, func() bool { return true }) {
			commit.Release()
		}
	})
	return w.Drain.AwaitEvent(ctx, order, func() bool {
		// A hold fault in the scenario may block the relay until the app with the held commit sends a request to
		// PostgreSQL.
		return slices.ContainsFunc(w.Board.FaultStatuses(), func(s wire.Status) bool {
			return s.State == wire.StateFired && s.Fault.Until != nil && s.Fault.Until.Link.Matches(lateApp.To(faults.Postgres))
		})
	})
}

// releaseCommit releases the held commit, waits until the app's open transactions have ended, and reads the
// ledgers. The commit can succeed even after the app has timed out on it. The delivery deadline must not start
// before the commit, or the event would get too little time. A transaction that is still open after five seconds
// is ignored.
func (w *Workload) releaseCommit(ctx context.Context, commit requestHold, app faults.Instance, answered <-chan struct{}) error {
	const timeout = 5 * time.Second
	var before []database.Backend
	if _, err := w.Health.Uptime.TryUse(ctx, func(ctx context.Context) (err error) {
		before, err = w.DB.Backends(ctx)
		return err
	}, faults.Postgres); err != nil {
		return err
	}
	commit.Release()
	if err := awaitAllClosed(ctx, answered); err != nil {
		return err
	}
	own := w.Connections.BackendPIDs(app)
	if _, err := w.Connections.AwaitNoMatchingBackend(ctx, timeout, func(b database.Backend) bool {
		return b.Transaction != "" && slices.Contains(own, b.ID) && slices.ContainsFunc(before, func(was database.Backend) bool {
			return was.ID == b.ID && was.Transaction == b.Transaction
		})
	}); err != nil {
		return fmt.Errorf("wait for a late commit: %w", err)
	}
	// If the app has timed out on the commit, the proxy sees no reply. Refresh would then assume that the ledgers
	// are unchanged, so use ReadNow.
	return w.Ledgers.ReadNow(ctx)
}

// OrdersFailedToOverlap reports whether two orders failed to overlap as planned, so that the trial should be retried. Call
// it after the ledgers were read for the last time. If it returns true, it has also updated the [CommitStyle] and
// recorded a problem, so that the trial cannot pass. An order that was refused, or that got no answer because of a
// fault, is ignored because it had no commit to hold.
func (w *Workload) OrdersFailedToOverlap() bool {
	h, view := w.commitHolder, history.NewView(w.Recorder.History())
	order := cmp.Or(h.orderWhoseCommitWasNotHeld, h.orderWithWrongCommitHeld(view))
	if e := view.Answer(order); e == nil || e.Answer.Outcome != properties.OK {
		return false
	}
	style, found := h.findCommitStyle(view, view.Commits(), order)
	if !found && (w.Commits.IsAvailable || !w.Ledgers.LastSnapshot.CommittedRows.HasOrder(order)) {
		return false // the app has committed nothing for the order, and the checker reports that
	}
	w.Recorder.AddProblem(fmt.Sprintf("the orders should have overlapped, but the harness could not hold the commit of %s", order))
	style.isConfirmed = true
	*w.CommitStyle = style
	return true
}
