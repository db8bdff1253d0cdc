package nemesis

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// These values say how long an outage lasts for [faults.TheRetries].
const (
	// The outage gets its full length as long as the clock takes a step in each skipInterval of real time.
	skipInterval = 10 * time.Second
	// In real time the outage ends after enoughAttempts, which is one more than most senders make, or after realOutage.
	enoughAttempts, realOutage = 6, time.Minute
)

// awaitRetries waits for the rest of an outage that has lasted for its least time.
func (k *timekeeper) awaitRetries(ctx context.Context, attempts *attemptCounter) {
	n := k.nemesis
	begin := n.Recorder.Elapsed() - faults.MinOutageForWorkload
	n.awaitCondition(ctx, faults.MaxOutageForRetries-faults.MinOutageForWorkload, func() bool {
		return !n.Recorder.HasSkippedWithin(skipInterval) && (attempts.countIn(n.Recorder.History()) >= enoughAttempts || n.Recorder.Elapsed()-begin >= realOutage)
	})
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
