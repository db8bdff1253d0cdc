package facts

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Exchange is a [history.Exchange] plus the facts that are derived from the rest of the history.
type Exchange struct {
	history.Exchange
	// Label is the typed form of [history.Exchange.Label].
	Label label.Label
	// CarriedEvents lists the events in the message. Each event names its order by the order's token, such as o1.
	CarriedEvents []history.Carried
	// Position is the message's position as the server reports it, and Tag is its delivery tag. Both are copied
	// from the wire events of the exchange.
	Position, Tag uint64
	// CommitsOrder means that the Postgres WAL shows a commit of an order's rows during this exchange.
	CommitsOrder bool

	conn *connection
	// indexInConn is the exchange's place among the exchanges of its connection.
	indexInConn int
	// isInTransaction means that the connection had an open transaction when the request arrived.
	isInTransaction bool
	// brokerTransactionID is the client's name for its transaction at the broker.
	brokerTransactionID string
	// isAborted means that the broker accepted the publish in a transaction that never committed.
	isAborted bool
	// batch is set if the publish is part of a JetStream batch.
	batch *batchEntry
}

// connection is one connection through a proxy.
type connection struct {
	firstSeq  int
	exchanges []*Exchange
	// isInTransaction means that the connection has an open transaction, according to the replies so far.
	isInTransaction bool
}

// Name returns the name of the exchange in reports and scenario files, such as relay.0/postgres "commit" #1.
func (x *Exchange) Name() string { return fmt.Sprintf("%s %q #%d", x.Link, x.Label, x.N) }

// IsBetween reports whether the exchange is on a link from the role to the server.
func (x *Exchange) IsBetween(role faults.Role, server faults.Server) bool {
	return history.IsLinkBetween(x.Link, role, server)
}

// ConnectedSeq returns the sequence number of the first event on the exchange's connection.
func (x *Exchange) ConnectedSeq() int { return x.conn.firstSeq }

// Committed reports whether a transaction was seen to commit with this exchange.
func (x *Exchange) Committed() bool {
	return x.Answer != nil && x.CommitsOrder || x.Succeeded() && x.Answer.Wire.Ended == history.EndedCommit
}

// IsPublish reports whether the exchange is a client's publish to the broker.
func (x *Exchange) IsPublish() bool {
	return x.Label.Verb() == label.Publish && x.Push == nil && x.Server() == faults.Broker
}

// Acknowledged reports whether the broker's reply to this publish confirms that the message is stored permanently.
func (x *Exchange) Acknowledged() bool {
	return x.Succeeded() && !x.isAborted && (x.batch == nil || x.batch.confirmation() == x.Answer)
}

// BrokerMessageID returns the broker's own name for the published message, or "" if the broker gave none.
func (x *Exchange) BrokerMessageID() string {
	if x.Answer == nil {
		return ""
	}
	return x.Answer.Wire.Stored
}

// HasOrder reports whether the message carries an event of the order.
func (x *Exchange) HasOrder(order string) bool {
	return order != "" && slices.ContainsFunc(x.CarriedEvents, func(c history.Carried) bool { return c.Order == order })
}

// HasEvent reports whether the message carries the event with this id.
func (x *Exchange) HasEvent(id string) bool {
	return id != "" && slices.ContainsFunc(x.CarriedEvents, func(c history.Carried) bool { return c.EventID == id })
}

// Orders returns the orders whose events the message carries, each once.
func (x *Exchange) Orders() (orders []string) {
	for _, c := range x.CarriedEvents {
		if c.Order != "" {
			orders = append(orders, c.Order)
		}
	}
	return Unique(orders)
}
