package wire

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxAnswerWait limits the wait for the answers to earlier requests. A server may answer a pipeline only after
	// its last request, which the proxy holds.
	maxAnswerWait = time.Second
	// clientReactionTime is the time that a client gets to act on those answers.
	clientReactionTime = 100 * time.Millisecond
)

// postponedFault is a fault that waits until the earlier requests of its batch are answered. A connection that breaks
// with unsent bytes leaves the same state: the client has seen one success, and the other requests never arrive.
type postponedFault struct {
	fault   *armedFault
	request *exchange
}

// postpone reports whether a fault that breaks connections has to wait for earlier answers. If so, it starts the
// timer that fires the fault.
func (f *armedFault) postpone(c *conn, m *numberedEvent) bool {
	if !f.fault.Do.Traits().BreaksConnections || f.fault.Keeps() || f.fault.On.Role != "" || m.event.Kind != frame.Request || !c.hasEarlierRequests(m.x) {
		return false
	}
	at := *m
	c.postponed = &postponedFault{f, m.x}
	f.fireAfter(maxAnswerWait, c, &at)
	return true
}

// hasEarlierRequests reports whether an earlier request of the same label waits for its answer. Requests
// of other labels do not count: a long poll may be open all the time.
func (c *conn) hasEarlierRequests(x *exchange) bool {
	for _, other := range c.open {
		if other.id < x.id && other.label == x.label && !other.held {
			return true
		}
	}
	return false
}

// resumePostponed lets a postponed fault fire soon after the last answer that it waits for has passed.
func (c *conn) resumePostponed() {
	p := c.postponed
	if p == nil || c.hasEarlierRequests(p.request) {
		return
	}
	c.postponed = nil
	if timer := p.fault.timer; timer != nil && timer.Stop() {
		timer.Reset(clientReactionTime)
	}
}
