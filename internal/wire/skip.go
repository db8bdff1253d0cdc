package wire

import (
	"math"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/backlog"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// streamStep keeps the two ends of a replication stream from timing out, which they do after a minute by default.
const streamStep = 10 * time.Second

// LongestStepWithin returns the longest step that keeps the session of a polling client alive. A new session would hide a bug such as
// a stale snapshot. Two steps must fit into the server's timeout, because a step between a poll and its sleep wakes nobody.
func LongestStepWithin(idleTimeout time.Duration) time.Duration {
	const percent = 45
	return idleTimeout / 100 * percent
}

// SkipRoom says how far the connections let the clients' clock skip.
type SkipRoom struct {
	// Now is the longest step that is possible now. It is 0 while something is in flight. Usual is the longest step that is
	// possible when nothing is.
	Now, Usual time.Duration
	// Arrivals counts the chunks of bytes that the proxies have received. It shows whether anything happened between two calls.
	Arrivals int
	// MayAwaitBroker means that a broker may owe an answer which is no exchange, as in a handshake.
	MayAwaitBroker bool
	// HasLongPoll means that the next step has to wait for a broker's answer, which comes by the real clock.
	HasLongPoll bool
	// WhyNever is set if a client rules out any skip.
	WhyNever string
}

// byteCounts holds the totals of one end of a connection.
type byteCounts struct {
	received, sent uint64
	isSentKnown    bool // false if the kernel does not count those bytes
}

func (c *conn) noteArrival(dir frame.Direction, length int) {
	c.board.arrivalCount++
	if c.hasClientLastWord = dir == frame.FromClient; c.hasClientLastWord {
		c.clientBytes.received += uint64(length)
	} else {
		c.skippedWhileQuiet, c.hasServerSpoken, c.serverSpokeAt = 0, true, time.Now()
	}
}

// shortenPoll returns the bytes to forward for those that have arrived. Once a long poll has held up the clock, the server is asked to
// answer the next ones sooner. By the client's clock they still take long.
func (c *conn) shortenPoll(dir frame.Direction, p []byte) []byte {
	switch shortener, ok := c.codec.(frame.PollShortener); {
	case !ok || c.isUndecodable:
	case dir == frame.FromServer && c.hasClientLastWord:
		c.pollLimit = nextPollLimit(c.pollLimit, c.skippedWhileQuiet >= c.pace().MaxQuiet)
	case dir == frame.FromClient && c.pollLimit > 0:
		return shortener.ShortenPoll(p, c.pollLimit)
	}
	return p
}

// nextPollLimit follows the speed of the clock. Polls that are shorter than it needs would only keep the client busy.
func nextPollLimit(last time.Duration, hasHeldUpClock bool) time.Duration {
	const shortest, first, longest = 16 * time.Millisecond, 256 * time.Millisecond, 10 * time.Second
	switch {
	case hasHeldUpClock && last == 0:
		return first
	case hasHeldUpClock:
		return min(max(shortest, last/2), first)
	case last > longest:
		return 0
	}
	return 2 * last
}

// hasBytesInTransit reports whether bytes are on their way through the proxy: in a socket, or in Toxiproxy's goroutines.
// On a busy machine they lie there for milliseconds, in which the client sleeps and no request seems to be open.
func (c *conn) hasBytesInTransit() bool {
	if !c.hasServerSpoken && !c.toClient.senderClosed && countBytesOn(c.handed.serverSocket).received > 0 { // no request awaits a greeting
		return true
	}
	if plain := c.tlsEnd(); plain != nil {
		return c.hasTLSBytesInTransit(plain)
	}
	kernel := countBytesOn(c.handed.socket()) // a kernel that does not count returns zeros
	isRequestUnread := !c.toServer.senderClosed && kernel.received > c.clientBytes.received
	return isRequestUnread || kernel.isSentKnown && kernel.sent < c.clientBytes.sent
}

// WatchBacklog keeps the clock from skipping while a connection is on its way to an [Entrance].
func (b *Board) WatchBacklog(t *backlog.Tracker) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.otherBacklogs = append(b.otherBacklogs, t)
}

// SkipRoom returns the room for a skip of the instances for which isOnClock is true.
func (b *Board) SkipRoom(isOnClock func(faults.Instance) bool) SkipRoom {
	b.mu.Lock()
	defer b.mu.Unlock()
	room := SkipRoom{Now: math.MaxInt64, Usual: math.MaxInt64, Arrivals: b.arrivalCount + b.connCount + int(b.tlsArrivalCount.Load())}
	if b.ownBacklog.HasWork() || slices.ContainsFunc(b.otherBacklogs, (*backlog.Tracker).HasWork) || slices.ContainsFunc(b.clientsWithoutLink, isBehind) {
		room.Now = 0
	}
	for _, l := range b.network.linksByName {
		for c := range l.conns {
			if c.keepsClockReal() {
				room.Now = 0
			}
			if c.isLive() && isOnClock(l.name.Instance) {
				room.limitBy(c)
			}
		}
	}
	return room
}

// keepsClockReal reports whether the connection waits for something that is not on the clock. That is a server's work on a
// request, or the keepalives with which the kernel notices a silence.
func (c *conn) keepsClockReal() bool {
	if !c.isLive() {
		return c.isBroken && c.keepClientSideOpen && !c.clientKilled && !c.toServer.senderClosed
	}
	return !c.isHeldBack() && (len(c.openRequestsByID) > 0 || len(c.toServer.buffer)+len(c.toClient.buffer) > 0)
}

// isHeldBack reports whether the proxy keeps the client waiting on purpose. The time of that wait is part of the fault.
func (c *conn) isHeldBack() bool {
	isHeld := func(w queuedFrame) bool { return w.isHeldByFault() }
	return c.isBlocked() || slices.ContainsFunc(c.toServer.frameQueue, isHeld) || slices.ContainsFunc(c.toClient.frameQueue, isHeld)
}

func (c *conn) pace() frame.Pace {
	if pacer, ok := c.codec.(frame.Pacer); ok && !c.isUndecodable {
		return pacer.Pace()
	}
	return frame.Pace{}
}

func (r *SkipRoom) limitSteps(longest time.Duration) {
	r.Now, r.Usual = min(r.Now, longest), min(r.Usual, longest)
}

func (r *SkipRoom) limitBy(c *conn) {
	pace := c.pace()
	isServersTurn := !c.hasServerSpoken || c.hasClientLastWord && !pace.IsOnlyForRequests
	if c.link.name.Server.Base() == faults.Broker && isServersTurn {
		r.MayAwaitBroker = true
	}
	switch {
	case pace.WhyNoSkip != "":
		r.WhyNever = c.link.name.Instance.String() + " " + pace.WhyNoSkip
	case c.isUndecodable: // nobody can tell whether a request is open
		r.Now = 0
	case c.isHeldBack():
	default:
		if r.Now > 0 && c.hasBytesInTransit() {
			r.Now = 0
		}
		if c.isReplicationStream {
			r.limitSteps(streamStep)
		}
		if pace.IdleTimeout > 0 {
			r.limitSteps(LongestStepWithin(pace.IdleTimeout))
		}
		if pace.MaxQuiet > 0 && (c.hasClientLastWord || !pace.IsOnlyForRequests) {
			r.Now, r.Usual = min(r.Now, c.quietTimeLeft(pace)), min(r.Usual, pace.MaxQuiet)
			r.HasLongPoll = r.HasLongPoll || pace.IsOnlyForRequests
		}
	}
}

// quietTimeLeft returns how much longer the client bears a quiet server. The real time between two heartbeats of the server counts too.
func (c *conn) quietTimeLeft(pace frame.Pace) time.Duration {
	limit := pace.MaxQuiet
	if pace.Heartbeat != nil && time.Since(c.serverSpokeAt) > limit/3 {
		limit = limit * 2 / 3
	}
	return max(0, limit-c.skippedWhileQuiet)
}

// Skip calls advance, which moves the clock by d, and sends the heartbeats that the servers owe for that time. No traffic passes
// in between. Otherwise the step would also count against the poll that follows it, which could then end only in real time.
func (b *Board) Skip(d time.Duration, isOnClock func(faults.Instance) bool, advance func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	advance()
	for _, l := range b.network.linksByName {
		for _, c := range l.liveConns() {
			pace := c.pace()
			if !isOnClock(l.name.Instance) || pace.MaxQuiet == 0 || pace.IsOnlyForRequests && !c.hasClientLastWord {
				continue
			}
			c.skippedWhileQuiet = min(c.skippedWhileQuiet+d, pace.MaxQuiet)
			isBetweenFrames := len(c.toClient.buffer)+len(c.toClient.frameQueue) == 0
			if pace.Heartbeat != nil && 2*c.skippedWhileQuiet >= pace.MaxQuiet && isBetweenFrames && !c.isBlocked() && !c.toClient.senderClosed {
				c.toClient.bufferReceivedBytes(pace.Heartbeat)
				c.toClient.wakeForwarder()
			}
		}
	}
}
