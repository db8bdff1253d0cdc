package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// These durations only affect the timing of the trial. No verdict depends on them, because the delivery deadline
// starts only after the last fault has ended.
const (
	// hangFaultDuration is how long a hung link stays blocked.
	hangFaultDuration = 250 * time.Millisecond
	// silenceFaultDuration is how long the server, and a client that uses heartbeats, keep a silent connection open.
	silenceFaultDuration = 2 * time.Second
	// lateRestartDelay is how long an instance stays down after a kill with [faults.Never].
	lateRestartDelay = 250 * time.Millisecond
	// stopTimeout is the time between SIGTERM and SIGKILL, as in Docker. A longer time would not protect an
	// outbox, because SIGKILL can come at any moment.
	stopTimeout = 10 * time.Second
	// requestDelayAtSIGTERM is how long the proxy delays a request that is in flight at SIGTERM. A reply is delayed
	// only for replyDelayAtSIGTERM, so that a call with a timeout of one second still succeeds after the signal.
	requestDelayAtSIGTERM, replyDelayAtSIGTERM = time.Second, 200 * time.Millisecond
	// jobDelayAtSIGTERM is how much longer the requests wait that were held before a delayed stop. With that delay they stay below a second.
	jobDelayAtSIGTERM = 500 * time.Millisecond
)

// inject performs the part of a fault that the proxies cannot perform, such as killing a process. It also
// schedules the end of the fault. A new kind of fault needs a case in this method, and no other change in
// internal/trial.
func (n *Nemesis) inject(ctx context.Context, f wire.FiredFault) {
	in := n.Instances.Get(f.Instance)
	if in == nil && f.Fault.Do.OnProcess() {
		n.Health.Fail(fmt.Errorf("fault %s: the trial has no instance %s", f.Fault, f.Instance))
		return
	}
	switch f.Fault.Do {
	case faults.Pause:
		n.backgroundTasks.Go(func() { n.pauseProcess(ctx, f, in) })
	case faults.Stop:
		n.backgroundTasks.Go(func() { n.stopAndRestart(ctx, f, in) })
	case faults.KillChild:
		n.backgroundTasks.Go(func() { n.killChild(f, in) })
	case faults.Lag:
		n.backgroundTasks.Go(func() { n.lag(ctx, f) })
	case faults.HangUp:
		n.backgroundTasks.Go(func() { n.hangUp(ctx, f, in) })
	case faults.Kill:
		if f.Fault.Later == 0 {
			n.killAndRestart(ctx, f, in)
			return
		}
		n.runAfterDelay(ctx, f.Fault.Later, func() {
			n.killAndRestart(ctx, f, in)
			n.Board.Heal(f.FaultIndex) // drops the bytes that the proxy held
		})
	case faults.Failover:
		n.injectOnServer(ctx, f, n.FailOver)
	case faults.Cut:
		n.endLinkFaultAfter(ctx, f, f.Fault.For)
	case faults.Refuse:
		// A refusal for the connection ends here too, so that the deadlines run. The proxy goes on refusing that
		// connection's requests, and the client has to get rid of it, as it has to get rid of a silent one.
		if f.Fault.For == 0 {
			n.Board.Heal(f.FaultIndex)
		}
		n.endLinkFaultAfter(ctx, f, f.Fault.For)
	case faults.RestartServer:
		n.injectOnServer(ctx, f, n.restartServer)
	case faults.Elapse:
		n.backgroundTasks.Go(func() { n.timekeeper.elapseAtPoint(ctx, f) })
	case faults.Hang:
		n.endLinkFaultAfter(ctx, f, hangFaultDuration)
	case faults.Silence:
		n.endLinkFaultAfter(ctx, f, silenceFaultDuration)
	case faults.Hold:
		timeout := n.Limits.TenDeadlines() + n.TotalWorkloadPause // the request that ends the hold may come after a workload step that waits
		n.runAfterDelay(ctx, timeout, func() {
			n.Board.Heal(f.FaultIndex)
			n.recordFaultEnd(f, history.FaultReleased, fmt.Sprintf("its point did not pass within the drain budget of %v", timeout))
		})
		n.backgroundTasks.Go(func() { n.releaseHoldOnDeadlock(ctx, f) })
	}
}

// endLinkFaultAfter ends a fault on a link after its own downtime, or else after the delay.
func (n *Nemesis) endLinkFaultAfter(ctx context.Context, f wire.FiredFault, delay time.Duration) {
	heal := func() {
		n.Board.Heal(f.FaultIndex)
		n.recordFaultEnd(f, history.FaultHealed, "")
	}
	switch {
	case f.Fault.HasDowntime():
		n.timekeeper.afterDowntime(ctx, f, heal)
	case delay == 0:
		n.recordFaultEnd(f, history.FaultHealed, "")
	default:
		n.runAfterDelay(ctx, delay, heal)
	}
}

// releaseHoldOnDeadlock ends a hold fault that causes a deadlock. The deadlock happens if the request that should end
// the hold is blocked by a PostgreSQL lock of the held instance. In that case the lock already forces the held
// request to run first.
func (n *Nemesis) releaseHoldOnDeadlock(ctx context.Context, f wire.FiredFault) {
	waiter := f.Fault.Until.Link
	if waiter.Server != faults.Postgres || f.Link.Server != faults.Postgres || waiter.Instance == f.Instance {
		return
	}
	stillHeld := func() bool {
		return n.Health.anyActiveFault(func(index int, _ faults.Fault) bool { return index == f.FaultIndex })
	}
	if n.BackendMonitor.AwaitBlockedByLock(ctx, waiter.Instance.Matches, f.Instance, stillHeld) {
		n.Board.Heal(f.FaultIndex)
		n.recordFaultEnd(f, history.FaultReleased, "")
	}
}

// killAndRestart kills the instance, closes its connections, and restarts the instance. The fault says how and
// when to restart.
func (n *Nemesis) killAndRestart(ctx context.Context, f wire.FiredFault, in *target.Instance) {
	if err := in.Kill(); err != nil {
		n.Health.Fail(err)
		return
	}
	stepsBegun := n.WorkloadProgress.StepsBegun()
	backends := n.BackendMonitor.BackendPIDs(f.Instance)
	n.Board.CloseKilledInstanceConns(f.Instance, f.Fault.Then.Restart == faults.BackendsLinger)
	if ctx.Err() != nil {
		return // the fault fired while the trial was ending
	}
	restartAndHeal := func() {
		n.Health.Fail(in.Start())
		n.recordFaultEnd(f, history.FaultHealed, "")
	}
	if _, hasElapse := n.Board.ElapseDuring(f.FaultIndex); hasElapse || f.Fault.Lasts == faults.TheWorkload {
		n.timekeeper.afterDowntime(ctx, f, restartAndHeal)
		return
	}
	switch f.Fault.Then.Restart {
	case faults.BackendsGone:
		if err := n.BackendMonitor.AwaitBackendsEnded(ctx, backends); ctx.Err() == nil {
			n.Health.Fail(err)
			restartAndHeal()
		}
	case faults.BackendsLinger:
		n.Health.Fail(in.Start())
		n.backgroundTasks.Go(func() { n.closeLingeringBackends(ctx, f, in, stepsBegun) })
	case faults.Never:
		n.runAfterDelay(ctx, lateRestartDelay, restartAndHeal)
	default:
		restartAndHeal()
	}
}

// Restart kills every instance of the role, and starts it again. It is a probe and not a fault.
func (n *Nemesis) Restart(role faults.Role) error {
	instances := slices.DeleteFunc(slices.Clone(n.Instances.All()), func(in *target.Instance) bool { return !in.Runs(role) })
	for _, in := range instances {
		if err := in.Kill(); err != nil {
			return err
		}
		n.Board.CloseKilledInstanceConns(in.ID, false)
	}
	for _, in := range instances {
		if err := in.Start(); err != nil {
			return err
		}
	}
	return nil
}

// pauseProcess suspends the process for the fault's duration. The proxies have already blocked the instance's links, so
// the servers see the pause begin exactly when the fault fired.
func (n *Nemesis) pauseProcess(ctx context.Context, f wire.FiredFault, in *target.Instance) {
	p, _ := in.Process(false)
	n.signal(in, p, syscall.SIGSTOP)
	_ = n.timekeeper.awaitDowntime(ctx, f) // the process must be resumed even if the trial ends meanwhile
	n.Board.Heal(f.FaultIndex)
	resumed := n.Recorder.Elapsed()
	n.signal(in, p, syscall.SIGCONT)
	if in.Runs(faults.Consumer) {
		// Wait for the resumed consumer, which may be about to apply its event again. The ledgers may already look
		// complete, because another instance may have done all the work. A resumed relay needs no wait here,
		// because package drain waits for relays.
		n.awaitActivity(ctx, in, resumed)
	}
	if ctx.Err() == nil {
		n.recordFaultEnd(f, history.FaultHealed, "")
	}
}

// stopAndRestart sends SIGTERM to the process, or its stop signal to a container. When the process has exited or
// stopTimeout has expired, the instance is killed and restarted as in a kill fault.
func (n *Nemesis) stopAndRestart(ctx context.Context, f wire.FiredFault, in *target.Instance) {
	if f.Fault.Later > 0 && n.sleep(ctx, f.Fault.Later) != nil {
		return
	}
	n.Board.MarkSignalled(f.FaultIndex)
	p, exited := in.Process(true)
	if p != nil {
		if err := target.RequestStop(p); err != nil {
			n.Health.Fail(fmt.Errorf("ask %s to stop: %w", in.ID, err))
		}
	}
	delay := requestDelayAtSIGTERM
	if at := f.Fault.At; at != nil && at.Moment == faults.Unanswered {
		delay = replyDelayAtSIGTERM
	} else if f.Fault.Later > 0 {
		delay = jobDelayAtSIGTERM
	}
	n.runAfterDelay(ctx, delay, func() { n.Board.Heal(f.FaultIndex) })
	if p != nil {
		select {
		case <-exited:
		case <-time.After(stopTimeout):
		case <-ctx.Done():
			return
		}
	}
	n.killAndRestart(ctx, f, in)
}

func (n *Nemesis) signal(in *target.Instance, p target.Process, signal syscall.Signal) {
	if p == nil {
		return
	}
	if err := p.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		n.Health.Fail(fmt.Errorf("send a signal to %s: %w", in.ID, err))
	}
}
