package harness

import (
	"context"
	"math/bits"
	"runtime"
	"sync"
	"time"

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
	mu     sync.Mutex
	busy   uint64 // a bit for each of [maxJobs]
	adding sync.WaitGroup
	added  []executor
	stacks []*stack.Stack // of those
	were   int            // how many were dismissed
	coming int            // jobs whose servers are starting
	full   bool           // one could not be added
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

func (r *run) hire(ctx context.Context) (worker int, hired bool) {
	c, processors := &r.crew, runtime.GOMAXPROCS(0)
	for ; ctx.Err() == nil; time.Sleep(lookEvery) {
		c.mu.Lock()
		if working := bits.OnesCount64(c.busy); working < len(r.jobs) || r.session.hasRoom() {
			worker, hired = r.idleJob(-1)
			if !hired && !c.full && c.coming < processors && working+c.coming < min(maxJobs, jobsEach*processors) {
				c.coming++
				c.adding.Go(func() { r.addJob(ctx) })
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
		if worker != except && r.crew.busy&(1<<worker) == 0 {
			r.crew.busy |= 1 << worker
			return worker, true
		}
	}
	return 0, false
}

func (r *run) release(worker int) {
	r.crew.mu.Lock()
	defer r.crew.mu.Unlock()
	r.crew.busy &^= 1 << worker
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
	return workers, func() {
		for _, other := range workers[1:] {
			r.release(other)
		}
	}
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
	c.adding.Wait()
	stacks := c.stacks
	c.were, c.added, c.stacks = max(c.were, len(c.added)), nil, nil
	return closeStacks(stacks)
}
