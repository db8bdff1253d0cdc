package facts

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// Exchange is an exchange of the history, with what its context in the history adds to it.
type Exchange struct {
	history.Exchange
	// Label is the typed form of [history.Exchange.Label].
	Label label.Label
	// Carries are the events in the message. They name their orders by the trial's tokens.
	Carries []history.Carried
	// Position and Tag come from whichever wire event of the exchange had them.
	Position, Tag uint64
	// CommitsOrder means that the log of Postgres shows a commit of an order's rows during this exchange.
	CommitsOrder bool

	conn *connection
	// inBlock means that the connection was inside a transaction block when the request arrived.
	inBlock bool
	// brokerTx is the client's name for its transaction at the broker.
	brokerTx string
	// aborted means that the broker accepted the publish in a transaction that never committed.
	aborted bool
	// batch is set if the publish is part of a JetStream batch.
	batch *batchEntry
}

// connection is one connection through a proxy.
type connection struct {
	firstSeq  int
	exchanges []*Exchange
	// inBlock means that, by the answers so far, the connection is inside a transaction block.
	inBlock bool
}

// Name returns the exchange as reports and scenario files write it.
func (x *Exchange) Name() string { return fmt.Sprintf("%s %q #%d", x.Link, x.Label, x.N) }

// On reports whether the exchange is on a link from the role to the server.
func (x *Exchange) On(role faults.Role, server faults.Server) bool {
	return history.Joins(x.Link, role, server)
}

// ConnectedSeq returns the seq of the first event on the exchange's connection.
func (x *Exchange) ConnectedSeq() int { return x.conn.firstSeq }

// Committed reports whether a transaction was seen to commit with this exchange.
func (x *Exchange) Committed() bool {
	return x.Answer != nil && x.CommitsOrder || x.Succeeded() && x.Answer.Wire.Ended == history.EndedCommit
}

// IsPublish reports whether the exchange is a client's publish to the broker.
func (x *Exchange) IsPublish() bool {
	return x.Label.Verb() == label.Publish && x.Push == nil && x.Server() == faults.Broker
}

// Acknowledged reports whether the broker's answer to this very publish says that it is stored for good.
func (x *Exchange) Acknowledged() bool {
	return x.Succeeded() && !x.aborted && (x.batch == nil || x.batch.confirmation() == x.Answer)
}

// StoredAs returns the broker's own name for the published message, or "" if the broker gave none.
func (x *Exchange) StoredAs() string {
	if x.Answer == nil {
		return ""
	}
	return x.Answer.Wire.Stored
}

// HasOrder reports whether the message carries an event of the order.
func (x *Exchange) HasOrder(order string) bool {
	return order != "" && slices.ContainsFunc(x.Carries, func(c history.Carried) bool { return c.Order == order })
}

// HasEvent reports whether the message carries the event with this id.
func (x *Exchange) HasEvent(id string) bool {
	return id != "" && slices.ContainsFunc(x.Carries, func(c history.Carried) bool { return c.EventID == id })
}

// Orders returns the orders whose events the message carries, each once.
func (x *Exchange) Orders() (orders []string) {
	for _, c := range x.Carries {
		if c.Order != "" {
			orders = AppendNew(orders, c.Order)
		}
	}
	return orders
}
