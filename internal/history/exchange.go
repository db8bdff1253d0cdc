package history

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// ExchangeKey identifies an exchange within its history.
type ExchangeKey struct {
	conn           int
	exchangeNumber uint64
}

// ExchangeKeyOf returns the key of the exchange that a wire event belongs to.
func ExchangeKeyOf(w *Wire) ExchangeKey { return ExchangeKey{w.Conn, w.Exchange} }

// Exchange is a message and the server's answer to it, as far as the proxy saw them. Its link, label and number identify
// the same exchange in another trial. Exchanges are large, and are passed as pointers into their [View].
type Exchange struct {
	// LinkName is the link as the history spells it, such as relay.0/postgres.
	LinkName string
	Link     faults.Link
	Conn     int
	// Label and N are the final label and number of the exchange. The final label may end in " idle", although the
	// label of the request did not. Kind is the kind of that label.
	Label label.Label
	N     int
	Kind  label.Kind

	// Events are all wire events of the exchange, in order. First is the first of them.
	Events []*Event
	First  *Event
	// Request, OneWay and Push are the three ways in which the message can arrive, so at most one of them is set.
	// All three are nil if the message never arrived.
	Request, OneWay, Push *Event
	// Answer is the server's answer, whether it was delivered or withheld. Reply is the delivery of that answer to
	// the client. Each is nil if it did not happen.
	Answer, Reply *Event
	// These three fields are indexes into the history. They say when the proxy received the message, when it
	// forwarded the message, and when it forwarded the reply. ReceivedIndex and SentIndex differ only if the
	// message was held. For a one-way message or a push, SentIndex and DoneIndex are equal. DoneIndex is -1 if no
	// reply came.
	ReceivedIndex, SentIndex, DoneIndex int
	// LastMomentReached is After if the exchange completed, Unanswered if the proxy withheld the reply, and empty if
	// the server did not reply.
	LastMomentReached faults.Moment

	// CarriedEvents lists the events in the message or in its reply. The checker replaces the name of each event's
	// order by the order's token, in a View of its own.
	CarriedEvents []Carried
	// Position is the message's position as the server reports it, and Tag is its delivery tag.
	Position, Tag uint64
	// BrokerTransaction is the client's name for its transaction at the broker. IsAborted means that the broker accepted
	// the publish in a transaction that never committed.
	BrokerTransaction string
	IsAborted         bool
	// Batch is set if the publish is part of a JetStream batch.
	Batch *BatchEntry

	// CommitsOrder means that the Postgres WAL shows a commit of an order's rows by the app during this exchange.
	CommitsOrder bool
	// ArrivedInTx means that the connection had an open transaction when the request arrived.
	ArrivedInTx bool
	// FollowsWorkToUndo means that the connection's open transaction had written or failed. Some relays end every poll
	// with a rollback. FollowsPublishOrAck means that the connection had published or acknowledged a message.
	FollowsWorkToUndo, FollowsPublishOrAck bool
	// LabelDependsOnReply is true if the label is known only after the reply. Such an exchange has no moment Before.
	LabelDependsOnReply bool

	FaultSite

	conn        *connection
	indexInConn int
	guest       faults.Role
}

// Name returns the name of the exchange in reports and scenario files, such as relay.0/postgres "commit" #1.
func (x *Exchange) Name() string { return fmt.Sprintf("%s %q #%d", x.LinkName, x.Label, x.N) }

// Role returns whose work the exchange is. That is the role in the name of its link, unless it belongs to a [Guest].
func (x *Exchange) Role() faults.Role { return x.Program().Base() }

// Program is like [Exchange.Role], but tells several consumers apart.
func (x *Exchange) Program() faults.Role { return cmp.Or(x.guest, x.Process()) }

// Process returns the role in the name of the exchange's link.
func (x *Exchange) Process() faults.Role { return faults.Role(x.Link.Role) }

// IsOf reports whether the exchange is the work of a role, or of one consumer program.
func (x *Exchange) IsOf(role faults.Role) bool { return isOfRole(x.Program(), role) }

// Instance returns the client's instance, such as relay.0 for an exchange on relay.0/postgres.
func (x *Exchange) Instance() string { return InstanceOf(x.LinkName) }

// Server returns the link's server, such as postgres for an exchange on relay.0/postgres. Every destination gives broker.
func (x *Exchange) Server() faults.Server { return x.Link.Server.Base() }

// IsBetween reports whether the exchange is on a link from the role to the server.
func (x *Exchange) IsBetween(role faults.Role, server faults.Server) bool {
	return x.Role() == role && x.Server() == server
}

// IsTwoWay reports whether the message is a request, which expects a reply.
func (x *Exchange) IsTwoWay() bool { return x.OneWay == nil && x.Push == nil }

// Arrival returns the event in which the message reached its receiver, or nil if the message never arrived.
func (x *Exchange) Arrival() *Event { return cmp.Or(x.Request, x.OneWay, x.Push) }

// Sent returns the event in which the message reached its receiver. For a message that never arrived, it returns
// the first event at the proxy.
func (x *Exchange) Sent() *Event { return cmp.Or(x.Arrival(), x.First) }

// ReplyDelivered reports whether an answer reached the client.
func (x *Exchange) ReplyDelivered() bool { return x.Reply != nil }

// Succeeded reports whether the server answered without an error, even if the client never got the answer.
func (x *Exchange) Succeeded() bool { return x.Answer != nil && x.Answer.Wire.Error == "" }

// Refused reports whether the server answered with an error, even if the client never got the answer.
func (x *Exchange) Refused() bool { return x.Answer != nil && x.Answer.Wire.Error != "" }

// ArrivedFrom reports whether the message arrived on a link of the role. It is false for a zero Exchange.
func (x *Exchange) ArrivedFrom(role faults.Role) bool {
	return x.Arrival() != nil && x.Role() == role
}

// SentAt returns the time of [Exchange.Sent].
func (x *Exchange) SentAt() time.Duration { return x.Sent().At }

// isAnsweredGet reports whether a consumer has fetched an event with a get. The reply is then a delivery.
func (x *Exchange) isAnsweredGet() bool {
	return x.Reply != nil && label.KindOf(x.Sent().Wire.Label) == label.KindGet && len(x.Reply.Wire.Carried()) > 0
}

// Message returns what the sender sent. For a get that has fetched an event, that is the reply.
func (x *Exchange) Message() *Wire {
	if x.isAnsweredGet() {
		return x.Reply.Wire
	}
	return x.Sent().Wire
}

// SentLabel returns the label of [Exchange.Message], which does not depend on what a statement found.
func (x *Exchange) SentLabel() label.Label {
	if x.isAnsweredGet() {
		return label.Deliver
	}
	return label.Of(x.Sent().Wire.Label)
}

// SentKind returns the kind of [Exchange.SentLabel].
func (x *Exchange) SentKind() label.Kind { return x.SentLabel().Kind() }

// IsStatement reports whether the request is an SQL statement of this kind that names a table or a function.
func (x *Exchange) IsStatement(kind label.Kind) bool {
	return x.SentKind() == kind && x.SentLabel().HasObject()
}

// InsertsNothing reports whether the request is an insert that added no row.
func (x *Exchange) InsertsNothing() bool { return x.Kind == label.KindInsert && x.Label.IsIdle() }

// Writes reports whether the answer says that the request wrote data.
func (x *Exchange) Writes() bool { return x.Answer != nil && x.Answer.Wire.Write }

// WasSeenToCommit reports whether the answer or the WAL shows that a transaction committed with this exchange.
func (x *Exchange) WasSeenToCommit() bool {
	return x.Answer != nil && x.CommitsOrder || x.Succeeded() && x.Answer.Wire.Ended == EndedCommit
}

// ErrorCode returns the start of the server's error, such as 40P01 or nack. It returns "" if there is no error.
func (x *Exchange) ErrorCode() string {
	if x.Answer == nil {
		return ""
	}
	code, _, _ := strings.Cut(x.Answer.Wire.Error, ":")
	return code
}

// ErrorMeans reports whether the database answered with an error of this meaning.
func (x *Exchange) ErrorMeans(m databases.Meaning) bool {
	return x.Server() == faults.Postgres && databases.MeaningOf(x.ErrorCode()) == m
}
