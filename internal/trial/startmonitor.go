package trial

import (
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// StartMonitor follows the process starts in all trials of a run, restarts included. A start lasts until the process
// is ready, or until its first connection if it has no readiness rule. A StartMonitor is safe for concurrent use.
type StartMonitor struct {
	mu             sync.Mutex
	underWay       map[instanceOfTrial]processStart
	quickestByRole map[string]time.Duration
}

type instanceOfTrial struct {
	trial    *trial
	instance string
}

type processStart struct {
	begunAt      time.Time
	hasReadyRule bool
}

// NewStartMonitor returns a monitor that has seen no start.
func NewStartMonitor() *StartMonitor {
	return &StartMonitor{underWay: map[instanceOfTrial]processStart{}, quickestByRole: map[string]time.Duration{}}
}

// Status returns how many processes are starting, and how long the slowest role needs for a start. That time is the
// role's quickest start so far, because other starts may have slowed down the rest. It is 0 until a start has ended.
func (m *StartMonitor) Status() (underWay int, needed time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, d := range m.quickestByRole {
		needed = max(needed, d)
	}
	return len(m.underWay), needed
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
		m.underWay[key] = processStart{time.Now(), p.HasReadyRule}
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
	if key := (instanceOfTrial{t, o.Link.Instance.String()}); !m.underWay[key].hasReadyRule {
		m.finishStart(key)
	}
}

// finishStart ends the instance's start, if one is under way. The caller holds the lock.
func (m *StartMonitor) finishStart(key instanceOfTrial) {
	start, isUnderWay := m.underWay[key]
	if !isUnderWay {
		return
	}
	delete(m.underWay, key)
	role, took := string(history.RoleOf(key.instance)), time.Since(start.begunAt)
	if quickest, known := m.quickestByRole[role]; !known || took < quickest {
		m.quickestByRole[role] = took
	}
}
