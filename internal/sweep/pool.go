package sweep

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/parallel"
)

const (
	// MaxJobs is the maximum number of parallel jobs in one run. Each job has its own database server.
	MaxJobs = 64
	// capacityInterval is how often a pool looks at the machine's capacity, whose changes wake nobody.
	capacityInterval = 10 * time.Millisecond
)

// Pool assigns the jobs of a run to its workers. It allows a base number of trials at the same time, and more only
// while the machine has free capacity. If the target is slow to start, a trial also needs free capacity while other
// starts are under way. The pool decides only when a trial begins, so no verdict depends on it.
type Pool struct {
	// Jobs are the jobs that the run starts with.
	Jobs []Job
	// BaseJobCount is how many trials may run even on a busy machine, if that is more than len(Jobs). The pool starts
	// the missing jobs in the background.
	BaseJobCount int
	// HasCapacity reports whether the machine can take one more busy job. If it is nil, the machine never can.
	HasCapacity func() bool
	// HasFixedSize is true if the user has chosen the number of jobs. No trial then waits for the starts of another.
	HasFixedSize bool
	// Starts returns how many of the target's processes are starting, and the processor time that the slowest role needs
	// for a start, or 0 if that is not known yet. It may be nil.
	Starts func() (underWay int, needed time.Duration)
	// BootCost returns the processor time for a start of all roles, and IdleTime the time that the processors have been idle while a trial
	// was waiting for a job. Both may be nil.
	BootCost, IdleTime func() time.Duration
	// StartJob starts one more job. The returned function stop gives up the job's servers. StartJob may return a
	// stop function together with an error.
	StartJob func(ctx context.Context) (job Job, stop func() error, err error)
	Log      *slog.Logger

	wakeUp          wakeUp // a job has become free
	backgroundTasks sync.WaitGroup
	mu              sync.Mutex
	// background ends when the added jobs are stopped. A job that is being started thus outlasts the phase that asked for it.
	background        context.Context
	endBackground     context.CancelFunc
	busyJobsBitmask   uint64        // bit i is set while job i is busy
	wantedJobs        []int         // the lent jobs that their workers are waiting for
	lastBegunAt       time.Time     // when the latest trial or the latest start of a job began
	spentIdleTime     time.Duration // the part of IdleTime that has paid for jobs
	addedJobs         []Job
	stopFuncs         []func() error
	peakAddedJobCount int  // the highest number of added jobs so far
	startingJobCount  int  // the number of jobs whose servers or schema are not ready yet
	hasJobStartFailed bool // if true, the pool starts no more jobs
}

// Acquire implements [parallel.Pool].
func (p *Pool) Acquire(ctx context.Context) (worker int, ok bool) {
	p.beginBackground(ctx)
	for ctx.Err() == nil {
		changed := p.wakeUp.next()
		if worker, ok = p.tryAcquire(); ok {
			break
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-time.After(capacityInterval):
		}
	}
	return worker, ok
}

// tryAcquire takes an idle job if one more trial may begin. If no job is idle, tryAcquire starts a new job in the
// background.
func (p *Pool) tryAcquire() (worker int, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	claimed := 0
	for worker := range p.jobCount() {
		if !p.isFree(worker) {
			claimed++
		}
	}
	if claimed == p.jobCount() {
		claimed += p.startingJobCount
	}
	if !p.allowsOneMore(claimed) {
		return 0, false
	}
	if worker, ok = p.takeIdleJob(-1); ok {
		p.lastBegunAt = time.Now()
	} else if p.jobCount()+p.startingJobCount < p.baseJobCount() || p.payForJob() {
		p.startJob()
	}
	return worker, ok
}

// jobCount returns the number of jobs that are ready. The caller holds the lock.
func (p *Pool) jobCount() int { return len(p.Jobs) + len(p.addedJobs) }

// takeIdleJob marks an idle job as busy. The caller holds the lock.
func (p *Pool) takeIdleJob(except int) (worker int, ok bool) {
	for worker := range p.jobCount() {
		if worker != except && p.isFree(worker) {
			p.busyJobsBitmask |= 1 << worker
			return worker, true
		}
	}
	return 0, false
}

func (p *Pool) isBusy(worker int) bool { return p.busyJobsBitmask&(1<<worker) != 0 }

func (p *Pool) isFree(worker int) bool {
	return !p.isBusy(worker) && !slices.Contains(p.wantedJobs, worker)
}

// lendJob lets other trials use the worker's job during the call of wait, and returns when the worker has it back.
func (p *Pool) lendJob(worker int, wait func()) {
	p.Release(worker)
	wait()
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.wantedJobs = append(p.wantedJobs, worker); p.isBusy(worker); p.mu.Lock() {
		changed := p.wakeUp.next()
		p.mu.Unlock()
		<-changed
	}
	i := slices.Index(p.wantedJobs, worker)
	p.wantedJobs = slices.Delete(p.wantedJobs, i, i+1)
	p.busyJobsBitmask |= 1 << worker
}

// Release implements [parallel.Pool].
func (p *Pool) Release(worker int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.wakeUp.notify()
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

// StopAddedJobs cancels the jobs that are being started, ends all standing systems, and gives up the servers of the added jobs.
// No trial may be running.
func (p *Pool) StopAddedJobs() error {
	if p.endBackground != nil {
		p.endBackground()
	}
	p.backgroundTasks.Wait()
	// A job whose schema step has failed is nil.
	jobs, stops := slices.DeleteFunc(slices.Concat(p.Jobs, p.addedJobs), func(j Job) bool { return j == nil }), p.stopFuncs
	p.background, p.addedJobs, p.stopFuncs = nil, nil, nil
	err := parallel.All(len(jobs), func(i int) error { return jobs[i].EndSystem() })
	return errors.Join(err, parallel.All(len(stops), func(i int) error { return stops[i]() }))
}
