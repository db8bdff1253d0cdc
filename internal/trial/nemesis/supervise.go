package nemesis

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// restartAfterExit restarts an instance that has exited by itself, as a supervisor would. In a fault-free
// trial an exit is an error of the target, unless its manifest says that it relies on a supervisor.
func (n *Nemesis) restartAfterExit(ctx context.Context, in *target.Instance) {
	h := n.Health
	if err := in.CheckPortFree(); err != nil {
		h.Fail(err)
		return
	}
	if isCauseGone := n.IsCauseOfExitGone.Load(); isCauseGone != nil && (*isCauseGone)(in) {
		h.Fail(in.Start())
		return
	}
	status := in.Status()
	if tooOften := status.UnexpectedExitCount > outlook.MaxExits; !n.Limits.HasFaults && !h.ToleratesTargetErrors() && (!n.TargetExitsOnError || tooOften) {
		fix := ""
		if tooOften {
			fix = fmt.Sprintf("limits.exits-on-error allows %d exits with healthy servers: fix the error in its log", outlook.MaxExits)
		} else if strings.HasPrefix(status.LastExitDescription, "exited with status 0") {
			fix = target.FixRunInForeground // a program that daemonizes exits in this way
			if in.ID.Is(faults.Relay) {
				fix = "if a scheduler runs it, write its period, as in relay: {every: 1m}; otherwise " + fix
			}
		}
		h.Fail(in.NewError(target.StageExit, "exited by itself, without a fault: it "+status.LastExitDescription, fix))
		return
	}
	loop := history.CrashLoopOf(n.Recorder.History(), in.ID.String())
	endless := recorder.Ask(n.Recorder, func(f *outlook.Fold, _ time.Duration) bool { return f.IsEndless(loop, faults.Role(in.ID.Role).Base()) })
	if !h.recordInstanceExit(in, loop, endless) {
		return
	}
	backoff := min(time.Duration(status.UnexpectedExitCount)*20*time.Millisecond, time.Second)
	n.runAfterDelay(ctx, backoff, func() {
		if n.awaitTurnInOutage(ctx, in.ID); ctx.Err() == nil {
			h.Fail(in.Start())
		}
	})
}

// awaitTurnInOutage backs off as a supervisor does, if the instance keeps exiting during an outage of its link. A start takes
// real time, so a long outage would otherwise be filled with hundreds of them. The end of the outage ends the wait.
func (n *Nemesis) awaitTurnInOutage(ctx context.Context, id faults.Instance) {
	if n.Health.IsInOutage(id) {
		n.awaitCondition(ctx, restartDelayInOutage(n.Recorder.History(), id.String()), func() bool { return !n.Health.IsInOutage(id) })
	}
}

// promptRestarts is one more than the attempts that most senders make.
const promptRestarts = 6

// restartDelayInOutage grows with the time from the last fault to the instance's last exit. It grows slowly if that process has
// written a row or taken a message, because something may then count its attempts and give up.
func restartDelayInOutage(h []history.Event, instance string) time.Duration {
	const factorWithoutTrace, divisorWithTrace = 3, 10
	var faultAt, exitAt time.Duration
	exits, hasLeftTrace := 0, false
	for _, e := range h {
		switch p, w := e.Process, e.Wire; {
		case e.Fault != nil:
			faultAt, exits = e.At, 0
		case w != nil && history.InstanceOf(w.Link) == instance:
			hasLeftTrace = hasLeftTrace || w.Write || w.What == history.WirePush
		case p == nil || p.Instance != instance:
		case p.What == history.ProcessStarted:
			hasLeftTrace = false
		case p.What == history.ProcessExited:
			exitAt, exits = e.At, exits+1
		}
	}
	switch {
	case exits <= promptRestarts:
		return 0
	case hasLeftTrace:
		return (exitAt - faultAt) / divisorWithTrace
	}
	return (exitAt - faultAt) * factorWithoutTrace
}

// recordInstanceExit notes an endless crash loop, and reports whether the instance should be restarted.
func (h *Health) recordInstanceExit(in *target.Instance, loop history.CrashLoop, endless bool) (restart bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	c := &h.crashLoop
	if endless && len(h.activeFaultByIndex) == 0 && c.GiveUpReason == "" {
		c.GiveUpReason = fmt.Sprintf("%s keeps exiting by itself, even after %d restarts; %s", in.ID, loop.ExitCount-1, in.LogTail())
		if !in.IsBuiltin {
			c.Instance = in.ID.String()
		}
	}
	return c.GiveUpReason == ""
}
