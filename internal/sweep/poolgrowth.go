package sweep

import (
	"context"
	"runtime"
	"time"
)

// This file decides when a pool gets one more job, and starts it.

const (
	// maxJobsPerCPU is the maximum number of jobs per CPU, even on an idle machine. A target that only waits still
	// uses some CPU time for polling.
	maxJobsPerCPU = 16
	// slowStartTime is the processor time from which a role's start counts as slow. Cheaper starts are over before
	// the load that they cause can be measured.
	slowStartTime = time.Second
	// costlyBootTime is the processor time of a boot from which a further job must have a processor to itself.
	costlyBootTime = 2 * time.Second
)

// JobLimit returns the most jobs that a pool grows to on a machine with so many CPUs.
func JobLimit(cpus int) int { return min(MaxJobs, maxJobsPerCPU*cpus) }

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
