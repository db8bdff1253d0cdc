package simulator

import (
	"hash/crc32"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// conn is a thread's connection through a proxy. It opens when it is next used.
type conn struct {
	*thread
	link     faults.Link
	linkName string
	// id is 0 while the connection is closed.
	id        int
	exchanges uint64
	// hasUnseenBreak makes the next request fail, as the first write to a broken socket does.
	hasUnseenBreak bool
	lastRead       read
}

// read is what a select has returned, and how often its process had published by then.
type read struct {
	connID, publishes int
	result            string
}

// exchangeName is what the proxies number the exchanges by.
type exchangeName struct{ link, label string }

func (t *thread) newConn(server faults.Server) *conn {
	link := t.owner.instance.To(server)
	c := &conn{thread: t, link: link, linkName: link.String()}
	t.owner.conns = append(t.owner.conns, c)
	return c
}

func (c *conn) observe(what string, x history.Wire) {
	x.Link, x.Conn, x.What = c.linkName, c.id, what
	c.record(history.Event{Kind: history.KindWire, Wire: &x})
}

func (c *conn) close() {
	if c.id != 0 {
		c.observe(history.WireClose, history.Wire{})
	}
	c.id = 0
}

// connect reports whether the connection is usable.
func (c *conn) connect() bool {
	if c.id != 0 || c.hasUnseenBreak {
		c.hasUnseenBreak = false
		return c.id != 0
	}
	c.connCount++
	c.id, c.exchanges = c.connCount, 0
	if c.observe(history.WireOpen, history.Wire{}); c.isCutOff[c.link] {
		c.close()
		return false
	}
	return c.exchange(history.Wire{Label: "connect"}, func(*history.Wire) {}) && c.connect()
}

// begin numbers a message, and reports whether it gets past the moment before.
func (c *conn) begin(x *history.Wire) bool {
	if c.exchanges++; label.KindOf(x.Label).IsPublish() {
		c.owner.publishes++
	}
	x.Exchange, x.N = c.exchanges, c.countByName[exchangeName{c.linkName, x.Label}]+1
	f := c.takeFault(c.link, x, faults.Before)
	if f == nil {
		return true
	}
	c.count(x)
	c.observe(history.WireHeld, *x)
	c.fire(f, x, true)
	return false
}

func (c *conn) count(x *history.Wire) {
	name := exchangeName{c.linkName, x.Label}
	c.countByName[name]++
	x.N = c.countByName[name]
}

func (c *conn) end(what string, x *history.Wire) {
	c.observe(what, *x)
	if f := c.takeFault(c.link, x, faults.After); f != nil {
		c.fire(f, x, false)
	}
}

// exchange sends a request, lets serve fill in the reply, and reports whether the client has got it.
func (c *conn) exchange(x history.Wire, serve func(reply *history.Wire)) bool {
	if !c.connect() || !c.begin(&x) {
		return false
	}
	c.observe(history.WireRequest, x)
	c.work(c.Machine.Latency)
	x = history.Wire{Exchange: x.Exchange, Label: x.Label}
	serve(&x)
	if c.count(&x); c.id == 0 {
		c.hasUnseenBreak = false
		return false
	}
	if f := c.takeFault(c.link, &x, faults.Unanswered); f != nil {
		c.observe(history.WireAnswered, x)
		c.fire(f, &x, true)
		return false
	}
	c.end(history.WireReply, &x)
	return true
}

// send passes a message that has no reply, in either direction, and reports whether it has arrived.
func (c *conn) send(what string, x history.Wire, arrive func()) bool {
	if !c.connect() || !c.begin(&x) {
		return false
	}
	c.count(&x)
	arrive()
	c.end(what, &x)
	return true
}

// statement is an SQL statement. Its purpose tells it from others with the same label.
type statement struct {
	label, purpose  string
	isInTransaction bool
	// result names the rows that a poll selects.
	result string
}

// query runs a statement. The function execute returns the number of rows that it has found or changed.
func (c *conn) query(s statement, execute func() int) bool {
	return c.exchange(history.Wire{Label: s.label}, func(reply *history.Wire) {
		name := label.Of(s.label)
		reply.Rows, reply.SQL = int64(execute()), crc32.ChecksumIEEE([]byte(s.label+s.purpose))
		reply.Write = reply.Rows > 0 && name.Kind() != label.KindSelect
		last := c.lastRead
		c.lastRead = read{connID: c.id, publishes: c.owner.publishes, result: s.result}
		// The decoders also call a poll idle if it returns the same rows again, and the waits measure the poll interval by idle polls.
		isSameResult := s.result != "" && s.result == last.result && c.id == last.connID
		if reply.Rows == 0 && name.HasObject() || isSameResult {
			reply.Label += " idle"
		}
		reply.Again = isSameResult && c.owner.publishes > last.publishes
		if name.Kind() == label.KindCommit || reply.Write && !s.isInTransaction {
			reply.Ended = history.EndedCommit
		}
	})
}
