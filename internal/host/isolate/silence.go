package isolate

import (
	"net"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/backlog"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// arrival is a connection that has not been led anywhere yet.
type arrival struct {
	Attempt
	socket *net.TCPConn
	// client is the socket, or its plain text if TLS is offered.
	client  stream
	task    *backlog.Task
	isInTLS bool
}

// The intervals only say when the router looks at a silent client. What it sees there decides.
const firstLook, longestLook = time.Millisecond, 200 * time.Millisecond

// isWaiting reports whether the client waits for its server to speak. It returns false as soon as the client has sent something
// or has hung up. For an expected client, a blocked read is enough: at other addresses a second thread may be about to write.
func (r *router) isWaiting(c *arrival, isExpected bool) bool {
	var seen atomic.Pointer[proc.Client]
	waits := func(s proc.ClientState) bool {
		isLikely := s == proc.ClientBusyAndReading || s == proc.ClientUnseen
		return s == proc.ClientWaiting || isExpected && isLikely
	}
	// The clock must not skip to the client's timeout before the next look.
	mayWait := func() bool {
		p := seen.Load()
		if p == nil {
			return true
		}
		state := p.State()
		return state != proc.ClientIdle && (state != proc.ClientUnseen || isExpected)
	}
	defer func() { _ = c.socket.SetReadDeadline(time.Time{}) }() // the next read reports a closed socket
	for interval := firstLook; !c.awaitInput(interval, mayWait); interval = min(interval+interval/2, longestLook) {
		if r.hasSpokenAt(c.Attempt) {
			return false
		}
		if p := seen.Load(); p == nil {
			seen.Store(r.findClient(c.socket.RemoteAddr().(*net.TCPAddr).Port, c.Port))
		} else {
			seen.Store(p.Again())
		}
		if waits(seen.Load().State()) {
			return !c.hasInput() // it may have written just before it fell asleep
		}
	}
	return false
}

// awaitInput reports whether the client has sent something or has hung up within the time.
func (c *arrival) awaitInput(timeout time.Duration, isWork func() bool) bool {
	if c.hasInput() || c.socket.SetReadDeadline(time.Now().Add(timeout)) != nil {
		return true
	}
	c.task.AwaitWhile(c.socket, isWork)
	return c.socket.SetReadDeadline(time.Time{}) != nil || c.hasInput()
}

func (c *arrival) hasInput() bool {
	if _, hasInput := peek(c.socket); hasInput || !c.isInTLS {
		return hasInput
	}
	return c.client.(TLSClient).HasUnreadText()
}

// awaitsGreeting is like [router.isWaiting], and looks behind a handshake too. It returns false for isOpen if that has failed.
func (r *router) awaitsGreeting(c *arrival, isExpected bool) (isWaiting, isOpen bool) {
	if r.isWaiting(c, isExpected) {
		return true, true
	}
	if c.isInTLS || !c.beginsWithTLS() {
		return false, true
	}
	if !r.shakeHands(c) {
		return false, false
	}
	return r.isWaiting(c, isExpected), true
}
