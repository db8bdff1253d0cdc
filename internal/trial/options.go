package trial

import (
	"context"
	"errors"
	"sync"
	"time"
)

// ErrGivenUp is the end of a trial that [Options.ShouldGiveUp] asked for. Its history judges nothing.
var ErrGivenUp = errors.New("the trial was given up")

// Options says how a scenario is executed. The zero value proves what it finds.
type Options struct {
	// Recheck asks whether a violation comes back that a trial has proven already: what is missing
	// passes for lost after a fifth of the time that a proof takes. No verdict of the target's may
	// come of such a trial, nor may its history be shown.
	Recheck bool
	// FullAckWait leaves the broker all the time until it delivers again that the consumers ask for.
	// Other trials shorten that time to a second, which proves no violation.
	FullAckWait bool
	// WaitForFirstPoll has the first order come when the relays have looked for one, as in a recorded run.
	// That is for a fault which found nothing to strike: a relay may take up what is there at its
	// start by other messages than what comes later.
	WaitForFirstPoll bool
	// WantSegment, if set, makes the scenario's Segments an offer: it is asked before each, by its index,
	// whether that one is to be played. A segment whose fault finds nothing to strike then counts as
	// one without a fault. The history is that of [Outcome.Played].
	WantSegment func(segment int) bool
	// ShouldGiveUp, if set, is asked now and then, from another goroutine, until the outbox has drained.
	// Overdue tells that an event or an effect is missing, and has been for longer than the target promises.
	ShouldGiveUp func(overdue bool) bool
	// StartOverdue: the trial is to settle what an earlier one has seen, and counts as overdue from its start.
	StartOverdue bool
}

// unlessGivenUp does the part of a trial that may take minutes.
func (t *trial) unlessGivenUp(ctx context.Context, do func(context.Context) error) error {
	const askEvery = 250 * time.Millisecond
	var asking sync.WaitGroup
	ctx, cancel := context.WithCancelCause(ctx)
	asking.Go(func() {
		for t.ShouldGiveUp != nil && sleep(ctx, askEvery) == nil {
			if t.ShouldGiveUp(t.StartOverdue || t.overdue.Load()) {
				cancel(ErrGivenUp)
			}
		}
	})
	err := do(ctx)
	cancel(nil)
	asking.Wait()
	if errors.Is(context.Cause(ctx), ErrGivenUp) {
		return ErrGivenUp
	}
	return err
}
