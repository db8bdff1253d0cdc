package outlook

import (
	"cmp"
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// OutlastsBrokerKey reports whether a trial waits in real time until a key with this time to live has expired, before it probes the role
// that uses the key. A stated drain is broken by such a wait, so only a trial on the real clock can judge that.
func (l Limits) OutlastsBrokerKey(ttl time.Duration) bool {
	return l.awaitsUnstatedTimers() && ttl <= LongestRealWait
}

// brokerKeyTime returns how much real time the role's longest lock in the broker may last, or 0.
func (f *Fold) brokerKeyTime(role faults.Role) (longest time.Duration) {
	for user, ttl := range f.brokerKeys.Expiring {
		if user == f.health.processRoleOf(role) && f.Limits.OutlastsBrokerKey(ttl) {
			longest = max(longest, cmp.Or(ttl, LongestRealWait)+f.Limits.Deadline.Time)
		}
	}
	return longest
}

// brokerKeysEnd returns when the locks that the last fault or restart may have left have expired, if the clock does not skip until then.
func (f *Fold) brokerKeysEnd(role faults.Role) time.Duration {
	ttl := f.brokerKeyTime(role)
	if ttl == 0 || len(f.ledgers.debtsOf(role).missing) == 0 {
		return 0
	}
	return f.disturbedInRealTime + f.clock.skipped + ttl
}

// awaitsBrokerKey reports whether only real time can help a role that has had its deadlines.
func (f *Fold) awaitsBrokerKey(now time.Duration) bool {
	return max(f.brokerKeysEnd(f.publisher), f.brokerKeysEnd(faults.Consumer)) > now && now-f.calmSince(now) > f.Limits.TenDeadlines()
}
