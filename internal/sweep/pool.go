package sweep

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	// MaxJobs is the maximum number of parallel jobs in one run. Each job has its own database server.
	MaxJobs = 64
	// maxJobsPerCPU is the maximum number of jobs per CPU, even on an idle machine. A target that only waits still
	// uses some CPU time for polling.
	maxJobsPerCPU = 16
	// capacityInterval is how often a pool looks at the machine's capacity, whose changes wake nobody.
	capacityInterval = 10 * time.Millisecond
	// slowStartTime is the processor time from which a role's start counts as slow. Cheaper starts are over before
	// the load that they cause can be measured.
	slowStartTime = time.Second
	// costlyBootTime is the processor time of a boot from which a further job must have a processor to itself.
	costlyBootTime = 2 * time.Second
)

// JobLimit returns the most jobs that a pool grows to on a machine with so many CPUs.
func JobLimit(cpus int) int { return min(MaxJobs, maxJobsPerCPU*cpus) }

// Job executes one trial at a time on its own servers. Outside tests it is a *[trial.Job].
type Job interface {
	Execute(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, o trial.Options) (trial.Outcome, error)
	// WhyNotApplicable says why the scenario cannot run with the job's target and servers, or returns "".
	WhyNotApplicable(s scenario.Scenario) string
	// EndSystem ends the processes that the last trial has left running.
	EndSystem() error
}

// CreateJobs fills Pool.Jobs by calling create for each of them, in parallel. The time budget ends these calls, because
// the schema step may start the target. That is no error: the run then executes no trial, and its verdict is unknown.
func (r *Run) CreateJobs(ctx context.Context, create func(ctx context.Context, i int) (Job, error)) error {
	limited, jobs := ctx, r.Pool.Jobs
	var budget Budget
	// Random scenarios have their own time, so they need the jobs in any case.
	if o := r.Options; o.Budget > 0 && !o.explores() {
		var cancel context.CancelFunc
		budget = NewBudget(o.Budget, r.startedAt)
		limited, cancel = context.WithDeadline(ctx, budget.deadline)
		defer cancel()
	}
	err := parallel.All(len(jobs), func(i int) (err error) {
		jobs[i], err = create(limited, i)
		return err
	})
	// A dial can time out at the deadline before the context has ended, so only the clock tells whether the budget is the cause.
	if err == nil || !budget.isUsedUp() || ctx.Err() != nil {
		return err
	}
	r.Pool = &Pool{Jobs: []Job{jobWithoutSchema{}}}
	return nil
}

// jobWithoutSchema stands for the jobs whose schema step the time budget has ended.
type jobWithoutSchema struct{}

// Execute implements [Job].
func (jobWithoutSchema) Execute(context.Context, scenario.Scenario, *properties.Baseline, trial.Options) (trial.Outcome, error) {
	return trial.Outcome{}, trial.ErrGivenUp
}

// WhyNotApplicable implements [Job].
func (jobWithoutSchema) WhyNotApplicable(scenario.Scenario) string { return "" }

// EndSystem implements [Job].
func (jobWithoutSchema) EndSystem() error { return nil }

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

// beginBackground lets the pool start jobs, until [Pool.StopAddedJobs] is called.
func (p *Pool) beginBackground(ctx context.Context) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.background != nil {
		return
	}
	background, cancel := context.WithCancel(context.WithoutCancel(ctx))
	p.background, p.endBackground = background, cancel
	if p.BaseJobCount > len(p.Jobs) {
		p.backgroundTasks.Go(func() {
			for background.Err() == nil && p.startBaseJobEarly() {
				time.Sleep(capacityInterval)
			}
		})
	}
}

// startBaseJobEarly uses the time in which the first trial leaves processors idle, so that the next trials find their
// jobs ready. It reports whether it should be called again. A slow target gets its jobs only when trials wait for
// them, because the schema step may start that target too.
func (p *Pool) startBaseJobEarly() (callAgain bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	underWay, needed := p.starts()
	if p.jobCount()+p.startingJobCount >= p.baseJobCount() || needed >= slowStartTime || p.hasJobStartFailed {
		return false
	}
	if underWay == 0 && needed > 0 && p.hasCapacity() {
		p.startJob()
	}
	return true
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

// payForJob reports whether waiting has wasted as much processor time as one more job would cost: its boot, and about as much for its
// servers. A moment of idleness would not earn that back. The caller holds the lock.
func (p *Pool) payForJob() bool {
	if p.IdleTime == nil {
		return true
	}
	idle := p.IdleTime()
	if idle-p.spentIdleTime < 2*p.bootCost() {
		return false
	}
	p.spentIdleTime = idle
	return true
}

// baseJobCount returns how many trials may run on a busy machine.
func (p *Pool) baseJobCount() int {
	base := max(p.BaseJobCount, len(p.Jobs))
	if p.bootCost() >= costlyBootTime {
		return min(base, max(2, runtime.GOMAXPROCS(0)))
	}
	return base
}

func (p *Pool) bootCost() time.Duration {
	if p.BootCost == nil || p.HasFixedSize {
		return 0
	}
	return p.BootCost()
}

// allowsOneMore reports whether one more job may be put to work, if so many are already. The caller holds the lock.
func (p *Pool) allowsOneMore(claimed int) bool {
	// A JVM uses about two processors while it starts, because it compiles in the background.
	const cpusPerSlowStart = 2
	cpus := runtime.GOMAXPROCS(0)
	underWay, needed := p.starts()
	isSlow := needed >= slowStartTime
	isCrowded := isSlow && cpusPerSlowStart*(underWay+p.startingJobCount) >= cpus
	switch {
	case claimed == 0:
		return true
	case isSlow && time.Since(p.lastBegunAt) < time.Second/time.Duration(cpus):
		// The processes of the latest trial may not be running yet. So the capacity that is measured now is used up.
		p.hasCapacity()
		return false
	case claimed < p.baseJobCount() && !isCrowded:
		return true
	}
	return p.hasCapacity()
}

func (p *Pool) hasCapacity() bool { return p.HasCapacity != nil && p.HasCapacity() }

func (p *Pool) starts() (underWay int, needed time.Duration) {
	if p.Starts == nil || p.HasFixedSize {
		return 0, 0
	}
	return p.Starts()
}

// startCost returns the processor time that the slowest role needs for a start, or 0.
func (p *Pool) startCost() (needed time.Duration) {
	if p.Starts != nil {
		_, needed = p.Starts()
	}
	return needed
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

// startJob starts one more job in the background, unless a limit is reached. The caller holds the lock.
func (p *Pool) startJob() {
	ctx, cpus := p.background, runtime.GOMAXPROCS(0)
	if p.hasJobStartFailed || p.startingJobCount >= cpus || p.jobCount()+p.startingJobCount >= JobLimit(cpus) {
		return
	}
	p.startingJobCount++
	p.lastBegunAt = time.Now()
	p.backgroundTasks.Go(func() { p.addJob(ctx) })
}

// addJob starts one more job. If that fails, the run goes on with the jobs that it has.
func (p *Pool) addJob(ctx context.Context) {
	job, stop, err := p.StartJob(ctx)
	p.mu.Lock()
	defer p.mu.Unlock()
	defer p.wakeUp.notify()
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
