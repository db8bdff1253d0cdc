package parallel

import (
	"context"
	"time"
)

// computeGrace is how long a computation may go on after its context has ended. Most computations take milliseconds,
// so an interrupted run still reports what its last trials found.
const computeGrace = time.Second

// Compute returns the result of a computation that does not watch the context. If the context ends and the
// computation does not end soon after it, Compute returns the context's error and leaves the computation running. The
// computation must therefore change nothing that other code reads.
func Compute[T any](ctx context.Context, compute func() T) (T, error) {
	return AbandonAfter(ctx, computeGrace, func() (T, error) { return compute(), nil })
}

// AbandonAfter calls do and waits for its results, but for no longer than grace once the context has ended. It then
// returns the context's error, and leaves the call running.
func AbandonAfter[T any](ctx context.Context, grace time.Duration, do func() (T, error)) (T, error) {
	var value, none T
	done := make(chan error, 1)
	go func() {
		var err error
		value, err = do()
		done <- err
	}()
	select {
	case err := <-done:
		return value, err
	case <-ctx.Done():
	}
	select {
	case err := <-done:
		return value, err
	case <-time.After(grace):
		return none, ctx.Err()
	}
}
