package sweep

import (
	"context"
	"log/slog"
	"math/bits"
	"runtime"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/parallel"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// MaxJobs is the maximum number of parallel jobs in one run. Each job has its own servers.
	MaxJobs = 64
	// maxJobsPerCPU is the maximum number of jobs per CPU, even on an idle machine. A target that only waits still
	// uses some CPU time for polling.
	maxJobsPerCPU = 16
	// pollInterval is how often a run checks for a free job, or for work.
	pollInterval = 10 * time.Millisecond
)

// Job executes one trial at a time on its own servers. Outside tests it is a *[trial.Job].
type Job interface {
	Execute(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, o trial.Options) (trial.Outcome, error)
}

// Pool assigns the jobs of a run to its workers. The pool always allows len(Jobs) trials at the same time. It
// allows more trials, and starts more jobs, only while the machine has free capacity.
type Pool struct {
	// Jobs are the jobs that the run starts with.
	Jobs []Job
	// HasCapacity reports whether the machine can take one more busy job. If it is nil, no job is added.
	HasCapacity func() bool
	// StartJob starts one more job. The returned function stop shuts down the job's servers. StartJob may return a
	// stop function together with an error.
	StartJob func(ctx context.Context) (job Job, stop func() error, err error)
	Log      *slog.Logger

	pendingJobStarts  sync.WaitGroup
	mu                sync.Mutex
	busyJobsBitmask   uint64 // bit i is set while job i is busy
	addedJobs         []Job
	stopFuncs         []func() error
	peakAddedJobCount int  // the highest number of added jobs so far
	startingJobCount  int  // the number of jobs whose servers are still starting
	hasJobStartFailed bool // if true, the pool starts no more jobs
}

// Acquire implements [parallel.Pool].
func (p *Pool) Acquire(ctx context.Context) (worker int, ok bool) {
	for ; ctx.Err() == nil; time.Sleep(pollInterval) {
		if worker, ok = p.tryAcquire(ctx); ok {
			break
		}
	}
	return worker, ok
}

// tryAcquire takes an idle job if the machine has capacity for one more trial. If no job is idle, tryAcquire
// starts a new job in the background.
func (p *Pool) tryAcquire(ctx context.Context) (worker int, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	busy, cpus := bits.OnesCount64(p.busyJobsBitmask), runtime.GOMAXPROCS(0)
	if busy >= len(p.Jobs) && (p.HasCapacity == nil || !p.HasCapacity()) {
		return 0, false
	}
	worker, ok = p.takeIdleJob(-1)
	if !ok && !p.hasJobStartFailed && p.startingJobCount < cpus && busy+p.startingJobCount < min(MaxJobs, maxJobsPerCPU*cpus) {
		p.startingJobCount++
		p.pendingJobStarts.Go(func() { p.addJob(ctx) })
	}
	return worker, ok
}

// takeIdleJob marks an idle job as busy. The caller holds the lock.
func (p *Pool) takeIdleJob(except int) (worker int, ok bool) {
	for worker := range len(p.Jobs) + len(p.addedJobs) {
		if worker != except && p.busyJobsBitmask&(1<<worker) == 0 {
			p.busyJobsBitmask |= 1 << worker
			return worker, true
		}
	}
	return 0, false
}

// Release implements [parallel.Pool].
func (p *Pool) Release(worker int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.busyJobsBitmask &^= 1 << worker
}

func (p *Pool) jobOfWorker(worker int) Job {
	if worker < len(p.Jobs) {
		return p.Jobs[worker]
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.addedJobs[worker-len(p.Jobs)]
}

// borrowIdleWorkers returns at most n workers: the caller's own worker, followed by idle workers. The returned
// function releases only the borrowed workers.
func (p *Pool) borrowIdleWorkers(own, n int) (workers []int, release func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for workers = []int{own}; len(workers) < n; {
		other, ok := p.takeIdleJob(own)
		if !ok {
			break
		}
		workers = append(workers, other)
	}
	return workers, func() {
		for _, other := range workers[1:] {
			p.Release(other)
		}
	}
}

// addJob starts one more job. If that fails, the run goes on with the jobs that it has.
func (p *Pool) addJob(ctx context.Context) {
	job, stop, err := p.StartJob(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.startingJobCount--
	if stop != nil {
		p.stopFuncs = append(p.stopFuncs, stop)
	}
	if err == nil {
		p.addedJobs = append(p.addedJobs, job)
		p.peakAddedJobCount = max(p.peakAddedJobCount, len(p.addedJobs))
	} else if ctx.Err() == nil {
		p.hasJobStartFailed = true
		p.Log.Warn("no more jobs are added", "error", err)
	}
}

// StopAddedJobs stops the servers of the jobs that the pool has added during the run.
func (p *Pool) StopAddedJobs() error {
	p.pendingJobStarts.Wait()
	stops := p.stopFuncs
	p.addedJobs, p.stopFuncs = nil, nil
	return parallel.All(len(stops), func(i int) error { return stops[i]() })
}
