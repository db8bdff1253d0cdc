package trial

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/wait"
)

// ErrGivenUp is the error of a trial that was cancelled because [Options.ShouldGiveUp] returned true. The history
// of such a trial must not be judged.
var ErrGivenUp = errors.New("the trial was given up")

// runUnlessGivenUp calls the function do, which may take minutes. If [Options.ShouldGiveUp] returns true meanwhile, it
// cancels the whole trial, so that no start, fault or cleanup waits for the target any longer. The context that do
// gets ends when do returns.
func (t *trial) runUnlessGivenUp(ctx context.Context, isOverdue func() bool, do func(context.Context) error) error {
	const interval = 250 * time.Millisecond
	var asking sync.WaitGroup
	step, endStep := context.WithCancel(ctx)
	defer endStep()
	asking.Go(func() {
		for t.options.ShouldGiveUp != nil && wait.Sleep(step, interval) == nil {
			if t.options.ShouldGiveUp(t.options.TreatDeliveryAsOverdue || isOverdue()) {
				t.cancel(ErrGivenUp)
			}
		}
	})
	err := do(step)
	endStep()
	asking.Wait()
	if errors.Is(context.Cause(ctx), ErrGivenUp) {
		return ErrGivenUp
	}
	return err
}
