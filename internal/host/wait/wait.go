// Package wait has the sleep functions of polling loops. They return early when their context ends.
package wait

import (
	"context"
	"time"
)

// Sleep waits for d. It returns the context's error if the context ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// UntilNextPoll waits between two iterations of a polling loop, until the channel is closed or a short time has
// passed. The function always sleeps a little, so that heavy traffic cannot make the loop use a whole CPU.
func UntilNextPoll(ctx context.Context, changed <-chan struct{}) error {
	const minPause, maxPause = 2 * time.Millisecond, 25 * time.Millisecond
	if err := Sleep(ctx, minPause); err != nil {
		return err
	}
	select {
	case <-changed:
	case <-time.After(maxPause):
	case <-ctx.Done():
	}
	return ctx.Err()
}
