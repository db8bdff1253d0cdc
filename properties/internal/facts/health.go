package facts

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Health tells whether the system had recovered from the faults when the wait for the outbox ended.
type Health struct{ view *history.View }

// WhyUnsettled says why the final wait does not show that the role's missing work will never be done.
func (h Health) WhyUnsettled(role faults.Role) string {
	drain := h.view.Drain
	switch unhealed := h.whyUnhealed(); {
	case unhealed != "":
		return unhealed
	case drain == nil:
		return "the trial did not wait for the outbox to drain"
	case drain.Seq < h.LastDisturbance():
		return "a fault fired or was healed, or a process started, after the wait for the outbox"
	case !drain.Drain.Healthy:
		return Because("not everything was healthy during the wait for the outbox", drain.Drain.Why)
	}
	running := map[string]bool{}
	for _, e := range h.view.Processes {
		if e.Seq < drain.Seq && history.RoleOf(e.Process.Instance) == role {
			running[e.Process.Instance] = !e.Process.Ended()
		}
	}
	for _, instance := range slices.Sorted(maps.Keys(running)) {
		if !running[instance] {
			return instance + " was not running when the wait for the outbox ended"
		}
	}
	return ""
}

// whyUnhealed names a fault that is still in force at the end of the history.
func (h Health) whyUnhealed() string {
	for _, f := range h.view.Faults {
		restarted := func(e *history.Event) bool {
			return After(e, f.Fired) && e.Process.Instance == history.InstanceOf(f.On) && IsStart(e.Process)
		}
		switch ends := f.Kind.Traits().Ends; {
		case f.Fired == nil, After(f.Healed, f.Fired):
		case ends == faults.AtReconnect: // the client may reconnect at once
		case ends == faults.AtRelease && After(f.Released, f.Fired):
		case ends == faults.AtRestart && slices.ContainsFunc(h.view.Processes, restarted):
		default:
			return f.Text + " was never healed"
		}
	}
	return ""
}

// After reports whether both events happened, and e happened after other.
func After(e, other *history.Event) bool { return e != nil && other != nil && e.Seq > other.Seq }

// IsStart reports whether the process has started or has become ready.
func IsStart(p *history.Process) bool {
	return p.What == history.ProcessStarted || p.What == history.ProcessReady
}

// LastDisturbance returns the seq of the last fault, heal or start of a process. A wait for the
// outbox counts only if it ends after that.
func (h Health) LastDisturbance() (seq int) {
	events := filter(h.view.Processes, func(e *history.Event) bool { return IsStart(e.Process) })
	for _, f := range h.view.Faults {
		events = append(events, f.Fired, f.Released, f.Healed)
	}
	for _, e := range events {
		if e != nil {
			seq = max(seq, e.Seq)
		}
	}
	return seq
}

// DeathAfter returns the seq at which the instance first ended after seq, or [math.MaxInt] if it did not.
func (h Health) DeathAfter(instance string, seq int) int {
	for _, e := range h.view.Processes {
		if e.Seq > seq && e.Process.Instance == instance && e.Process.Ended() {
			return e.Seq
		}
	}
	return math.MaxInt
}

// ServerFailed reports whether a fault was planned to crash a server or to make it fail over. The
// harness cannot inject these two kinds yet, but a history may name them.
func (h Health) ServerFailed() bool {
	return slices.ContainsFunc(h.view.Faults, func(f history.FaultRecord) bool { return f.Kind == "crash" || f.Kind == "failover" })
}

// Waited returns how much of the final wait counts against the target. The history must have a drain.
func (h Health) Waited() time.Duration {
	drain := h.view.Drain
	return min(drain.Drain.Time, history.CountedTime(h.view.Stalls, drain.At-drain.Drain.Time, drain.At))
}

// StalledNearEnd reports whether the harness stalled less than one delivery deadline before the
// end of the final wait.
func (h Health) StalledNearEnd() bool {
	return len(h.view.Stalls) > 0 && h.Waited() < h.view.Trial.Promise.Time
}

// CrashLoop returns the crash loop that ended the final wait, and reports whether it proves that
// the role will never do its work. For that, a fault must have fired, all faults must be healed,
// and the process must have exited again and again for ten times the delivery deadline.
func (h Health) CrashLoop(role faults.Role) (loop history.CrashLoop, proven bool) {
	drain, deadline := h.view.Drain, h.view.Trial.Promise.Time
	if drain == nil || history.RoleOf(drain.Drain.Looping) != role || h.whyUnhealed() != "" || len(h.view.Fired) == 0 {
		return loop, false
	}
	loop = history.CrashLoopOf(h.view.Events[:drain.Seq-1], drain.Drain.Looping)
	return loop, deadline > 0 && loop.Exits >= history.MinUselessTries && loop.Time/10 >= deadline
}

// CrashLoopNotes describe the role's crash loop, if one is proven.
func (h Health) CrashLoopNotes(role faults.Role) []string {
	loop, proven := h.CrashLoop(role)
	if !proven {
		return nil
	}
	return []string{fmt.Sprintf("%s %s, %d times in a row over %v, while its servers were healthy",
		h.view.Drain.Drain.Looping, loop.Status, loop.Exits, loop.Time.Round(time.Second))}
}
