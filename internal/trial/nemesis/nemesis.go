// Package nemesis carries out the faults that the proxies trigger: it kills, pauses and stops processes, restarts
// servers, and restores broken links. It is also the only package that restarts an instance, as a process supervisor would.
// [Health] tells the other parts of the trial what state the target is in.
package nemesis

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/trial/skipper"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// Config holds the settings and dependencies of a [Nemesis].
type Config struct {
	Limits outlook.Limits
	// TotalWorkloadPause is the sum of all deliberate pauses in the scenario's steps.
	TotalWorkloadPause time.Duration
	// TargetExitsOnError is true if the target relies on a supervisor to restart it after an error.
	TargetExitsOnError bool
	// PublisherRole is the role that takes events from the outbox to the broker.
	PublisherRole faults.Role
	// IsAlarmAwaited is set if the scenario watches the alarm. A fault for the workload lasts while it returns true.
	IsAlarmAwaited func() bool
	// FailOver promotes the standby of PostgreSQL.
	FailOver func(context.Context, wire.FiredFault) error
	// CopyState returns a new database with the rows from before the route's request. It is nil in a trial of orders.
	CopyState func(context.Context) (database.Database, error)
	// PassTime is like [database.Clock.PassTime], and also returns the columns whose times it could not move.
	PassTime func(ctx context.Context, by, patience time.Duration) (unmoved []string, err error)

	Stack            *stack.Stack
	DB               database.Database
	Stream           broker.Stream
	Board            *wire.Board
	Instances        *target.Group
	Health           *Health
	Recorder         *recorder.Recorder
	Skipper          *skipper.Skipper // may be nil
	BackendMonitor   BackendMonitor
	WorkloadProgress WorkloadProgress
}

// BackendMonitor reports the state of the target's PostgreSQL backends. connections.Monitor implements this interface.
type BackendMonitor interface {
	BackendPIDs(faults.Instance) []uint64
	AwaitBackendsEnded(ctx context.Context, pids []uint64) error
	AwaitBlockedByLock(ctx context.Context, isWaiter func(faults.Instance) bool, holder faults.Instance, keepWaiting func() bool) bool
}

// WorkloadProgress reports how many steps of the workload have begun and finished. workload.Progress implements this
// interface.
type WorkloadProgress interface {
	SkipNextWait()
	StepsBegun() int
	FinishedStepAfter(begun int) bool
	LastStepEnd() time.Duration
	HasEnded() bool
}

// Nemesis injects and ends the faults of one trial, and restarts the instances that exit.
type Nemesis struct {
	Config
	// IsCauseOfExitGone, if set, is asked after each exit. If it is true, the instance simply starts again.
	IsCauseOfExitGone atomic.Pointer[func(*target.Instance) bool]

	timekeeper      timekeeper
	firedFaults     chan wire.FiredFault
	backgroundTasks sync.WaitGroup // the goroutines that end faults and restart instances
	waitingCount    atomic.Int32   // the goroutines that wait in the target's time
	// postgresTurn and brokerTurn let one fault at a time act on a server.
	postgresTurn, brokerTurn sync.Mutex
}

// New returns a nemesis that does nothing until [Nemesis.Start].
func New(c Config) *Nemesis {
	n := &Nemesis{Config: c, firedFaults: make(chan wire.FiredFault, 64)}
	n.timekeeper.nemesis = n
	return n
}

// Start runs the nemesis in the background. The returned function stops it and waits for its goroutines.
func (n *Nemesis) Start(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	n.backgroundTasks.Go(func() { n.run(ctx) })
	return func() {
		cancel()
		n.backgroundTasks.Wait()
	}
}

// run handles fired faults and exited instances until ctx ends. Anything that is still queued then is ignored,
// because the trial is about to kill every process.
func (n *Nemesis) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case f := <-n.firedFaults:
			if ctx.Err() == nil {
				n.inject(ctx, f)
			}
		case in := <-n.Instances.ExitedInstances:
			if ctx.Err() == nil {
				n.restartAfterExit(ctx, in)
			}
		}
	}
}

// OnFaultFired records that a fault has fired, and queues the fault for injection. [wire.Board] calls this method while
// it holds its mutex, before the fault has any visible effect.
func (n *Nemesis) OnFaultFired(f wire.FiredFault) {
	if !f.Fault.Do.Traits().KeepsItsMessage { // such a fault first looks whether it can have its effect
		n.recordFaultStart(f)
	}
	n.firedFaults <- f
}

func (n *Nemesis) recordFaultStart(f wire.FiredFault) {
	h := n.Health
	h.mu.Lock()
	h.activeFaultByIndex[f.FaultIndex], h.anyFaultFired = f.Fault, true
	h.mu.Unlock()
	if traits := f.Fault.Do.Traits(); f.Instance.Is(faults.Relay) && (traits.ActsOn == faults.AProcess || traits.BreaksConnections) {
		n.WorkloadProgress.SkipNextWait()
	}
	n.recordFaultEvent(f, properties.Fault{What: history.FaultFired, Conn: f.ConnID, Exchange: f.ExchangeID, Unaware: f.SilencedConnsWithoutHeartbeat})
}

// OnHoldReleased records that a proxy has ended a hold fault. [wire.Board] calls this method while it holds its mutex.
func (n *Nemesis) OnHoldReleased(f wire.FiredFault) { n.recordFaultEnd(f, history.FaultReleased, "") }

// recordFaultEnd records the end of a fault in the history, unless the fault has already ended.
func (n *Nemesis) recordFaultEnd(f wire.FiredFault, what, why string) {
	n.recordEndOfActiveFault(f, properties.Fault{What: what, Why: why})
}

func (n *Nemesis) recordEndOfActiveFault(f wire.FiredFault, end properties.Fault) {
	h := n.Health
	h.mu.Lock()
	defer h.mu.Unlock()
	if _, active := h.activeFaultByIndex[f.FaultIndex]; active {
		delete(h.activeFaultByIndex, f.FaultIndex)
		n.recordFaultEvent(f, end)
	}
}

// recordFaultEvent adds the event e to the history. It first fills in the fault, and the instance, link or server
// that the fault hit.
func (n *Nemesis) recordFaultEvent(f wire.FiredFault, e properties.Fault) {
	e.Index, e.Text, e.Do, e.On = f.FaultIndex, f.Fault.String(), string(f.Fault.Do), f.Link.String()
	if server := f.Fault.ActsOnServer(); server != "" {
		e.On = string(server)
	} else if f.Fault.Do.OnProcess() || f.Link.Server == "" {
		e.On = f.Instance.String()
	}
	n.Recorder.Add(properties.Event{Kind: properties.KindFault, Fault: &e})
}

// runAfterDelay calls the function in a goroutine after the delay, unless the trial ends first.
func (n *Nemesis) runAfterDelay(ctx context.Context, delay time.Duration, do func()) {
	n.backgroundTasks.Go(func() {
		if n.sleep(ctx, delay) == nil && ctx.Err() == nil {
			do()
		}
	})
}

// awaitCondition waits until the condition is true, and reports whether that happened within the timeout.
func (n *Nemesis) awaitCondition(ctx context.Context, timeout time.Duration, condition func() bool) (met bool) {
	begin := n.Recorder.Now()
	err := n.pollUntil(ctx, func() (bool, error) {
		met = condition()
		return met || n.Recorder.Now().Sub(begin) >= timeout, nil
	})
	return met && err == nil
}

// sleep waits in the target's time, and lets the clock skip meanwhile.
func (n *Nemesis) sleep(ctx context.Context, d time.Duration) error {
	n.waitingCount.Add(1)
	defer n.waitingCount.Add(-1)
	return n.Recorder.Sleep(ctx, d)
}

// pollUntil waits for a condition, and lets the clock skip meanwhile.
func (n *Nemesis) pollUntil(ctx context.Context, done func() (bool, error)) error {
	n.waitingCount.Add(1)
	defer n.waitingCount.Add(-1)
	return n.Recorder.PollUntil(ctx, done)
}

// AreFaultsWaiting reports whether each active fault waits in the target's time. Any other work, such as the start of a
// server, takes real time.
func (n *Nemesis) AreFaultsWaiting() bool {
	n.Health.mu.Lock()
	defer n.Health.mu.Unlock()
	return len(n.Health.activeFaultByIndex) <= int(n.waitingCount.Load())
}
