package wire

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// conn is one proxied connection. Board.mu guards all its fields.
type conn struct {
	board    *Board
	link     *link
	id       int
	handed   *handedConn
	upstream string // the address of the server

	codec           frame.Conversation // nil if the link's traffic is not decoded
	rewriter        frame.Rewriter     // the same object as codec, if that codec also rewrites the traffic
	editor          editor
	isUndecodable   bool // decoding has failed, so all further bytes pass without decoding
	isCancelRequest bool // the connection carries a cancel request, which is not traffic of the target
	numbering
	openRequestsByID   map[uint64]*exchange // requests whose reply has not been forwarded yet
	withheldReplyCount int                  // the number of open requests whose reply the proxy withholds
	isInTransaction    bool                 // the last forwarded reply left a transaction open
	accesses           transactionAccesses
	postponedFault     *postponedFault
	activeHangCount    int // the number of hang faults in effect on this connection alone

	toServer, toClient connDirection
	backendID          uint64 // the server's id for the connection, or 0 until the server sends it
	closeReported      bool   // the observer has been told that the connection closed
	isBroken           bool   // the proxy has broken the connection, and forwards nothing more
	clientKilled       bool   // the client process is gone
	keepServerSideOpen bool   // the server's side stays open although the connection is dead
	keepClientSideOpen bool   // the client's side stays open although the connection is dead
	runningForwarders  int    // the number of directions whose forwarding goroutine still runs

	isOfEarlierTrial    bool   // the connection was dead before [Board.Renew]
	isReplicationStream bool   // the server has started to stream its WAL
	hasLostServer       bool   // the server has exited, so no request may go out any more
	shutdownNotice      string // the notice with which the server has announced its shutdown to the client

	hasClientLastWord bool // the last bytes that arrived were the client's
	hasServerSpoken   bool
	skippedWhileQuiet time.Duration // how far the client's clock has skipped since the server's last bytes
	serverSpokeAt     time.Time     // by the real clock
	pollLimit         time.Duration // how long the server may hold a poll, or 0 for as long as the client asks
	// clientBytes counts what the proxy has taken from the client and given out for it.
	clientBytes byteCounts
}

func (l *link) newConn() *conn {
	b := l.board
	b.connCount++
	c := &conn{
		board: b, link: l, id: b.connCount, upstream: l.proxy.Upstream,
		openRequestsByID:  make(map[uint64]*exchange),
		numbering:         numbering{linkAndRoleCounters: l.requestCounters},
		runningForwarders: 2,
		isBroken:          b.closed,
		clientKilled:      b.closed,
	}
	if l.newCodec != nil {
		c.codec = l.newCodec()
	}
	c.isUndecodable = c.codec == nil
	if c.rewriter, _ = c.codec.(frame.Rewriter); c.rewriter != nil {
		c.rewriter.SetProxyAddress(l.proxy.Listen)
	}
	c.editor.codec, _ = c.codec.(frame.Refuser)
	c.toServer.init(c, frame.FromClient)
	c.toClient.init(c, frame.FromServer)
	return c
}

// isBlocked reports whether all traffic on this connection is blocked.
func (c *conn) isBlocked() bool { return c.activeHangCount > 0 || c.link.isBlocked() }

// wakeForwarders wakes the goroutines that forward the two directions of the connection.
func (c *conn) wakeForwarders() {
	c.toServer.wakeForwarder()
	c.toClient.wakeForwarder()
}

// isLive reports whether the connection still carries traffic of a running client.
func (c *conn) isLive() bool { return !c.isBroken && !c.closeReported && !c.isCancelRequest }

// reportClose reports the end of the connection to the observer, once.
func (c *conn) reportClose() {
	if !c.closeReported {
		c.closeReported = true
		c.releaseBeginNumber()
		c.notifyObserver(Close, &numberedEvent{event: frame.Event{Error: c.whyClientLeftHandshake(), ShutdownNotice: c.shutdownNotice}})
	}
}

// whyClientLeftHandshake returns "" unless the client itself hung up when it was its turn in the handshake.
func (c *conn) whyClientLeftHandshake() string {
	hasClientLeft := c.toServer.senderClosed && !c.toClient.senderClosed
	if c.isBroken || c.clientKilled || !hasClientLeft {
		return ""
	}
	if plain := c.tlsEnd(); plain != nil && plain.Failure() != "" {
		return plain.Failure()
	}
	codec, ok := c.codec.(frame.Handshaker)
	if !ok || c.isUndecodable || codec.UnansweredOffer() == "" {
		return ""
	}
	return "the client hung up after " + codec.UnansweredOffer()
}

// stopDecoding stops decoding the connection. All further bytes pass unchanged.
func (c *conn) stopDecoding(why error) {
	c.isUndecodable = true
	c.editor = editor{}
	c.withheldReplyCount = 0
	c.link.undecodableConnCount++
	clear(c.openRequestsByID)
	c.notifyObserver(Opaque, &numberedEvent{event: frame.Event{Error: why.Error()}})
	c.wakeForwarders()
}

// breakConnection blocks the connection permanently and drops its held frames. Bytes that the proxy has already
// started to forward are still written, and then both sides are closed.
func (c *conn) breakConnection() {
	if c.isBroken {
		return
	}
	c.isBroken = true
	c.releaseBeginNumber()
	c.toServer.discardBuffer()
	c.toClient.discardBuffer()
	c.board.notifyChange()
	c.wakeForwarders()
}

// numberedEvent is a decoded event together with the label and the number of its request.
type numberedEvent struct {
	event    frame.Event
	exchange *exchange // nil for one-way messages and pushes
	label    string
	number   requestSequenceNumbers
}

// assignRequestNumber assigns a label and a request number to an event, after the event's whole frame has reached the
// proxy. The second result is the stage of the request, "before" or "unanswered". The last result is false for an
// event that neither starts nor ends a request.
func (c *conn) assignRequestNumber(e frame.Event) (m numberedEvent, moment faults.Moment, ok bool) {
	m.event, moment = e, faults.Before
	if isOther := c.board.options.IsOtherMessage; isOther != nil && e.Message != nil && e.Kind != frame.Reply && label.KindOf(e.Label) == label.KindPublish && isOther(c.link.name, e.Message) {
		e.Label = string(label.PublishOther) // m.event keeps the codec's label
	}
	switch e.Kind {
	case frame.Request:
		c.ignoreIfOfOtherOrder(e)
		m.exchange = c.assignNumberToRequest(e)
		c.noteAccessesOfRequest(m.exchange, e)
		c.openRequestsByID[e.Exchange] = m.exchange
		if m.exchange.isReplyWithheld = c.board.triggers.mayFireOnReply(c, m.exchange); m.exchange.isReplyWithheld {
			c.withheldReplyCount++
		}
	case frame.Reply:
		moment = faults.Unanswered
		if m.exchange = c.openRequestsByID[e.Exchange]; m.exchange == nil {
			// The server answered a request that the proxy never saw. The reply gets no number.
			m.exchange = &exchange{id: e.Exchange, label: e.Label, isLabelFinal: true}
		}
		if m.exchange.isRequestHeld {
			return m, "", false
		}
		if m.exchange.isReplyWithheld {
			m.exchange.isReplyWithheld = false
			c.withheldReplyCount--
		}
		c.finalizeNumberOnReply(m.exchange, e)
		c.noteAccessesOfReply(m.exchange, e)
		m.exchange.markInjectedError(&m.event)
	case frame.OneWay, frame.Push:
		c.ignoreIfOfOtherOrder(e)
		m.label = e.Label
		if e.Idle {
			m.label = withIdleSuffix(m.label)
		}
		m.number = c.takeNextNumber(m.label)
		return m, moment, true
	default:
		return m, "", false
	}
	m.label, m.number = m.exchange.label, m.exchange.sequenceNumber
	return m, moment, true
}

// reportForwarded tells the observer that the event is forwarded to its receiver. It returns true if the event
// completes its exchange, so that faults at the moment "after" can fire.
func (c *conn) reportForwarded(m *numberedEvent) (after bool) {
	switch m.event.Kind {
	case frame.Request:
		m.exchange.isRequestHeld = false
		c.notifyObserver(Request, m)
		return false
	case frame.Reply:
		delete(c.openRequestsByID, m.event.Exchange)
		c.isInTransaction = m.event.InTransaction
		c.recordCompleted(m.label)
		c.notifyObserver(Reply, m)
		c.resumePostponedFault()
	case frame.OneWay:
		c.recordCompleted(m.label)
		c.notifyObserver(OneWay, m)
	case frame.Push:
		c.recordCompleted(m.label)
		c.notifyObserver(Push, m)
	}
	return true
}

// recordConnectionInfo records what an event says about the connection itself.
func (c *conn) recordConnectionInfo(e *frame.Event) {
	if e.BackendID != 0 {
		c.backendID = e.BackendID
		c.link.backendIDs = append(c.link.backendIDs, e.BackendID)
	}
	if len(e.Destinations) > 0 || e.PrepareError != "" {
		c.notifyObserver(Noted, &numberedEvent{event: frame.Event{Destinations: e.Destinations, PrepareError: e.PrepareError}})
	}
	if e.IsCancelRequest {
		c.isCancelRequest = true
	}
	if e.Replication != nil {
		c.isReplicationStream = true
	}
	if e.ShutdownNotice != "" && c.isLive() {
		c.shutdownNotice = e.ShutdownNotice
	}
}
