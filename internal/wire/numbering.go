package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// counter assigns numbers to the requests that have one label, starting at 1.
type counter struct {
	high int   // the highest number in use
	free []int // released numbers below highestNumber, in ascending order
	done int   // completed exchanges; counted for links only
}

// used returns how many numbers are in use.
func (c *counter) used() int { return c.high - len(c.free) }

func (c *counter) peek() int {
	if len(c.free) > 0 {
		return c.free[0]
	}
	return c.high + 1
}

// take reserves and returns the lowest free number. Sequential requests get consecutive numbers. Concurrent
// requests get different numbers, even if one of them turns out to be idle.
func (c *counter) take() int {
	if len(c.free) > 0 {
		n := c.free[0]
		c.free = slices.Delete(c.free, 0, 1)
		return n
	}
	c.high++
	return c.high
}

func (c *counter) giveBack(n int) {
	at, _ := slices.BinarySearch(c.free, n)
	c.free = slices.Insert(c.free, at, n)
	for len(c.free) > 0 && c.free[len(c.free)-1] == c.high {
		c.free = c.free[:len(c.free)-1]
		c.high--
	}
}

// labelCounters is a map from a label to its counter. One map counts the requests either of one link, or of all
// replicas of a role to one server.
type labelCounters map[string]*counter

func (s labelCounters) of(label string) *counter {
	c := s[label]
	if c == nil {
		c = new(counter)
		s[label] = c
	}
	return c
}

// occurrence holds the two numbers of a request. One counts the requests on its own link, and the other counts the
// requests of all replicas of its role.
type occurrence struct{ link, role int }

// linkAndRoleCounters counts exchanges for a link and for its role at the same time.
type linkAndRoleCounters struct{ link, role labelCounters }

func (t linkAndRoleCounters) peek(label string) occurrence {
	return occurrence{t.link.of(label).peek(), t.role.of(label).peek()}
}

func (t linkAndRoleCounters) take(label string) occurrence {
	return occurrence{t.link.of(label).take(), t.role.of(label).take()}
}

func (t linkAndRoleCounters) giveBack(label string, n occurrence) {
	t.link.of(label).giveBack(n.link)
	t.role.of(label).giveBack(n.role)
}

func (t linkAndRoleCounters) done(label string) { t.link.of(label).done++ }

// exchange is the state of one request that has reached the proxy.
type exchange struct {
	id    uint64
	label string
	n     occurrence
	// labelFinal is true if the label can no longer change. Otherwise the reply may still add the suffix " idle".
	labelFinal bool
	// withheld is true if a fault may fire when the reply arrives. The proxy then forwards no part of the reply
	// until it has received the whole reply.
	withheld bool
	// held is true while the request waits at the proxy. During the wait, no message from the server can be the
	// reply to this request. Such a message can still arrive, for example when the server aborts a transaction.
	held bool
}

// numbering gives the exchanges of one connection their labels and numbers.
type numbering struct {
	linkAndRoleCounters
	// openBegin is the BEGIN request of the open transaction. It becomes nil when the transaction does any work.
	openBegin *exchange
}

// request assigns a number to a request that has reached the proxy. The request keeps its number unless the reply
// shows that it was idle.
//
// If a transaction ends without doing any work, the number of its BEGIN is released for reuse. So "begin #2" is
// always the first BEGIN after the first transaction that did work, no matter how often an idle relay polls.
// Transactions that are open at the same time have different numbers.
func (c *numbering) request(e frame.Event) *exchange {
	x := &exchange{id: e.Exchange, label: e.Label}
	switch {
	case e.Begin && !e.End: // COMMIT AND CHAIN counts for the transaction that it ends
		c.releaseBegin()
		x.labelFinal = true
		x.n = c.take(x.label)
		c.openBegin = x
		return x
	case e.End:
		x.labelFinal = true
		if e.Idle {
			x.label = withIdle(x.label)
			c.releaseBegin()
		} else {
			c.keepBegin()
		}
	case e.Idle:
		x.labelFinal = true
		x.label = withIdle(x.label)
	}
	x.n = c.take(x.label)
	return x
}

// reply sets the final label and number of the request x when its reply arrives.
func (c *numbering) reply(x *exchange, e frame.Event) {
	switch {
	case x.labelFinal:
	case e.Idle:
		c.giveBack(x.label, x.n)
		x.label = withIdle(x.label)
		x.n = c.take(x.label)
		x.labelFinal = true
	default:
		c.keepBegin()
	}
}

// keepBegin records that the open transaction did some work, so that its BEGIN keeps its number.
func (c *numbering) keepBegin() { c.openBegin = nil }

// releaseBegin frees the number of a BEGIN whose transaction did no work.
func (c *numbering) releaseBegin() {
	if c.openBegin != nil {
		c.giveBack(c.openBegin.label, c.openBegin.n)
		c.openBegin = nil
	}
}

func withIdle(name string) string { return string(label.Of(name).WithIdle()) }
