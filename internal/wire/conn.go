package wire

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// conn is one proxied connection. Board.mu guards all its fields.
type conn struct {
	board *Board
	link  *link
	id    int

	codec    frame.Conversation // nil if the link's traffic is not decoded
	rewriter frame.Rewriter     // the codec, if it also changes the bytes that arrive
	opaque   bool               // decoding has failed, so all further bytes pass without decoding
	cancel   bool               // the connection carries a cancel request, which is not traffic of the target
	numbering
	open      map[uint64]*exchange // requests whose reply has not passed yet
	withheld  int                  // how many open requests have their answer withheld
	postponed *postponedFault

	up, down     direction
	backend      uint64 // the server's id for the connection, or 0 until the server sends it
	ended        bool   // the observer has been told that the connection closed
	dead         bool   // a fault has broken the connection, so nothing more passes
	clientKilled bool   // the client process is gone
	linger       bool   // the server's side stays open although the connection is dead
	silent       bool   // the client's side stays open although the connection is dead
	runningPipes int    // the number of directions whose forwarding goroutine still runs
}

func (l *link) newConn() *conn {
	b := l.board
	b.conns++
	c := &conn{
		board: b, link: l, id: b.conns,
		open:         make(map[uint64]*exchange),
		numbering:    numbering{linkAndRoleCounters: l.counters},
		runningPipes: 2,
		dead:         b.closed,
		clientKilled: b.closed,
	}
	if l.protocol != nil {
		c.codec = l.protocol()
	}
	c.opaque = c.codec == nil
	if c.rewriter, _ = c.codec.(frame.Rewriter); c.rewriter != nil {
		c.rewriter.SetProxyAddress(l.proxy.Listen)
	}
	c.up.init(c, frame.FromClient)
	c.down.init(c, frame.FromServer)
	return c
}

// frozen reports whether a fault blocks all traffic on this connection.
func (c *conn) frozen() bool { return c.link.frozen() }

// wakePipes wakes the goroutines that forward the two directions of the connection.
func (c *conn) wakePipes() {
	c.up.wakePipe()
	c.down.wakePipe()
}

// live reports whether the connection still carries traffic of a running client.
func (c *conn) live() bool { return !c.dead && !c.ended && !c.cancel }

// end reports the end of the connection to the observer, once.
func (c *conn) end() {
	if !c.ended {
		c.ended = true
		c.releaseBegin()
		c.observe(Close, nil)
	}
}

// turnOpaque stops decoding the connection. All further bytes pass unchanged.
func (c *conn) turnOpaque(why error) {
	c.opaque = true
	c.withheld = 0
	c.link.opaqueConns++
	clear(c.open)
	c.observe(Opaque, &numberedEvent{event: frame.Event{Error: why.Error()}})
	c.wakePipes()
}

// sever blocks the connection permanently and drops its held frames. Bytes that were already allowed to pass are
// still written, and then both sides are closed.
func (c *conn) sever() {
	if c.dead {
		return
	}
	c.dead = true
	c.releaseBegin()
	c.up.discard()
	c.down.discard()
	c.board.notifyChange()
	c.wakePipes()
}

// numberedEvent is an event that has its label and its number.
type numberedEvent struct {
	event frame.Event
	x     *exchange // nil for one-way messages and pushes
	label string
	n     occurrence
}

// numberEvent assigns a label and a number to an event whose whole frame has reached the proxy. It also returns
// the stage of the request, "before" or "unanswered". It returns false for an event that neither starts nor ends a
// request.
func (c *conn) numberEvent(e frame.Event) (m numberedEvent, moment faults.Moment, ok bool) {
	m.event, moment = e, faults.Before
	switch e.Kind {
	case frame.Request:
		m.x = c.request(e)
		c.open[e.Exchange] = m.x
		if m.x.withheld = c.board.watches.mayFireUnanswered(c, m.x); m.x.withheld {
			c.withheld++
		}
	case frame.Reply:
		moment = faults.Unanswered
		if m.x = c.open[e.Exchange]; m.x == nil {
			// The server answered a request that the proxy never saw. The reply gets no number.
			m.x = &exchange{id: e.Exchange, label: e.Label, labelFinal: true}
		}
		if m.x.held {
			return m, "", false
		}
		if m.x.withheld {
			m.x.withheld = false
			c.withheld--
		}
		c.reply(m.x, e)
	case frame.OneWay, frame.Push:
		m.label = e.Label
		if e.Idle {
			m.label = withIdle(m.label)
		}
		m.n = c.take(m.label)
		return m, moment, true
	default:
		return m, "", false
	}
	m.label, m.n = m.x.label, m.x.n
	return m, moment, true
}

// observePassing tells the observer that the event is forwarded to its receiver. It returns true if the event
// completes its exchange, so that faults at the moment "after" can fire.
func (c *conn) observePassing(m *numberedEvent) (after bool) {
	switch m.event.Kind {
	case frame.Request:
		m.x.held = false
		c.observe(Request, m)
		return false
	case frame.Reply:
		delete(c.open, m.event.Exchange)
		c.done(m.label)
		c.observe(Reply, m)
		c.resumePostponed()
	case frame.OneWay:
		c.done(m.label)
		c.observe(OneWay, m)
	case frame.Push:
		c.done(m.label)
		c.observe(Push, m)
	}
	return true
}

// noteConnectionInfo records what an event says about the connection itself.
func (c *conn) noteConnectionInfo(e *frame.Event) {
	if e.Backend != 0 {
		c.backend = e.Backend
		c.link.backends = append(c.link.backends, e.Backend)
	}
	if e.Cancel {
		c.cancel = true
	}
}
