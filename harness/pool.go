package harness

import (
	"context"
	"errors"
	"iter"
	"sync"
)

// errStop ends [each] early, without an error.
var errStop = errors.New("stop")

// pool has jobs, which are numbered from 0.
type pool interface {
	// hire waits for a job that may work, until the context ends.
	hire(ctx context.Context) (worker int, hired bool)
	release(worker int)
}

// each gives every thing, in order, to the next job that may work. It returns when all are done: with the
// first error, after which none is begun, or with nil when that was [errStop].
func each[T any](ctx context.Context, p pool, things iter.Seq[T], do func(ctx context.Context, worker int, thing T) error) error {
	var working sync.WaitGroup
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	for thing := range things {
		worker, hired := p.hire(ctx)
		if !hired {
			break
		}
		working.Go(func() {
			defer p.release(worker)
			if err := do(ctx, worker, thing); err != nil {
				cancel(err)
			}
		})
	}
	working.Wait()
	if err := context.Cause(ctx); !errors.Is(err, errStop) {
		return err
	}
	return nil
}

// idlers is a pool that never grows.
type idlers chan int

func fixed(n int) idlers {
	p := make(idlers, n)
	for worker := range n {
		p <- worker
	}
	return p
}

// hire need not watch the context: every job at work does.
func (p idlers) hire(ctx context.Context) (worker int, hired bool) {
	worker = <-p
	return worker, ctx.Err() == nil
}

func (p idlers) release(worker int) { p <- worker }

func upTo(n int) iter.Seq[int] {
	return func(yield func(int) bool) {
		for i := range n {
			if !yield(i) {
				return
			}
		}
	}
}
