package workload

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
)

// callOperation calls one operation on an order that an earlier step has placed.
func (w *Workload) callOperation(ctx context.Context, pace scenario.Pace, action scenario.Action) error {
	if w.Commits.Route != nil {
		return w.sendAgainIfDue(ctx, action.Order)
	}
	isRetryOfCreation := action.Operation == history.OpPlace
	// With another pace, the order may still have to pass a stage in the background before the app takes the operation.
	requests, err := w.beginOperations(ctx, action.Order, []string{action.Operation}, !pace.WaitsBetweenSteps() || w.mayBeTooLate(action.Operation), isRetryOfCreation)
	if len(requests) == 0 {
		return err
	}
	w.client.call(ctx, faults.App.Instance(0), requests[0])
	return w.Ledgers.ReadNow(ctx) // a consumer may soon change what the operation's query looks for
}

// beginOperations returns the requests for the named operations on an order. It returns none, and records why, if their
// commits could not be told from that of an earlier call.
func (w *Workload) beginOperations(ctx context.Context, order string, names []string, mayBeRefused, mayCreate bool) (requests []request, err error) {
	state, isSettled, err := w.awaitSettled(ctx, order)
	if err != nil {
		return nil, err
	}
	why := "PostgreSQL was away"
	switch {
	case !isSettled:
		why = "the outcome of " + state.OpenCalls[0] + " stayed open"
	case !state.Exists && !mayCreate:
		why = order + " was not committed"
	default:
		_, err = w.Health.Uptime.TryUse(ctx, func(ctx context.Context) error {
			calls, err := w.Ledgers.BeginOperations(ctx, order, names, mayBeRefused)
			if err == nil {
				requests = w.requestsOf(order, calls)
			}
			return err
		}, faults.Postgres)
	}
	if len(requests) == 0 && err == nil {
		w.Recorder.Add(history.Event{Kind: history.KindSkip, Skip: &history.Skip{Orders: []string{order}, Operations: names, Why: why}})
	}
	return requests, err
}

func (w *Workload) requestsOf(order string, calls []ledger.OperationCall) (requests []request) {
	for _, c := range calls {
		w.Instances.UseRowID(order, c.RowID)
		requests = append(requests, request{op: history.OpPlace, order: w.orderByName()[order], token: c.Token, operation: c.Operation})
	}
	return requests
}

// awaitSettled waits until no earlier call on the order can commit any more. It gives up after one delivery deadline,
// because a fault may keep a transaction open for longer than the workload can wait.
func (w *Workload) awaitSettled(ctx context.Context, order string) (state ledger.OrderState, isSettled bool, err error) {
	if w.Commits.Route != nil {
		return state, true, nil
	}
	begin := w.Recorder.Elapsed()
	err = w.Recorder.PollUntil(ctx, func() (bool, error) {
		if state = w.Ledgers.Operations.StateOf(order); len(state.OpenCalls) == 0 {
			isSettled = true
			return true, nil
		}
		if w.Instances.Get(faults.App.Instance(0)).Status().IsStarting {
			begin = w.Recorder.Elapsed()
		}
		// The reading comes last, so that it shows what the calls committed before they ended.
		_, err := w.Health.Uptime.TryUse(ctx, func(ctx context.Context) error {
			haveEnded, err := w.haveCallsEnded(ctx, state.OpenCalls)
			if err == nil {
				_, err = w.Ledgers.CommittedRows(ctx)
			}
			state = w.Ledgers.Operations.StateOf(order)
			isSettled = err == nil && (haveEnded || len(state.OpenCalls) == 0)
			return err
		}, faults.Postgres)
		return isSettled || w.Recorder.Elapsed()-begin > w.Limits.Deadline.Time, err
	})
	return state, isSettled, err
}

// haveCallsEnded reports whether neither the app nor PostgreSQL is still working on one of the calls.
func (w *Workload) haveCallsEnded(ctx context.Context, tokens []string) (bool, error) {
	view := history.NewView(w.Recorder.History())
	for _, token := range tokens {
		call, answer := view.Call(token), view.Answer(token)
		if call == nil || answer == nil {
			continue // PostgreSQL went away before the call was sent
		}
		hasDied := slices.ContainsFunc(view.Processes, func(e *history.Event) bool {
			return e.Seq > call.Seq && e.Process.Instance == call.Call.Instance && e.Process.Ended()
		})
		mayCommitLater := answer.Answer.Outcome == history.Unknown || answer.Answer.Outcome == history.OK && call.Call.Operation.MustCommit
		if mayCommitLater && (!hasDied || answer.Answer.Accepted) {
			return false, nil
		}
	}
	if !w.Health.AnyFaultFired() {
		return true, nil
	}
	orphans, err := w.Connections.CountOrphanTransactions(ctx)
	return orphans == 0 && !w.Health.HasActiveFault(faults.App.Instance(0)) && !w.Health.HasActiveFault(faults.App.Instance(1)), err
}

// race sends two requests about one order to two instances of the app. The proxy holds the first request before its write or
// its commit, until the second has ended or waits for a lock of the first.
func (w *Workload) race(ctx context.Context, step scenario.Step) error {
	requests, err := w.beginRace(ctx, step)
	if len(requests) < 2 {
		return err
	}
	first, second, firstApp, secondApp := requests[0], requests[1], faults.App.Instance(0), faults.App.Instance(1)
	first.operation.Rival, second.operation.Rival = second.tokenOrOrder(), first.tokenOrOrder()
	w.client.registerBothCustomers(ctx, firstApp, first.order, secondApp, second.order)
	hold := &raceHold{requestHold: w.Board.HoldRequestWhere(firstApp.To(faults.Postgres), selectRacePoint(w.tablesToHold(first.operation, step.Hold), step.Hold))}
	defer hold.Release()
	firstAnswered := w.startCall(ctx, firstApp, first)
	if err := awaitEitherClosed(ctx, hold.Held(), firstAnswered); err != nil {
		return err
	}
	if isClosed(firstAnswered) { // there was nothing to hold, so the requests run one after the other
		hold.Release()
		if err := w.readWhileHeld(ctx, second); err != nil {
			return err
		}
	}
	timeout := time.AfterFunc(w.longestRaceHold(), hold.Release)
	defer timeout.Stop()
	if err := w.awaitOrderOvertakesHeldOrder(ctx, hold, secondApp, firstApp, w.startCall(ctx, secondApp, second), nil, 0); err != nil {
		return err
	}
	if timeout.Stop() && !hold.isReleased.Load() {
		if err := w.readWhileHeld(ctx, first); err != nil {
			return err
		}
	}
	hold.Release()
	if err := awaitAllClosed(ctx, firstAnswered); err != nil {
		return err
	}
	return w.Ledgers.ReadNow(ctx)
}

func (w *Workload) beginRace(ctx context.Context, step scenario.Step) ([]request, error) {
	first, second := step.Race[0], *step.Race[1].Do
	if first.Do != nil {
		return w.beginOperations(ctx, second.Order, []string{first.Do.Operation, second.Operation}, true, false)
	}
	creation := request{op: history.OpPlace, order: *first.Place, operation: w.Ledgers.Operations.BeginCreation(first.Place.Order, first.Place.Operation, true)}
	rest, err := w.beginOperations(ctx, second.Order, []string{second.Operation}, true, true)
	if len(rest) == 0 && err == nil {
		w.client.call(ctx, faults.App.Instance(0), creation)
	}
	return append([]request{creation}, rest...), err
}

// readWhileHeld reads the ledgers at a time when the request cannot have committed.
func (w *Workload) readWhileHeld(ctx context.Context, r request) error {
	w.Ledgers.Operations.SetHeld(r.tokenOrOrder(), true)
	defer w.Ledgers.Operations.SetHeld(r.tokenOrOrder(), false)
	return w.Ledgers.ReadNow(ctx)
}

// longestRaceHold returns how long the first request of a race waits for a second one that no lock of PostgreSQL blocks. The
// app may have a lock elsewhere. The time grows with the slowest answer so far, and no verdict depends on it.
func (w *Workload) longestRaceHold() time.Duration {
	const minHold, factor = time.Second, 3
	return max(minHold, factor*time.Duration(w.client.slowestAnswer.Load()))
}

// raceHold is a hold that knows whether it has been released.
type raceHold struct {
	requestHold
	isReleased atomic.Bool
}

func (h *raceHold) Release() {
	h.isReleased.Store(true)
	h.requestHold.Release()
}

// selectRacePoint returns a function that recognises the request at which the operation is held. The tables tell its write
// from the app's other traffic.
func selectRacePoint(isOwnTable func(word string) bool, at scenario.RacePoint) func(conn int, request label.Label) bool {
	hasWrittenByConn := map[int]bool{}
	return func(conn int, request label.Label) bool {
		if at == scenario.BeforeRead {
			return slices.ContainsFunc(request.Words(), isOwnTable)
		}
		writes := slices.ContainsFunc(request.WritingStatements(), func(statement label.Label) bool { return slices.ContainsFunc(statement.Words(), isOwnTable) })
		hasWrittenByConn[conn] = hasWrittenByConn[conn] || writes
		if at == scenario.BeforeCommit {
			return hasWrittenByConn[conn] && request.MayCommitBlock()
		}
		return writes
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// indexOrders returns the orders that a scenario places, by their names.
func indexOrders(s scenario.Scenario) map[string]scenario.Order {
	orderByName := map[string]scenario.Order{}
	for step := range s.SingleSteps() {
		if step.Place != nil {
			orderByName[step.Place.Order] = *step.Place
		}
	}
	return orderByName
}

// describe names the request in a message.
func (r request) describe() string { return r.driverOp() + " " + r.order.Order }
