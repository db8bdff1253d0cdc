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
	// firstQueryResultTimesByRelay holds the time at which each SQL statement first returned rows, for each relay that
	// has not yet published. lastStatementByRelay holds the most recent of those statements. Only a statement's
	// first result counts, because a connection pool's ping or reset returns a row every time.
	firstQueryResultTimesByRelay map[faults.Instance]map[string]time.Time
	lastStatementByRelay         map[faults.Instance]string
	hasPublishedByRelay          map[faults.Instance]bool
}

func newFirstRowClaimTracker() firstRowClaimTracker {
	return firstRowClaimTracker{map[string]bool{}, map[faults.Instance]map[string]time.Time{}, map[faults.Instance]string{}, map[faults.Instance]bool{}}
}

// observe updates the state with a relay's completed exchange. The exchange must not be an idle poll.
func (c firstRowClaimTracker) observe(o wire.Observation, now time.Time) {
	switch relay := o.Link.Instance; {
	case c.hasPublishedByRelay[relay]:
	case label.Of(o.Label) == label.Publish:
		c.rowClaimingStatements[c.lastStatementByRelay[relay]], c.hasPublishedByRelay[relay] = true, true
		delete(c.firstQueryResultTimesByRelay, relay)
	case o.Kind == properties.WireReply && o.Link.Server == faults.Postgres && o.Event.Rows > 0:
		if getOrCreateInnerMap(c.firstQueryResultTimesByRelay, relay)[o.Label].IsZero() {
			c.firstQueryResultTimesByRelay[relay][o.Label], c.lastStatementByRelay[relay] = now, o.Label
		}
	}
}

// reset forgets what a relay did before its restart.
func (c firstRowClaimTracker) reset(relay faults.Instance) {
	delete(c.firstQueryResultTimesByRelay, relay)
	delete(c.hasPublishedByRelay, relay)
}

// LastRowClaimBeforeFirstPublish returns the last time at which rows were claimed by a relay that has not
// published anything yet. The time is zero if there is no such relay.
func (a *Activity) LastRowClaimBeforeFirstPublish() (last time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, found := range a.rowClaimsBeforeFirstPublish.firstQueryResultTimesByRelay {
		for statement, at := range found {
			if a.rowClaimsBeforeFirstPublish.rowClaimingStatements[statement] && at.After(last) {
				last = at
			}
		}
	}
	return last
}
