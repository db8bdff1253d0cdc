package harness

import (
	"context"
	"errors"
	"iter"
	"runtime"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/search"
	"github.com/outboxtest/outboxtest/internal/stack"
)

const (
	// lookEvery is how often a run looks for a free job, or for work.
	lookEvery = 10 * time.Millisecond
	// jobsEach bounds the jobs for each processor: a system that waits still polls.
	jobsEach = 16
)

// crew knows which jobs of a run are at work. As many as the run began with always may be. More are put
// to work, and added, only while the machine has room: so their number falls again when it has none.
// The zero value is ready.
type crew struct {
	mu      sync.Mutex
	busy    [maxJobs]bool
	working int
	added   []executor
	stacks  []*stack.Stack // of those
	were    int            // how many were dismissed
	coming  int            // jobs whose servers are starting
	full    bool           // one could not be added
}

// job is the executor of a worker.
func (r *run) job(worker int) executor {
	if worker < len(r.jobs) {
		return r.jobs[worker]
	}
	r.crew.mu.Lock()
	defer r.crew.mu.Unlock()
	return r.crew.added[worker-len(r.jobs)]
}

// each gives every thing, in order, to the next job that may work. It returns when all are done: with the
// first error, after which none is begun, or with nil when that was [search.ErrStop].
func each[T any](ctx context.Context, r *run, things iter.Seq[T], do func(ctx context.Context, worker int, thing T) error) error {
	var working, adding sync.WaitGroup
	defer adding.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	for thing := range things {
		worker, hired := r.hire(ctx, &adding)
		if !hired {
			break
		}
		working.Go(func() {
			defer r.release(worker)
			if err := do(ctx, worker, thing); err != nil {
				cancel(err)
			}
		})
	}
	working.Wait()
	if err := context.Cause(ctx); !errors.Is(err, search.ErrStop) {
		return err
	}
	return nil
}

// hire waits for a job that may work, until the context ends.
func (r *run) hire(ctx context.Context, adding *sync.WaitGroup) (worker int, hired bool) {
	c, processors := &r.crew, runtime.GOMAXPROCS(0)
	for ; ctx.Err() == nil; time.Sleep(lookEvery) {
		c.mu.Lock()
		if c.working < len(r.jobs) || r.session.hasRoom() {
			worker, hired = r.idleJob(-1)
			if !hired && !c.full && c.coming < processors && c.working+c.coming < min(maxJobs, jobsEach*processors) {
				c.coming++
				adding.Go(func() { r.addJob(ctx) })
			}
		}
		c.mu.Unlock()
		if hired {
			break
		}
	}
	return worker, hired
}

// idleJob puts a job to work that has none. The crew is locked.
func (r *run) idleJob(except int) (worker int, found bool) {
	for worker := range len(r.jobs) + len(r.crew.added) {
		if worker != except && !r.crew.busy[worker] {
			r.crew.busy[worker] = true
			r.crew.working++
			return worker, true
		}
	}
	return 0, false
}

func (r *run) release(workers ...int) {
	r.crew.mu.Lock()
	defer r.crew.mu.Unlock()
	for _, worker := range workers {
		r.crew.busy[worker] = false
		r.crew.working--
	}
}

// borrow returns a worker with others that have nothing to do, n in all at most. The caller has
// the worker itself, and gives back the others.
func (r *run) borrow(worker, n int) (workers []int, giveBack func()) {
	r.crew.mu.Lock()
	defer r.crew.mu.Unlock()
	for workers = []int{worker}; len(workers) < n; {
		other, found := r.idleJob(worker)
		if !found {
			break
		}
		workers = append(workers, other)
	}
	return workers, func() { r.release(workers[1:]...) }
}

// addJob starts the servers of one more job. A run that cannot goes on with the jobs that it has.
func (r *run) addJob(ctx context.Context) {
	var job executor
	st, err := r.session.startStack(ctx, r.session.stacks[0].Broker.Kind())
	if err == nil {
		job, err = r.session.job(ctx, r.target, st)
	}
	c := &r.crew
	c.mu.Lock()
	defer c.mu.Unlock()
	c.coming--
	c.stacks = append(c.stacks, st)
	if err == nil {
		c.added = append(c.added, job)
	} else if ctx.Err() == nil {
		c.full = true
		r.options.Log.Warn("no more jobs are added", "error", err)
	}
}

// dismiss ends the servers of the jobs that were added.
func (c *crew) dismiss() error {
	stacks := c.stacks
	c.were, c.added, c.stacks = max(c.were, len(c.added)), nil, nil
	return closeStacks(stacks)
}
