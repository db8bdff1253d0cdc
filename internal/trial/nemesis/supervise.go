package nemesis

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
)

// maxConsecutiveExits is how many times in a row an instance may exit by itself. The value matches the delivery
// limit of a RabbitMQ quorum queue. Such a queue drops a message after the message has crashed a consumer 20
// times.
const maxConsecutiveExits = 20

// restartAfterExit restarts an instance that has exited by itself, as a supervisor would. In a fault-free
// trial an exit is an error of the target, unless its manifest says that it relies on a supervisor.
func (n *Nemesis) restartAfterExit(ctx context.Context, in *target.Instance) {
	h := n.Health
	h.MarkUnhealthy()
	if err := in.CheckPortFree(); err != nil {
		h.Fail(err)
		return
	}
	status := in.Status()
	if !n.Policy.HasFaults && (!n.TargetExitsOnError || status.UnexpectedExitCount > maxConsecutiveExits) {
		fix := ""
		if status.UnexpectedExitCount > maxConsecutiveExits {
			fix = fmt.Sprintf("limits.exits-on-error allows %d exits with healthy servers: fix the error in its log", maxConsecutiveExits)
		} else if strings.HasPrefix(status.LastExitDescription, "exited with status 0") {
			fix = target.FixRunInForeground // a program that daemonizes exits in this way
		}
		h.Fail(in.NewError(target.StageExit, "exited by itself, without a fault: it "+status.LastExitDescription, fix))
		return
	}
	loop := history.CrashLoopOf(n.Recorder.History(), in.ID.String())
	if !h.recordInstanceExit(in, loop, n.isEndlessCrashLoop(loop, faults.Role(in.ID.Role))) {
		return
	}
	backoff := min(time.Duration(status.UnexpectedExitCount)*20*time.Millisecond, time.Second)
	n.runAfterDelay(ctx, backoff, func() {
		h.Fail(in.Start())
		h.updateAndMarkUnhealthy(func() { h.downInstanceCount-- })
	})
}

// recordInstanceExit counts the instance as down, and reports whether it should be restarted.
func (h *Health) recordInstanceExit(in *target.Instance, loop history.CrashLoop, endless bool) (restart bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.downInstanceCount++
	c := &h.crashLoop
	c.LongestDuration = max(c.LongestDuration, loop.Duration)
	if endless && len(h.activeFaultByIndex) == 0 && c.GiveUpReason == "" {
		c.GiveUpReason = fmt.Sprintf("%s keeps exiting by itself, even after %d restarts; %s", in.ID, loop.ExitCount-1, in.LogTail())
		if !in.IsBuiltin {
			c.Instance = in.ID.String()
		}
	}
	return c.GiveUpReason == ""
}

// isEndlessCrashLoop reports whether a crash loop has lasted so long that the harness should stop restarting the
// instance. The time limit is as long as package drain would wait for a running instance. The limit is long
// because a correct instance may keep exiting until the lease of its previous process has expired. The loop must
// also have a minimum number of exits, so that a target does not fail just because the machine is slow.
func (n *Nemesis) isEndlessCrashLoop(loop history.CrashLoop, role faults.Role) bool {
	exits, minTime := maxConsecutiveExits, wait.MinConnectTimeout
	if n.Policy.IsRecheck {
		exits /= wait.RecheckTimeoutDivisor
	}
	if role == faults.Consumer {
		minTime = wait.MinStuckConsumerTimeout
	}
	timeout := max(minTime, n.Policy.LostEventTimeout(), wait.OutageBackoffFactor*n.Policy.LongestOutage, n.Health.DeadConnectionTimeout(role))
	return loop.ExitCount > exits && loop.Duration >= n.Policy.ShortenIfRecheck(timeout)
}
