package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// counter numbers the exchanges of one label, from 1.
type counter struct {
	high int   // the highest number in use
	free []int // numbers below high that were given back, ascending
	done int   // completed exchanges; counted for links only
}

// used is how many exchanges have kept their number.
func (c *counter) used() int { return c.high - len(c.free) }

func (c *counter) peek() int {
	if len(c.free) > 0 {
		return c.free[0]
	}
	return c.high + 1
}

// take returns the lowest number that no other exchange has. Exchanges that follow each other get consecutive
// numbers. Exchanges that overlap get unique numbers, even if one of them turns out to be idle.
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

// labelCounters holds one counter for each label. A scope covers one link, or the links from all replicas of a role to one
// server.
type labelCounters map[string]*counter

func (s labelCounters) of(label string) *counter {
	c := s[label]
	if c == nil {
		c = new(counter)
		s[label] = c
	}
	return c
}

// occurrence is the occurrence of an exchange on its link, and among all the
// replicas of the role.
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

// exchange is one request, from the moment it is at the proxy.
type exchange struct {
	id    uint64
	label string
	n     occurrence
	// labelFinal is true when the request alone decided the label, so that the reply cannot make it idle.
	labelFinal bool
	// withheld is true when a fault may fire at the reply. No part of the answer may pass until the whole reply is
	// at the proxy.
	withheld bool
	// held is true while the request waits at the proxy. A message from the server is then no reply to it: a
	// server that aborts a transaction says so unasked.
	held bool
}

// numbering gives the exchanges of one connection their labels and numbers.
type numbering struct {
	linkAndRoleCounters
	// openBegin is the exchange that began the open transaction. It becomes nil when the transaction does any work.
	openBegin *exchange
}

// request numbers a request that has reached the proxy. The request keeps its number unless the reply turns out to
// be idle.
//
// Only the end of a transaction shows that its begin was idle, and the begin gives its number back then. So begin
// #2 is the first begin after the first transaction that did work, however often an idle relay polls. Transactions
// that are open at the same time have different numbers.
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

// reply settles the label and the number of x.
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

// keepBegin records that the open transaction did some work, so that its begin keeps its number.
func (c *numbering) keepBegin() { c.openBegin = nil }

// releaseBegin gives back the number of a begin whose transaction did nothing.
func (c *numbering) releaseBegin() {
	if c.openBegin != nil {
		c.giveBack(c.openBegin.label, c.openBegin.n)
		c.openBegin = nil
	}
}

func withIdle(name string) string { return string(label.Of(name).WithIdle()) }
