package wire

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
)

// requestCounter assigns numbers to the requests that have one label, starting at 1.
type requestCounter struct {
	highestNumber  int                   // the highest number in use
	freeNumbers    []int                 // released numbers below highestNumber, in ascending order
	completedCount int                   // the number of completed requests; only the counters of a link maintain it
	countByAccess  map[faults.Access]int // how many of the requests have ended a transaction with that access
}

// usedNumberCount returns how many numbers are in use.
func (c *requestCounter) usedNumberCount() int { return c.highestNumber - len(c.freeNumbers) }

func (c *requestCounter) peekNextNumber() int {
	if len(c.freeNumbers) > 0 {
		return c.freeNumbers[0]
	}
	return c.highestNumber + 1
}

// takeNextNumber reserves and returns the lowest free number. Sequential requests get consecutive numbers. Concurrent
// requests get different numbers, even if one of them turns out to be idle.
func (c *requestCounter) takeNextNumber() int {
	if len(c.freeNumbers) > 0 {
		n := c.freeNumbers[0]
		c.freeNumbers = slices.Delete(c.freeNumbers, 0, 1)
		return n
	}
	c.highestNumber++
	return c.highestNumber
}

func (c *requestCounter) releaseNumber(n int) {
	at, _ := slices.BinarySearch(c.freeNumbers, n)
	c.freeNumbers = slices.Insert(c.freeNumbers, at, n)
	for len(c.freeNumbers) > 0 && c.freeNumbers[len(c.freeNumbers)-1] == c.highestNumber {
		c.freeNumbers = c.freeNumbers[:len(c.freeNumbers)-1]
		c.highestNumber--
	}
}

// labelCounters is a map from a label to its counter. One map counts the requests either of one link, or of all
// replicas of a role to one server.
type labelCounters map[string]*requestCounter

func (s labelCounters) counterFor(label string) *requestCounter {
	c := s[label]
	if c == nil {
		c = new(requestCounter)
		s[label] = c
	}
	return c
}

// requestSequenceNumbers holds the two sequence numbers of a request. The first number counts the requests on one link. The
// second number counts the requests of all replicas of the role.
type requestSequenceNumbers struct{ onLink, acrossReplicas int }

// linkAndRoleCounters counts exchanges for a link and for its role at the same time.
type linkAndRoleCounters struct{ link, role labelCounters }

func (t linkAndRoleCounters) peekNextNumber(label string) requestSequenceNumbers {
	return requestSequenceNumbers{t.link.counterFor(label).peekNextNumber(), t.role.counterFor(label).peekNextNumber()}
}

func (t linkAndRoleCounters) takeNextNumber(label string) requestSequenceNumbers {
	return requestSequenceNumbers{t.link.counterFor(label).takeNextNumber(), t.role.counterFor(label).takeNextNumber()}
}

func (t linkAndRoleCounters) releaseNumber(label string, n requestSequenceNumbers) {
	t.link.counterFor(label).releaseNumber(n.onLink)
	t.role.counterFor(label).releaseNumber(n.acrossReplicas)
}

func (t linkAndRoleCounters) recordCompleted(label string) { t.link.counterFor(label).completedCount++ }

// exchange is the state of one request that has reached the proxy.
type exchange struct {
	id             uint64
	label          string
	sequenceNumber requestSequenceNumbers
	// isLabelFinal is true if the label can no longer change. Otherwise the reply may still add the suffix " idle".
	isLabelFinal bool
	// isReplyWithheld is true if a fault may fire when the reply arrives. The proxy then forwards no part of the reply
	// until it has received the whole reply.
	isReplyWithheld bool
	// isRequestHeld is true while the proxy holds back the request. The server has not seen the request yet, so a
	// message from the server cannot be its reply. The server may still send a message during this time, for
	// example when it aborts a transaction.
	isRequestHeld bool
	refusedWith   faults.Refusal // empty unless the request is refused

	// unansweredAccesses are those of a statement, until its reply shows whether they have touched a row.
	unansweredAccesses []faults.Access
	// These two fields are set only on a commit or a rollback.
	transaction     transactionAccesses
	numbersByAccess map[faults.Access]requestSequenceNumbers
}

// numbering assigns labels and sequence numbers to the requests of one connection.
type numbering struct {
	linkAndRoleCounters
	// openTransactionBeginRequest is the BEGIN request of the open transaction. It becomes nil when the transaction does any work.
	openTransactionBeginRequest *exchange
}

// assignNumberToRequest assigns a number to a request that has reached the proxy. The request keeps its number unless the reply
// shows that it was idle.
//
// If a transaction ends without doing any work, the number of its BEGIN is released for reuse. So "begin #2" is
// always the first BEGIN after the first transaction that did work, no matter how often an idle relay polls.
// Transactions that are open at the same time have different numbers.
func (c *numbering) assignNumberToRequest(e frame.Event) *exchange {
	x := &exchange{id: e.Exchange, label: e.Label}
	switch {
	case e.BeginsTransaction && !e.EndsTransaction: // COMMIT AND CHAIN counts for the transaction that it ends
		c.releaseBeginNumber()
		x.isLabelFinal = true
		x.sequenceNumber = c.takeNextNumber(x.label)
		c.openTransactionBeginRequest = x
		return x
	case e.EndsTransaction:
		x.isLabelFinal = true
		if e.Idle {
			x.label = withIdleSuffix(x.label)
			c.releaseBeginNumber()
		} else {
			c.keepBeginNumber()
		}
	case e.Idle:
		x.isLabelFinal = true
		x.label = withIdleSuffix(x.label)
	}
	x.sequenceNumber = c.takeNextNumber(x.label)
	return x
}

// finalizeNumberOnReply sets the final label and number of the request x when its reply arrives.
func (c *numbering) finalizeNumberOnReply(x *exchange, e frame.Event) {
	switch {
	case x.isLabelFinal:
	case e.Idle:
		c.releaseNumber(x.label, x.sequenceNumber)
		x.label = withIdleSuffix(x.label)
		x.sequenceNumber = c.takeNextNumber(x.label)
		x.isLabelFinal = true
	default:
		c.keepBeginNumber()
	}
}

// keepBeginNumber records that the open transaction did some work, so that its BEGIN keeps its number.
func (c *numbering) keepBeginNumber() { c.openTransactionBeginRequest = nil }

// releaseBeginNumber frees the number of a BEGIN whose transaction did no work.
func (c *numbering) releaseBeginNumber() {
	if c.openTransactionBeginRequest != nil {
		c.releaseNumber(c.openTransactionBeginRequest.label, c.openTransactionBeginRequest.sequenceNumber)
		c.openTransactionBeginRequest = nil
	}
}

func withIdleSuffix(name string) string { return string(label.Of(name).WithIdle()) }
