package diagnosis

import (
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/targets"
)

// Advice says which settings to lower for a faster sweep, and which settings of the manifest do not fit the
// measured timings.
func (p Pace) Advice(m targets.Manifest) (list []string) {
	advise := func(format string, args ...any) { list = append(list, fmt.Sprintf(format, args...)) }
	if p.Poll > time.Second {
		advise("the relay polls every %s: lower its poll interval for the tests, to 100ms or so, unless the clock skips, because every trial waits for several polls", roundDuration(p.Poll))
	}
	for _, role := range faults.Roles() {
		// If the harness provides the role itself, a slow start only means that the machine is busy.
		playedByHarness := role == faults.App && len(m.App.SQL) > 0 || role == faults.Consumer && m.HasBuiltinConsumer()
		if start := p.Starts[string(role)]; start > time.Second && !playedByHarness {
			advise("the %s takes %s to start: cells share its process, but each kill waits for a new start", role, roundDuration(start))
		}
	}
	deadline := m.Drain.Time()
	// Without a stated drain, a slow event is only late. The restart does not count against the deadline.
	if afterRestart := DelayAfterRestart(p, m); afterRestart > deadline && m.Drain.IsStated() {
		advise("a killed relay's event was published %s after the next relay had started, but drain.seconds is %g: lower the lease for the tests, if there is one, or raise drain.seconds", roundDuration(afterRestart), m.Drain.Seconds)
	}
	switch {
	case p.Slowest > deadline && m.Drain.IsStated():
		advise("an event took %s, but drain.seconds is %g: raise it, or a slow event may be reported as a violation", roundDuration(p.Slowest), m.Drain.Seconds)
	case deadline > 5*time.Second && m.Pending == "" && p.Slowest > 0:
		advise("drain.seconds is %g, and an event took %s: without a pending query, the proof of each loss takes ten times drain.seconds; add pending, or lower the leases and drain.seconds", m.Drain.Seconds, roundDuration(p.Slowest))
	}
	return list
}

// DelayAfterRestart returns how long a killed publisher's event waited once the next process had started. A framework
// may open its first connection long before it is ready, so the restart counts as at least one usual start.
func DelayAfterRestart(p Pace, m targets.Manifest) time.Duration {
	return max(0, p.Return-max(p.Restart, p.Starts[string(PublisherRole(m))]))
}

// PublisherRole returns the role that takes events from the outbox to the broker.
func PublisherRole(m targets.Manifest) faults.Role {
	if m.Relay.InApp {
		return faults.App
	}
	return faults.Relay
}
