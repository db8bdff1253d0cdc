package workload

import (
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// This file keeps the events of a step waiting, for an operation that the app takes only until they have gone on.

// HoldEvents keeps all events in the state until the hold is released.
func HoldEvents(b *wire.Board, publisher faults.Role, guests history.Guests, state manifest.EventState) *wire.MessageHold {
	if state == manifest.Unpublished {
		return b.HoldPublishes(publisher, guests.In(string(publisher)).Calls...)
	}
	return b.HoldMessages(func(link faults.Link, kind label.Kind, _ *frame.Message) bool {
		return guests.Runs(link.String(), faults.Consumer) && kind.MayDeliver()
	})
}

// waitingEvents is the zero value while no event is held.
type waitingEvents struct {
	hold  *wire.MessageHold
	state manifest.EventState
	// firstStep is the step before which the hold began.
	firstStep scenario.Step
}

func (e *waitingEvents) release() {
	if e.hold != nil {
		e.hold.Release()
	}
	*e = waitingEvents{}
}

// stateForNextStep returns the state in which the second of the steps needs the events of the first, or "".
func (w *Workload) stateForNextStep(steps []scenario.Step) manifest.EventState {
	if len(steps) < 2 || steps[0].Subject() != steps[1].Subject() {
		return ""
	}
	for _, one := range append([]scenario.Step{steps[1]}, steps[1].Race...) {
		if one.Do != nil && w.Operations[one.Do.Operation].While != "" {
			return w.Operations[one.Do.Operation].While
		}
	}
	return ""
}

// runFirstStep runs the first of the steps, and leaves its events waiting if the second needs that.
func (w *Workload) runFirstStep(ctx context.Context, pace scenario.Pace, steps []scenario.Step) error {
	if log := w.Commits.Route; log != nil && log.Route.While != "" { // its one step has both requests
		defer HoldEvents(w.Board, w.PublisherRole, w.Recorder.Guests, log.Route.While).Release()
	}
	if state := w.stateForNextStep(steps); state == "" {
		defer w.waiting.release()
	} else if w.waiting.hold == nil {
		w.waiting = waitingEvents{HoldEvents(w.Board, w.PublisherRole, w.Recorder.Guests, state), state, steps[0]}
	}
	return w.runStep(ctx, pace, steps[0])
}

// waitBetweenSteps lets a waiting event come as far as it may, so that every trial calls the operation in the same state.
func (w *Workload) waitBetweenSteps(ctx context.Context) (giveUp bool, _ error) {
	if w.waiting.hold == nil {
		return w.Drain.WaitBetweenSteps(ctx)
	}
	token := w.waiting.firstStep.Subject()
	if do := w.waiting.firstStep.Do; do != nil {
		token = manifest.TokenOf(do.Operation, token, 1)
	}
	return false, w.Drain.AwaitEvent(ctx, token, w.waiting.hold.IsHeld)
}

// mayBeTooLate reports whether the operation needs waiting events, and those of its prerequisite were free to go on.
func (w *Workload) mayBeTooLate(operation string) bool {
	o, first := w.Operations[operation], w.waiting.firstStep
	isHeldInTime := first.Place != nil || first.Do != nil && first.Do.Operation == o.After
	return o.While != "" && (o.While != w.waiting.state || !isHeldInTime)
}
