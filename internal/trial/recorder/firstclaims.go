package recorder

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// firstClaims tracks the relays that have claimed rows and are about to publish for the first time. Such a relay
// may need seconds to connect to the broker. Meanwhile another relay can finish the same rows, and the outbox
// looks drained.
type firstClaims struct {
	// claiming is the set of SQL statements that are known to claim rows, because a relay published right after
	// running them.
	claiming map[string]bool
	// foundRows holds the time at which each statement first returned rows, for each relay that has not yet
	// published. lastStatementByRelay holds the most recent of those statements. Only a statement's first result
	// counts, because a connection pool's ping or reset returns a row every time.
	foundRows     map[faults.Instance]map[string]time.Time
	lastStatement map[faults.Instance]string
	hasPublished  map[faults.Instance]bool
}

func newFirstClaims() firstClaims {
	return firstClaims{map[string]bool{}, map[faults.Instance]map[string]time.Time{}, map[faults.Instance]string{}, map[faults.Instance]bool{}}
}

// observe updates the state with a relay's completed exchange. The exchange must not be an idle poll.
func (c firstClaims) observe(o wire.Observation, now time.Time) {
	switch relay := o.Link.Instance; {
	case c.hasPublished[relay]:
	case label.Of(o.Label) == label.Publish:
		c.claiming[c.lastStatement[relay]], c.hasPublished[relay] = true, true
		delete(c.foundRows, relay)
	case o.What == properties.WireReply && o.Link.Server == faults.Postgres && o.Event.Rows > 0:
		if innerMap(c.foundRows, relay)[o.Label].IsZero() {
			c.foundRows[relay][o.Label], c.lastStatement[relay] = now, o.Label
		}
	}
}

// reset forgets what a relay did before its restart.
func (c firstClaims) reset(relay faults.Instance) {
	delete(c.foundRows, relay)
	delete(c.hasPublished, relay)
}

// LastUnpublishedClaim returns the last time at which rows were claimed by a relay that has not published anything
// yet. The time is zero if there is no such relay.
func (a *Activity) LastUnpublishedClaim() (last time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, found := range a.firstClaims.foundRows {
		for statement, at := range found {
			if a.firstClaims.claiming[statement] && at.After(last) {
				last = at
			}
		}
	}
	return last
}
