package wire

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// This file lets a point select its exchange by meaning: see [faults.Point.Of] and [faults.Point.For].

// maxAccesses limits what the proxy keeps of one transaction. Only a migration comes near it.
const maxAccesses = 64

// transactionAccesses holds what the open transaction of a connection has done, each access once.
type transactionAccesses []faults.Access

func (t *transactionAccesses) add(list []faults.Access) {
	for _, a := range list {
		if len(*t) < maxAccesses && !slices.Contains(*t, a) {
			*t = append(*t, a)
		}
	}
}

// noteAccessesOfRequest gives a commit or a rollback the accesses of its transaction, and a number for each of them. It
// must be called before x becomes an open request.
func (c *conn) noteAccessesOfRequest(x *exchange, e frame.Event) {
	if !e.EndsTransaction {
		x.unansweredAccesses = e.Accesses
		return
	}
	// In a pipeline, the commit arrives before any reply has shown which statements were idle.
	for _, id := range slices.Sorted(maps.Keys(c.openRequestsByID)) {
		open := c.openRequestsByID[id]
		c.accesses.add(open.unansweredAccesses)
		open.unansweredAccesses = nil
	}
	if kind := label.KindOf(x.label); kind == label.KindCommit || kind == label.KindRollback {
		x.transaction, x.numbersByAccess = c.accesses, map[faults.Access]requestSequenceNumbers{}
	}
	c.accesses = nil
	counters := c.linkAndRoleCounters
	for _, a := range x.transaction {
		x.numbersByAccess[a] = requestSequenceNumbers{counters.link.counterFor(x.label).countAccess(a), counters.role.counterFor(x.label).countAccess(a)}
	}
}

func (c *conn) noteAccessesOfReply(x *exchange, e frame.Event) {
	if !e.InTransaction {
		c.accesses = nil
	} else if !e.Idle {
		c.accesses.add(x.unansweredAccesses)
	}
	x.unansweredAccesses = nil
}

func (c *requestCounter) countAccess(a faults.Access) int {
	if c.countByAccess == nil {
		c.countByAccess = map[faults.Access]int{}
	}
	c.countByAccess[a]++
	return c.countByAccess[a]
}

// countOf returns how many numbers are in use among the exchanges that a point counts.
func (s labelCounters) countOf(p faults.Point) int {
	if p.Of.IsZero() {
		return s.counterFor(p.Label).usedNumberCount()
	}
	return s.counterFor(p.Label).countByAccess[p.Of]
}

// BeginCall starts the count of the points that are for this call to the app. Call it before the app gets the request.
func (b *Board) BeginCall(token string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, triggers := range b.triggers.triggersByLabel {
		for _, w := range triggers {
			if w.awaitsCall && w.point.For == token {
				w.awaitsCall, w.ignoredCount = false, b.network.countRequestsWithFinalNumber(w.point)
			}
		}
	}
}

// ignoreIfOfOtherOrder keeps a message out of the count of each point that is for another order. It must be called
// before the message gets its number.
func (c *conn) ignoreIfOfOtherOrder(e frame.Event) {
	isOfOtherOrder := c.board.options.IsOfOtherOrder
	if isOfOtherOrder == nil || e.Message == nil {
		return
	}
	for _, w := range c.board.triggers.triggersByLabel[e.Label] {
		if w.point.For != "" && w.mayMatchLater(c.link.name, c.peekNextNumber(e.Label)) && isOfOtherOrder(w.point.For, e.Message) {
			w.ignoredCount++
		}
	}
}
