// Package workload places the orders of a scenario, and records each call and its answer. A step places one order,
// two concurrent orders on one app instance, two overlapping orders on two app instances, or many orders in a row. Or
// it calls an operation on an order, or lets two operations race.
package workload

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/connections"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/nemesis"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// Config holds the settings and dependencies of a [Workload].
type Config struct {
	Scenario scenario.Scenario
	Limits   outlook.Limits
	// Operations are those of the manifest.
	Operations    map[string]manifest.Operation
	PublisherRole faults.Role
	// WaitForFirstPoll makes the first order of a segment wait until the relays have polled.
	WaitForFirstPoll bool
	// StepDelay is an extra wait before each step.
	StepDelay time.Duration
	// AwaitAppRecovery gives the app the time to drop its connections to an old primary.
	AwaitAppRecovery func(ctx context.Context, patience time.Duration) error
	// AwaitWorkOfRequest waits for what follows the answer to a route's request.
	AwaitWorkOfRequest func(context.Context) error
	// PendingQuery is the manifest's `pending` query, from which the workload learns the name of the outbox table.
	// The query may be empty.
	PendingQuery string
	// CommitStyle is shared by all trials of a job. The workload updates it after observing how the app commits.
	CommitStyle *CommitStyle
	// UsualCommitStyle is nil for a route, which is other code than the run's first order.
	UsualCommitStyle *UsualCommitStyle
	Progress         *Progress
	Drain            DrainWaiter
	// OnWork is told what remains of a long step, and how long that will probably take. The function may be nil.
	OnWork func(what string, left time.Duration)

	DB          database.Database
	Board       *wire.Board
	Instances   *target.Group
	Health      *nemesis.Health
	Recorder    *recorder.Recorder
	Ledgers     *ledger.Reader
	Commits     *ledger.CommitLog
	Connections *connections.Monitor
}

// DrainWaiter lets a workload wait for the outbox. drain.Drain implements this interface.
type DrainWaiter interface {
	AwaitAppInOutage(ctx context.Context, app *target.Instance) error
	AwaitFirstPoll(ctx context.Context) error
	AwaitEvent(ctx context.Context, order string, blockedByCaller func() bool) error
	WaitBetweenSteps(ctx context.Context) (giveUp bool, err error)
}

// Workload runs the steps of one trial.
type Workload struct {
	Config
	client          *client
	commitHolder    *commitHolder
	waiting         waitingEvents
	orderByName     func() map[string]scenario.Order
	backgroundTasks sync.WaitGroup // tracks the goroutines that call the app or delay a commit
}

// New returns the workload of one trial.
func New(c Config) *Workload {
	w := &Workload{Config: c, orderByName: sync.OnceValue(func() map[string]scenario.Order { return indexOrders(c.Scenario) })}
	w.commitHolder = &commitHolder{Config: c, backgroundTasks: &w.backgroundTasks}
	w.client = &client{Config: c, isAppRequestHeld: w.commitHolder.isHoldingAppRequest, slowestAnswer: new(atomic.Int64)}
	return w
}

// Run runs the steps of a segment in order.
func (w *Workload) Run(ctx context.Context, s scenario.Segment) error {
	w.Progress.BeginSegment(s.Workload)
	defer w.Progress.setEnded(true)
	defer w.waiting.release()
	for i, step := range s.Workload {
		if delay := w.delayBefore(s, i); delay > 0 {
			if err := wait.Sleep(ctx, delay); err != nil {
				return err
			}
		}
		if i == 0 && !s.Pace.PilesUpOrders() && w.WaitForFirstPoll && !w.Health.HasFaultForWorkload() {
			if err := w.Drain.AwaitFirstPoll(ctx); err != nil {
				return err
			}
		}
		if err := w.AwaitAppRecovery(ctx, 10*w.Limits.DeadlineForProof().Time); err != nil {
			return err
		}
		w.Progress.BeginStep(step)
		if err := w.runFirstStep(ctx, s.Pace, s.Workload[i:]); err != nil {
			return err
		}
		w.Progress.endStep(step, w.Recorder.Elapsed())
		if s.Pace.WaitsBetweenSteps() && i < len(s.Workload)-1 && !w.Health.HasFaultForWorkload() {
			if giveUp, err := w.waitBetweenSteps(ctx); err != nil || giveUp {
				return err
			}
		}
		if err := cmp.Or(w.Health.Err(), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}

// delayBefore spaces the orders for a slow destination, so that one of their events is always in flight.
func (w *Workload) delayBefore(s scenario.Segment, step int) time.Duration {
	if s.Pace == scenario.Slow && step > 0 && s.Workload[step].Place != nil {
		return w.StepDelay + history.SlowPublishTime(w.Limits.Deadline.Time)
	}
	return w.StepDelay
}

func (w *Workload) runStep(ctx context.Context, pace scenario.Pace, step scenario.Step) error {
	app := faults.App.Instance(0)
	switch {
	case step.Do != nil:
		return w.callOperation(ctx, pace, *step.Do)
	case len(step.Race) > 0:
		return w.race(ctx, step)
	case len(step.Together) > 0:
		return w.placeConcurrentOrders(ctx, app, step)
	case step.Bulk != nil:
		w.placeBulk(ctx, app, *step.Bulk)
		return nil
	case len(step.Overlap) > 0:
		return w.placeOverlappingOrders(ctx, pace, step)
	}
	w.client.call(ctx, app, requestOfStep(step))
	return nil
}

// PlaceExtraOrder places an order that is not part of the scenario, and waits for the answer.
func (w *Workload) PlaceExtraOrder(ctx context.Context, o scenario.Order) {
	w.client.call(ctx, faults.App.Instance(0), request{op: history.OpPlace, order: o})
}

// Wait waits for the workload's goroutines. These goroutines end after all instances have exited.
func (w *Workload) Wait() { w.backgroundTasks.Wait() }

// HasEnded reports whether the workload's goroutines have ended, or do so in a moment.
func (w *Workload) HasEnded(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		w.Wait()
	}()
	return awaitAllClosed(ctx, ended) == nil
}

// request asks the app to place or to abort an order, or to do something else to it.
type request struct {
	op    string
	order scenario.Order
	// operation is nil in a trial that only places orders. token is set if the order exists already.
	operation *history.Operation
	token     string
	// commitHeld is closed once the harness holds the request's commit. It is nil if the harness has no such plan.
	commitHeld <-chan struct{}
}

// mayFail reports whether a correct app may answer with an error. On a slow machine, it may time out on a held commit.
func (r request) mayFail() bool {
	select {
	case <-r.commitHeld:
		return true
	default:
		return r.operation != nil && !r.operation.MustCommit
	}
}

// tokenOrOrder returns the name of the call in the history.
func (r request) tokenOrOrder() string { return cmp.Or(r.token, r.order.Order) }

// driverOp returns the name by which the app's driver knows the request.
func (r request) driverOp() string {
	if r.operation != nil {
		return r.operation.Name
	}
	return r.op
}

// requestOfStep returns the request of a step that has one order.
func requestOfStep(s scenario.Step) request {
	if s.Abort != nil {
		return request{op: history.OpAbort, order: *s.Abort}
	}
	return request{op: history.OpPlace, order: *s.Place}
}

// startCall calls the app in the background. The channel is closed when the call has ended.
func (w *Workload) startCall(ctx context.Context, app faults.Instance, r request) <-chan struct{} {
	answered := make(chan struct{})
	w.backgroundTasks.Go(func() {
		defer close(answered)
		w.client.call(ctx, app, r)
	})
	return answered
}

// awaitEitherClosed waits until one of the channels is closed.
func awaitEitherClosed(ctx context.Context, a, b <-chan struct{}) error {
	select {
	case <-a:
	case <-b:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}

// awaitAllClosed waits until all the channels are closed.
func awaitAllClosed(ctx context.Context, channels ...<-chan struct{}) error {
	for _, c := range channels {
		if err := awaitEitherClosed(ctx, c, nil); err != nil {
			return err
		}
	}
	return nil
}
