// Package parallel runs functions concurrently, and waits for all of them. It also lets a caller stop waiting for
// a function that cannot be cancelled.
package parallel

import (
	"cmp"
	"context"
	"errors"
	"sync"
)

// ErrStop is the error that a callback returns to end [While] or [Times] early. While and Times then return nil.
var ErrStop = errors.New("stop")

// Pool is a set of workers that callers acquire and release. The workers are numbered from 0.
type Pool interface {
	// Acquire waits for a worker. It returns false when the context has ended.
	Acquire(ctx context.Context) (worker int, ok bool)
	Release(worker int)
}

// While calls the function do for i = 0, 1, 2 and so on, as long as more(i) is true. Each call runs on the next
// free worker. While returns when all calls have ended. If a call fails, While cancels the other calls and returns
// the first error.
func While(ctx context.Context, p Pool, more func(i int) bool, do func(ctx context.Context, worker, i int) error) error {
	var calls sync.WaitGroup
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	for i := 0; more(i); i++ {
		worker, ok := p.Acquire(ctx)
		if !ok {
			break
		}
		calls.Go(func() {
			defer p.Release(worker)
			if err := do(ctx, worker, i); err != nil {
				cancel(err)
			}
		})
	}
	calls.Wait()
	if err := context.Cause(ctx); !errors.Is(err, ErrStop) {
		return err
	}
	return nil
}

// Times is like [While], but makes n calls.
func Times(ctx context.Context, p Pool, n int, do func(ctx context.Context, worker, i int) error) error {
	return While(ctx, p, func(i int) bool { return i < n }, do)
}

// All runs n calls concurrently and waits for all of them, even if one fails. If several calls fail, All returns
// the error of the call with the lowest index.
func All(n int, do func(i int) error) error {
	errs := make([]error, n)
	var calls sync.WaitGroup
	for i := range n {
		calls.Go(func() { errs[i] = do(i) })
	}
	calls.Wait()
	return cmp.Or(errs...)
}

// FixedPool returns a pool that always has n workers.
func FixedPool(n int) Pool {
	idle := make(fixedPool, n)
	for worker := range n {
		idle <- worker
	}
	return idle
}

// fixedPool is a channel that contains the numbers of the idle workers.
type fixedPool chan int

// Acquire waits for an idle worker. Acquire does not watch ctx while it waits, because every busy worker stops and
// is released when ctx ends.
func (p fixedPool) Acquire(ctx context.Context) (int, bool) {
	worker := <-p
	return worker, ctx.Err() == nil
}

func (p fixedPool) Release(worker int) { p <- worker }
