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
	status := in.Status()
	if tooOften := status.UnexpectedExitCount > outlook.MaxExits; !n.Limits.HasFaults && !h.ToleratesTargetErrors() && (!n.TargetExitsOnError || tooOften) {
		fix := ""
		if tooOften {
			fix = fmt.Sprintf("limits.exits-on-error allows %d exits with healthy servers: fix the error in its log", outlook.MaxExits)
		} else if strings.HasPrefix(status.LastExitDescription, "exited with status 0") {
			fix = target.FixRunInForeground // a program that daemonizes exits in this way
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
	n.runAfterDelay(ctx, backoff, func() { h.Fail(in.Start()) })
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
