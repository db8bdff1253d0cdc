package recorder

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// firstRowClaimTracker tracks the relays that have claimed rows and are about to publish for the first time. Such
// a relay may need seconds to connect to the broker. Meanwhile another relay can finish the same rows, and the
// outbox looks drained.
type firstRowClaimTracker struct {
	// rowClaimingStatements is the set of SQL statements that are known to claim rows, because a relay published
	// right after running them.
	rowClaimingStatements map[string]bool
	// firstResultTimesByRelay holds the time at which each SQL statement first returned rows, for each relay that
	// has not yet published. lastStatementByRelay holds the most recent of those statements. Only a statement's
	// first result counts, because a connection pool's ping or reset returns a row every time.
	firstResultTimesByRelay map[faults.Instance]map[string]time.Time
	lastStatementByRelay    map[faults.Instance]string
	hasPublished            map[faults.Instance]bool
}

func newFirstRowClaimTracker() firstRowClaimTracker {
	return firstRowClaimTracker{map[string]bool{}, map[faults.Instance]map[string]time.Time{}, map[faults.Instance]string{}, map[faults.Instance]bool{}}
}

// observe updates the state with a relay's completed exchange. The exchange must not be an idle poll.
func (c firstRowClaimTracker) observe(o wire.Observation, now time.Time) {
	switch relay := o.Link.Instance; {
	case c.hasPublished[relay]:
	case label.Of(o.Label) == label.Publish:
		c.rowClaimingStatements[c.lastStatementByRelay[relay]], c.hasPublished[relay] = true, true
		delete(c.firstResultTimesByRelay, relay)
	case o.What == properties.WireReply && o.Link.Server == faults.Postgres && o.Event.Rows > 0:
		if getOrCreateInnerMap(c.firstResultTimesByRelay, relay)[o.Label].IsZero() {
			c.firstResultTimesByRelay[relay][o.Label], c.lastStatementByRelay[relay] = now, o.Label
		}
	}
}

// reset forgets what a relay did before its restart.
func (c firstRowClaimTracker) reset(relay faults.Instance) {
	delete(c.firstResultTimesByRelay, relay)
	delete(c.hasPublished, relay)
}

// LastRowClaimBeforeFirstPublish returns the last time at which rows were claimed by a relay that has not
// published anything yet. The time is zero if there is no such relay.
func (a *Activity) LastRowClaimBeforeFirstPublish() (last time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, found := range a.firstRowClaims.firstResultTimesByRelay {
		for statement, at := range found {
			if a.firstRowClaims.rowClaimingStatements[statement] && at.After(last) {
				last = at
			}
		}
	}
	return last
}
