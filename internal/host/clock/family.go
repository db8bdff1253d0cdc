package clock

import "github.com/outboxtest/outboxtest/internal/host/proc"

// WhyFamiliesNotOnClock is [Inspector.WhyNotOnClock] for processes that may end before they ever sleep, and for their descendants.
// They must have loaded their libraries.
func (c *Clock) WhyFamiliesNotOnClock(pids []int) string {
	for _, pid := range proc.Families(pids) {
		if why := c.whyNotOnClock(pid); why != "" {
			return why
		}
	}
	return ""
}
