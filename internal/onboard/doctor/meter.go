package doctor

import (
	"cmp"
	"context"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// These constants control how the processor time of an idle target is measured. A JVM goes on compiling for a moment
// after its first order, so the measurement is repeated while the target is still busy.
const (
	idleWindow                     = 250 * time.Millisecond
	minIdleWindows, maxIdleWindows = 2, 12
	busyShare                      = 0.25
)

// cost is what some work takes on the clock and on the processors. A processor time of 0 is not known.
type cost struct{ wall, processor time.Duration }

func (c cost) plus(other cost) cost  { return cost{c.wall + other.wall, c.processor + other.processor} }
func (c cost) minus(other cost) cost { return cost{c.wall - other.wall, c.processor - other.processor} }

// startCounting returns a function that tells the cost of all that the harness and its child processes have done since.
func startCounting() func() cost {
	start, used := time.Now(), proc.ProcessorTime(os.Getpid())
	return func() cost {
		wall := time.Since(start)
		return cost{wall, cmp.Or(max(0, proc.ProcessorTime(os.Getpid())-used), wall)}
	}
}

// usage is what one trial has cost.
type usage struct {
	history []properties.Event
	// setup is the cost before the first process starts and after the last order. serving is the processor time in
	// between. Neither includes the processor time of the roles.
	setup   cost
	serving time.Duration
	// overlapped is true if another trial ran at the same time, so that setup and serving include its work.
	overlapped bool
	// processorByRole holds the processor time of each local process that ran at the end of the trial.
	processorByRole map[faults.Role][]time.Duration
	// jvmsByRole holds the JVMs of each role's first instance. A role has no entry if its processes cannot be seen.
	jvmsByRole map[faults.Role][]proc.Program
	// idleShare is the share of one processor that the roles, the servers and the harness use when there is no order.
	// It is measured in one trial only.
	idleShare float64
}

// meter measures the trials of a run. It is safe for concurrent use.
type meter struct {
	mu           sync.Mutex
	running      []*trialWatcher
	finished     []usage
	measuresIdle bool
}

// watchJobs measures all later trials of the pool. The pool then adds no job, because the start of that job's servers
// would count as the cost of a trial.
func (m *meter) watchJobs(pool *sweep.Pool) {
	pool.BaseJobCount, pool.HasCapacity = 0, nil
	for _, job := range pool.Jobs {
		if job, ok := job.(*trial.Job); ok {
			job.Watch = m.watchTrial
		}
	}
}

func (m *meter) measureIdleInNextTrial() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.measuresIdle = true
}

// trials returns the usage of each trial that reached the end of its workload.
func (m *meter) trials() []usage {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.finished)
}

func (m *meter) watchTrial() trial.Watcher {
	m.mu.Lock()
	defer m.mu.Unlock()
	w := &trialWatcher{meter: m, measuresIdle: m.measuresIdle, createdAt: time.Now()}
	w.lastReading = w.read()
	m.running, m.measuresIdle = append(m.running, w), false
	for _, each := range m.running {
		each.usage.overlapped = each.usage.overlapped || len(m.running) > 1
	}
	return w
}

// trialWatcher implements [trial.Watcher].
type trialWatcher struct {
	meter        *meter
	measuresIdle bool
	createdAt    time.Time
	lastReading  cost
	usage        usage
}

func (w *trialWatcher) read() cost { return cost{time.Since(w.createdAt), proc.OwnProcessorTime()} }

// lap returns the cost since the previous call.
func (w *trialWatcher) lap() cost {
	previous := w.lastReading
	w.lastReading = w.read()
	return w.lastReading.minus(previous)
}

func (w *trialWatcher) Starting() { w.usage.setup = w.lap() }

func (w *trialWatcher) Stopping(ctx context.Context, pidByInstance map[faults.Instance]int) {
	u := &w.usage
	u.processorByRole, u.jvmsByRole = map[faults.Role][]time.Duration{}, map[faults.Role][]proc.Program{}
	var ofRoles time.Duration
	for instance, pid := range pidByInstance {
		role, used := faults.Role(instance.Role).Base(), proc.ProcessorTime(pid)
		u.processorByRole[role], ofRoles = append(u.processorByRole[role], used), ofRoles+used
	}
	u.serving = max(0, w.lap().processor-ofRoles)
	for instance, pid := range pidByInstance {
		if instance.Index > 0 {
			continue
		}
		if jvms, isKnown := proc.ProgramsWithLibrary(pid, jvmLibrary); isKnown {
			u.jvmsByRole[faults.Role(instance.Role)] = jvms
		}
	}
	if w.measuresIdle {
		u.idleShare = w.measureIdleShare(ctx)
	}
	// The roles are about to end, and the later readings will not include their time.
	w.lap()
	for _, pid := range pidByInstance {
		w.lastReading.processor -= proc.ProcessorTime(pid)
	}
}

func (w *trialWatcher) measureIdleShare(ctx context.Context) float64 {
	var shares []float64
	for w.lap(); len(shares) < minIdleWindows || len(shares) < maxIdleWindows && slices.Min(shares) > busyShare; {
		select {
		case <-ctx.Done():
			return 0
		case <-time.After(idleWindow):
		}
		used := w.lap()
		shares = append(shares, max(0, used.processor.Seconds()/used.wall.Seconds()))
	}
	return slices.Min(shares)
}

func (w *trialWatcher) Ended(out trial.Outcome) {
	w.usage.history, w.usage.setup = out.History, w.usage.setup.plus(w.lap())
	m := w.meter
	m.mu.Lock()
	defer m.mu.Unlock()
	m.running = slices.DeleteFunc(m.running, func(other *trialWatcher) bool { return other == w })
	if w.usage.processorByRole != nil {
		m.finished = append(m.finished, w.usage)
	}
}
