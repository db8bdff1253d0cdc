package story

import (
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

const retriesRunOut = "retries-run-out"

func (c pathChecks) retriesRunOutRule() causeRule {
	return causeRule{properties.NoLostEvent, c.stoppedTryingDuringOutage, Cause{retriesRunOut, "The publisher gives up during an outage.",
		"Retry without a limit while the destination is away, with a pause that stops growing. Count only the failures that concern the event itself."}}
}

// stoppedTryingDuringOutage reports whether the publisher tried several times during an outage, and never after it.
func (c pathChecks) stoppedTryingDuringOutage() bool {
	const pausesOfSilence = 4 // a pause that doubles would explain a silence of twice the longest one
	t := c.publisher.trace
	times, end := t.attemptsDuringOutage()
	var longestPause time.Duration
	for i := 1; i < len(times); i++ {
		longestPause = max(longestPause, times[i]-times[i-1])
	}
	return len(times) > 1 && t.orderCommits[len(t.orderCommits)-1].At < end && t.drainEndedAt-times[len(times)-1] > pausesOfSilence*longestPause && !t.publishes.Any(func(x *history.Exchange) bool { return x.SentAt() > end && x.Arrival() != nil })
}

// describeAttempts returns a sentence about the attempts of a publisher that has given up, or "" if none were seen.
func (t *orderTrace) describeAttempts() string {
	times, _ := t.attemptsDuringOutage()
	if len(times) < 2 {
		return ""
	}
	return fmt.Sprintf(" It made about %d attempts in %s.", len(times), formatDuration((times[len(times)-1] - times[0]).Round(time.Second)))
}

// attemptsDuringOutage returns when the publisher worked on its rows during the first outage of its link to the destination, and
// when that outage ended. The times end with the last change of the order's own row, and are empty without one.
func (t *orderTrace) attemptsDuringOutage() (times []time.Duration, end time.Duration) {
	i := slices.IndexFunc(t.faults, func(e *history.Event) bool {
		return history.IsLinkBetween(e.Fault.On, t.view.Publisher(), faults.Broker) && parseFault(e.Fault).HasDowntime()
	})
	if i < 0 || len(t.orderCommits) == 0 {
		return nil, 0
	}
	// Later on, the statement that gives up on each row would be the rarest one.
	outage, lastChangeAt := t.faults[i], t.orderCommits[len(t.orderCommits)-1].At
	attempts := history.Attempts{Instance: history.InstanceOf(outage.Fault.On)}
	for j := outage.Seq; j < len(t.view.Events) && end == 0; j++ {
		e := &t.view.Events[j]
		if e.Wire != nil && e.At <= lastChangeAt && history.ServerOf(e.Wire.Link) == faults.Postgres { // a library reconnects whether or not anybody tries
			attempts.Observe(e)
		} else if e.Fault != nil && e.Fault.Index == outage.Fault.Index {
			end = e.At
		}
	}
	return attempts.Times(), end
}
