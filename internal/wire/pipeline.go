package wire

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

const (
	// maxWaitForEarlierReplies is how long a fault waits at most for the replies to earlier pipelined requests. The limit is
	// needed because a server may reply only after the last request, which the proxy holds back.
	maxWaitForEarlierReplies = time.Second
	// clientReactionTime is how long the client may process the replies to its earlier requests before the fault
	// fires.
	clientReactionTime = 100 * time.Millisecond
)

// postponedFault is a fault that waits until the server has answered the earlier requests of the same batch. The
// client then sees the earlier requests succeed, while the remaining requests never arrive. A real connection that
// breaks in the middle of a batch has the same effect.
type postponedFault struct {
	fault   *armedFault
	request *exchange
}

// postponeForEarlierReplies reports whether a fault that breaks connections must wait for the replies to earlier
// requests. If so, the method starts a timer that fires the fault later.
func (f *armedFault) postponeForEarlierReplies(c *conn, m *numberedEvent) bool {
	if !f.fault.Do.Traits().BreaksConnections || f.fault.Keeps() || f.fault.On.Role != "" || m.event.Kind != frame.Request || !c.hasEarlierUnansweredRequests(m.exchange) {
		return false
	}
	at := *m
	c.postponedFault = &postponedFault{f, m.exchange}
	f.fireAfter(maxWaitForEarlierReplies, c, &at)
	return true
}

// hasEarlierUnansweredRequests reports whether an earlier request with the same label still waits for its reply. Requests
// with other labels are ignored, because a long poll may be open all the time.
func (c *conn) hasEarlierUnansweredRequests(x *exchange) bool {
	for _, other := range c.openRequestsByID {
		if other.id < x.id && other.label == x.label && !other.isRequestHeld {
			return true
		}
	}
	return false
}

// resumePostponedFault makes a postponed fault fire soon, once all earlier requests have received their replies.
func (c *conn) resumePostponedFault() {
	p := c.postponedFault
	if p == nil || c.hasEarlierUnansweredRequests(p.request) {
		return
	}
	c.postponedFault = nil
	if timer := p.fault.timer; timer != nil && timer.Stop() {
		timer.Reset(clientReactionTime)
	}
}
