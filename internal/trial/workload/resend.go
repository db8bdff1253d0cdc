package workload

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

// This file sends a route's request again. The commit log counts all copies together, so none has to wait for an earlier one.

// IsServed reports whether the app has answered a copy of the request with a success.
func (w *Workload) IsServed() bool {
	return slices.ContainsFunc(history.NewView(w.Recorder.History()).AnswersToCopies(), history.IsServed)
}

// SendAgain sends one more copy of the order's request, and waits for the answer.
func (w *Workload) SendAgain(ctx context.Context, order string) error {
	requests, err := w.beginOperations(ctx, order, []string{history.OpPlace}, true, true)
	if len(requests) > 0 {
		w.client.call(ctx, faults.App.Instance(0), requests[0])
	}
	return err
}

// sendAgainIfDue leaves out the copy that follows a success, if that copy would be a second order, or would finish the work that
// a fault has interrupted. A real sender would not be there to do that.
func (w *Workload) sendAgainIfDue(ctx context.Context, order string) error {
	if w.IsServed() {
		if w.Limits.HasFaults || w.Commits.Route.Route.KeyKind() == "" {
			return nil
		}
		if err := w.AwaitWorkOfRequest(ctx); err != nil { // so the recording shows that work as a trial with a fault has it
			return err
		}
	}
	return w.SendAgain(ctx, order)
}

// tablesToHold recognizes the tables at whose write the first request of a race waits. A request with a key may first write its
// record of that key, and must be held before that.
func (w *Workload) tablesToHold(o *history.Operation, at scenario.RacePoint) func(word string) bool {
	switch {
	case w.Commits.Route == nil:
		return o.ReadsTable
	case at == scenario.BeforeRead:
		return w.Commits.Route.Route.Resend.HasAmountIn
	case at == scenario.BeforeCommit:
		return w.Commits.Route.Route.Resend.IsJudgedTable
	}
	return w.Commits.Route.Route.Writes
}
