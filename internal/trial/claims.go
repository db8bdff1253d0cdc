package trial

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// claims tell of a relay that has taken rows and is about to publish for the first time. That may take it
// seconds, to connect, in which another relay finishes the same rows and the outbox looks drained.
type claims struct {
	// taking are the statements behind which a relay has published.
	taking map[string]bool
	// cold is when a relay that has not published yet first found rows, by statement; last is the latest of those
	// statements. What finds rows again takes none: a pool's ping or reset always has one.
	cold map[faults.Instance]map[string]time.Time
	last map[faults.Instance]string
	warm map[faults.Instance]bool
}

func newClaims() claims {
	return claims{map[string]bool{}, map[faults.Instance]map[string]time.Time{}, map[faults.Instance]string{}, map[faults.Instance]bool{}}
}

// observe takes a whole exchange of a relay that is no idle poll.
func (c claims) observe(o wire.Observation, now time.Time) {
	switch relay := o.Link.Instance; {
	case c.warm[relay]:
	case o.Label == "publish":
		c.taking[c.last[relay]], c.warm[relay] = true, true
		delete(c.cold, relay)
	case o.What == properties.WireReply && o.Link.Server == faults.Postgres && o.Event.Rows > 0:
		if c.cold[relay] == nil {
			c.cold[relay] = map[string]time.Time{}
		}
		if c.cold[relay][o.Label].IsZero() {
			c.cold[relay][o.Label], c.last[relay] = now, o.Label
		}
	}
}

// started notes a new life, which holds nothing of the old one's.
func (c claims) started(relay faults.Instance) {
	delete(c.cold, relay)
	delete(c.warm, relay)
}

// lastClaim is when a relay last took rows that it has yet to publish; zero if none has.
func (r *recorder) lastClaim() (last time.Time) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, found := range r.claims.cold {
		for statement, at := range found {
			if r.claims.taking[statement] && at.After(last) {
				last = at
			}
		}
	}
	return last
}
