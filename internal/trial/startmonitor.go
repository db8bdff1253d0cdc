package trial

import (
	"cmp"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// StartMonitor follows the process starts in all trials of a run, restarts included. A start lasts until the process
// is ready, or until its first connection if it has no readiness rule. A StartMonitor is safe for concurrent use.
type StartMonitor struct {
	processorTime func(pid int) time.Duration // [proc.ProcessorTime], except in tests

	mu         sync.Mutex
	underWay   map[instanceOfTrial]*processStart
	costByRole map[faults.Role]time.Duration
}

type instanceOfTrial struct {
	trial    *trial
	instance string
}

type processStart struct {
	begunAt      time.Time
	hasReadyRule bool
	pid          int // 0 for a container
}

// NewStartMonitor returns a monitor that has seen no start.
func NewStartMonitor() *StartMonitor {
	return &StartMonitor{processorTime: proc.ProcessorTime, underWay: map[instanceOfTrial]*processStart{}, costByRole: map[faults.Role]time.Duration{}}
}

// Status returns how many processes are starting, and the cost of the most expensive role's start. The cost is the
// processor time of the role's first start, which does not grow on a busy machine. Where that time cannot be read, as
// for a container, the cost is the duration of that start. It is 0 until a start has ended.
func (m *StartMonitor) Status() (underWay int, cost time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range m.costByRole {
		cost = max(cost, d)
	}
	return len(m.underWay), cost
}

// BootCost returns what one start of each role costs, as far as that is known.
func (m *StartMonitor) BootCost() (cost time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range m.costByRole {
		cost += d
	}
	return cost
}

// observeLaunch takes note of the id of a process that is starting on this machine.
func (m *StartMonitor) observeLaunch(t *trial, id faults.Instance, pid int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if start := m.underWay[instanceOfTrial{t, id.String()}]; start != nil {
		start.pid = pid
	}
}

// observeProcess takes note of a change in a process's life. A nil change is ignored.
func (m *StartMonitor) observeProcess(t *trial, p *properties.Process) {
	if p == nil {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	switch key := (instanceOfTrial{t, p.Instance}); {
	case p.What == history.ProcessStarted:
		m.underWay[key] = &processStart{begunAt: time.Now(), hasReadyRule: p.HasReadyRule}
	case p.What == history.ProcessReady:
		m.finishStart(key)
	case p.Ended():
		delete(m.underWay, key)
	}
}

// observeWire takes note of what a proxy saw.
func (m *StartMonitor) observeWire(t *trial, o wire.Observation) {
	if o.Kind != wire.Open {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	key := instanceOfTrial{t, o.Link.Instance.String()}
	if start := m.underWay[key]; start != nil && !start.hasReadyRule {
		m.finishStart(key)
	}
}

// finishStart ends the instance's start, if one is under way. The caller holds the lock.
func (m *StartMonitor) finishStart(key instanceOfTrial) {
	start, role := m.underWay[key], history.RoleOf(key.instance)
	delete(m.underWay, key)
	if _, isKnown := m.costByRole[role]; isKnown || start == nil {
		return
	}
	var used time.Duration
	if start.pid != 0 {
		used = m.processorTime(start.pid)
	}
	m.costByRole[role] = cmp.Or(used, time.Since(start.begunAt))
}
