package trial

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/targets"
)

// maxExits is how often an instance may exit by itself in a row. A quorum queue takes a message away
// from a consumer that has died of it so often.
const maxExits = 20

// revive starts an instance again that exited by itself, as a supervisor
// would. Without a planned fault an exit is the target's mistake, unless its limits
// say that it counts on that supervisor.
func (w *warden) revive(ctx context.Context, in *instance) {
	w.hurt()
	if err := in.usurped(); err != nil {
		w.fail(err)
		return
	}
	if !w.t.faulted() && (!w.t.job.Target.Limits.ExitsOnError || in.exited() > maxExits) {
		mend := ""
		if in.exited() > maxExits {
			mend = fmt.Sprintf("limits.exits-on-error allows %d exits with healthy servers: mend the error in its log", maxExits)
		} else if strings.HasPrefix(in.ended(), "exited with status 0") {
			mend = foreground // a daemon's first process ends like this
		}
		w.fail(&TargetError{Stage: StageExit, Instance: in.id.String(), What: "exited by itself, without a fault: it " + in.ended(), Mend: mend, Log: in.tail()})
		return
	}
	loop := history.CrashLoopOf(w.t.rec.history(), in.id.String())
	endless := w.endless(loop, in.id.Role)
	w.mu.Lock()
	w.down++
	w.loop = max(w.loop, loop.Time)
	if endless && len(w.inForce) == 0 && w.gaveUp == "" {
		w.looping, w.gaveUp = in.id, fmt.Sprintf("%s keeps exiting by itself, also after %d restarts; %s", in.id, loop.Exits-1, in.tail())
	}
	over := w.gaveUp != ""
	w.mu.Unlock()
	if over {
		return
	}
	w.later(ctx, in.backoff(), func() {
		w.fail(in.start())
		w.mu.Lock()
		w.down--
		w.lastHurt = w.t.rec.clock()
		w.mu.Unlock()
	})
}

// endless reports whether a loop has lasted as long as a living instance would be waited for: a healthy one may
// exit until the lease of its dead predecessor has run out. It takes whole lives too, so that a slow machine
// convicts nobody.
func (w *warden) endless(loop history.CrashLoop, role string) bool {
	lives, least := maxExits, dialingLeast
	if w.t.Recheck {
		lives /= sooner
	}
	if role == targets.RoleConsumer {
		least = stuckTime
	}
	return loop.Exits > lives && loop.Time >= w.t.toProve(max(least, promiseTimes*w.t.promise().Time, awayTimes*w.t.outage(), w.notice(role)))
}

// looped is the time of the longest crash loop so far.
func (w *warden) looped() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.loop
}

// lost tells why an instance is not restarted any more; empty when none is.
func (w *warden) lost() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.gaveUp
}

// culprit is the instance that is not restarted any more; empty where it is one of the harness's own.
func (w *warden) culprit() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	target := w.t.job.Target
	if w.looping.Role == targets.RoleConsumer && target.Consumer == nil || w.looping.Role == targets.RoleApp && len(target.App.SQL) > 0 {
		return ""
	}
	return w.looping.String()
}
