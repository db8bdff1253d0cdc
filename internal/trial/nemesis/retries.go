package nemesis

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// These values say how long an outage lasts for [faults.TheFirstRetries] and [faults.TheRetries].
const (
	// enoughAttempts is one more than most senders make.
	enoughAttempts = 6
	// enoughFastAttempts is one more than the attempts that [faults.MinShortOutage] is meant to outlast.
	enoughFastAttempts = 21
	// fastRetryInterval leaves room for a busy machine, which stretches attempts that are a second apart.
	fastRetryInterval = 2 * time.Second
	// enoughAttemptsInLongOutage covers the highest usual limit, 25, for each of three events that take turns.
	enoughAttemptsInLongOutage = 3*25 + 1
	// skipInterval is the real time without a step after which the clock counts as real, because the target is never idle.
	skipInterval = 30 * time.Second
)

// awaitRetries waits for the rest of an outage that has lasted for its least time.
func (k *timekeeper) awaitRetries(ctx context.Context, span faults.Span, attempts *attemptCounter) {
	n := k.nemesis
	begin := n.Recorder.Elapsed() - faults.MinOutageForWorkload
	hadTriedEnough := false // the count falls when a rarer statement, such as a cleanup, runs a second time
	n.awaitCondition(ctx, faults.MaxOutageForRetries-faults.MinOutageForWorkload, func() bool {
		count, lasted := attempts.countIn(n.Recorder.History()), n.Recorder.Elapsed()-begin
		if span == faults.TheRetries && n.Recorder.HasSkippedWithin(skipInterval) {
			return count >= enoughAttemptsInLongOutage && lasted >= faults.MinLongOutage
		}
		hadTriedEnough = hadTriedEnough || count >= enoughAttempts
		return hadTriedEnough && hasOutlastedFastRetries(count, lasted) || lasted >= faults.ForMost
	})
}

// hasOutlastedFastRetries reports whether the short outage has had its least time, and a fast sender all its attempts.
func hasOutlastedFastRetries(attempts int, lasted time.Duration) bool {
	isFast := lasted < time.Duration(attempts-1)*fastRetryInterval
	return lasted >= faults.MinShortOutage && (!isFast || attempts >= enoughFastAttempts)
}

// attemptCounter counts a sender's attempts during an outage, although no proxy sees them.
type attemptCounter struct {
	history.Attempts
	seen int
}

func newAttemptCounter(link faults.Link, soFar []history.Event) *attemptCounter {
	return &attemptCounter{history.Attempts{Instance: link.Instance.String()}, len(soFar)}
}

func (c *attemptCounter) countIn(events []history.Event) int {
	for ; c.seen < len(events); c.seen++ {
		c.Observe(&events[c.seen])
	}
	return c.Count()
}
