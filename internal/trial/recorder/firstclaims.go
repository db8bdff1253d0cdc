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
	// claiming holds the statements that are known to claim rows, because a relay published after them.
	claiming map[string]bool
	// foundRows holds, for each relay that has not yet published, when each statement first returned rows.
	// lastStatement is the latest of those statements. Only the first time counts, because a connection pool's
	// ping or reset always returns a row.
	foundRows     map[faults.Instance]map[string]time.Time
	lastStatement map[faults.Instance]string
	hasPublished  map[faults.Instance]bool
}

func newFirstClaims() firstClaims {
	return firstClaims{map[string]bool{}, map[faults.Instance]map[string]time.Time{}, map[faults.Instance]string{}, map[faults.Instance]bool{}}
}

// observe takes a relay's completed exchange that is not an idle poll.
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

// LastUnpublishedClaim returns when a relay last claimed rows before its first publish. The time is zero if no
// relay is in that state.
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
