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
type Health struct {
	view *history.View
	// lastCrashLoop is the crash loop of the instance that the drain event names, if it names one.
	lastCrashLoop history.CrashLoop
}

func newHealth(view *history.View) Health {
	h := Health{view: view}
	if drain := view.Drain; drain != nil && drain.Drain.Looping != "" {
		h.lastCrashLoop = history.CrashLoopOf(view.Events[:drain.Seq-1], drain.Drain.Looping)
	}
	return h
}

// WhyWorkMayContinue returns a reason why the role may still do its missing work, although the wait for the outbox has
// ended.
func (h Health) WhyWorkMayContinue(role faults.Role) string {
	drain := h.view.Drain
	switch unhealed := h.describeUnhealedFault(); {
	case unhealed != "":
		return unhealed
	case drain == nil:
		return "the trial did not wait for the outbox to drain"
	case drain.Seq < h.LastDisturbanceSeq():
		return "a fault fired or was healed, or a process started, after the wait for the outbox"
	case !drain.Drain.Healthy:
		return WithReason("not everything was healthy during the wait for the outbox", drain.Drain.Why)
	}
	running := map[string]bool{}
	for _, e := range h.view.Processes {
		if e.Seq < drain.Seq && history.GuestsOf(h.view.Trial).Runs(e.Process.Instance, role) {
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

// describeUnhealedFault names a fault that is still active at the end of the history.
func (h Health) describeUnhealedFault() string {
	for _, f := range h.view.Faults {
		restarted := func(e *history.Event) bool {
			return HappenedAfter(e, f.Fired) && e.Process.Instance == history.InstanceOf(f.On) && IsStartOrReady(e.Process)
		}
		switch ends := f.Kind.Traits().Ends; {
		case f.Fired == nil, HappenedAfter(f.Healed, f.Fired):
		case ends == faults.AtReconnect: // the client may reconnect at once
		case ends == faults.AtRelease && HappenedAfter(f.Released, f.Fired):
		case ends == faults.AtRestart && slices.ContainsFunc(h.view.Processes, restarted):
		default:
			return f.Text + " was never healed"
		}
	}
	return ""
}

// HappenedAfter reports whether both events happened, and e happened after other.
func HappenedAfter(e, other *history.Event) bool {
	return e != nil && other != nil && e.Seq > other.Seq
}

// IsStartOrReady reports whether the process has started or has become ready.
func IsStartOrReady(p *history.Process) bool {
	return p.What == history.ProcessStarted || p.What == history.ProcessReady
}

// LastDisturbanceSeq returns the sequence number of the last event in which a fault fired, a fault ended, or a
// process started. The rules trust a wait for the outbox only if the wait ends after that event.
func (h Health) LastDisturbanceSeq() (seq int) {
	events := filter(h.view.Processes, func(e *history.Event) bool { return IsStartOrReady(e.Process) })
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

// ProcessEndSeqAfter returns the sequence number of the first event after seq in which the instance's process
// ends. It returns [math.MaxInt] if the process did not end.
func (h Health) ProcessEndSeqAfter(instance string, seq int) int {
	for _, e := range h.view.Processes {
		if e.Seq > seq && e.Process.Instance == instance && e.Process.Ended() {
			return e.Seq
		}
	}
	return math.MaxInt
}

// AppDied reports whether an app died, and so may have left part of its work undone.
func (h Health) AppDied() bool {
	return slices.ContainsFunc(h.view.Processes, func(change *history.Event) bool {
		return history.RoleOf(change.Process.Instance) == faults.App && change.Process.Ended() && !HappenedAfter(change, h.view.Drain)
	})
}

// HasServerCrash reports whether a fault was planned to crash a server. The harness has no fault of this name, but a
// history may have one.
func (h Health) HasServerCrash() bool {
	return slices.ContainsFunc(h.view.Faults, func(f history.FaultRecord) bool { return f.Kind == "crash" })
}

// EffectiveWaitTime returns the duration of the final wait for the outbox, counted from the end of the harness's last stall.
// The history must have a drain event.
func (h Health) EffectiveWaitTime() time.Duration {
	drain := h.view.Drain
	return min(drain.Drain.Time, history.ElapsedSinceLastStall(h.view.Stalls, drain.At-drain.Drain.Time, drain.At))
}

// HarnessStalledNearEndOfWait reports whether the harness stalled less than one delivery deadline before the
// end of the final wait.
func (h Health) HarnessStalledNearEndOfWait() bool {
	return len(h.view.Stalls) > 0 && h.EffectiveWaitTime() < h.view.Trial.Promise.Time
}

// CrashLoop returns the crash loop that ended the final wait for the outbox. If proven is true, the role will
// never do its work. That conclusion requires that the trial differed from a plain fault-free run, and that all
// faults were healed. It also requires that the process kept exiting for ten times the delivery deadline.
func (h Health) CrashLoop(role faults.Role) (loop history.CrashLoop, proven bool) {
	drain, deadline := h.view.Drain, h.view.Trial.Promise.Time
	trial := h.view.Trial
	isPlain := len(h.view.FiredFaults)+len(trial.Poison) == 0 && !trial.IsPooled(role.Base()) && trial.Sequences == 0
	isLooping := drain != nil && history.GuestsOf(trial).Runs(drain.Drain.Looping, role)
	if !isLooping || h.describeUnhealedFault() != "" || isPlain {
		return loop, false
	}
	loop = h.lastCrashLoop
	return loop, deadline > 0 && loop.ExitCount >= history.MinFailedAttempts && loop.Duration/10 >= deadline
}

// CrashLoopNotes returns a description of the role's crash loop, or nil if [Health.CrashLoop] proves none.
func (h Health) CrashLoopNotes(role faults.Role) []string {
	loop, proven := h.CrashLoop(role)
	if !proven {
		return nil
	}
	return []string{fmt.Sprintf("%s %s, %d times in a row over %v, while its servers were healthy",
		h.view.Drain.Drain.Looping, loop.LastExitStatus, loop.ExitCount, loop.Duration.Round(time.Second))}
}
