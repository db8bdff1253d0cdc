package recorder

import (
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

const (
	// throttledRoom is the free room in a history below which the clients are slowed down. An ordinary trial never gets there.
	throttledRoom = history.MaxEvents * 7 / 10
	// timeToFill is how long the free room has to last. It covers the wait for a missing event and all probes.
	timeToFill = 4 * time.Minute
	// maxDelay is the latency of a slow network. It is far below any client's timeout.
	maxDelay = 50 * time.Millisecond
)

// throttle slows down a target that fills the history, such as a relay that retries without a pause. That relay would
// otherwise reach the history's limit within seconds, and get no verdict.
type throttle struct {
	// resumeAt is the time since the trial's start at which the traffic is within its rate again.
	resumeAt atomic.Int64
}

// charge accounts for one event of a history that has room for so many more. Calls must not overlap.
func (t *throttle) charge(now time.Duration, room int) {
	if room >= throttledRoom {
		return
	}
	// The debt is limited, so that the traffic after a burst is not slowed down for long.
	resumeAt := max(now, time.Duration(t.resumeAt.Load())) + timeToFill/time.Duration(max(room, 1))
	t.resumeAt.Store(int64(min(resumeAt, now+time.Second)))
}

// Delay returns how long a proxy has to keep a client's next bytes. It is 0 unless the history is filling up.
func (r *Recorder) Delay() time.Duration {
	resumeAt := time.Duration(r.throttle.resumeAt.Load())
	if resumeAt == 0 {
		return 0
	}
	return min(max(resumeAt-r.Elapsed(), 0), maxDelay)
}
