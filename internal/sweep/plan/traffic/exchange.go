package traffic

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Shape says which messages an exchange consists of. The shape decides which moments the exchange has.
type Shape uint8

// These are the possible shapes of an exchange.
const (
	TwoWay Shape = iota // a request and its reply
	OneWay              // a client's message that gets no reply
	Push                // a message that the server sends without a request
)

// Exchange is one exchange of a history. Its link, label and number identify the same exchange in another trial.
type Exchange struct {
	Link  faults.Link
	Label label.Label
	// Occurrence is the exchange's occurrence number among the exchanges with this label on the link. OccurrenceInRole is its
	// occurrence number among those of all replicas of the role.
	Occurrence, OccurrenceInRole int
	Shape                        Shape
	Conn                         int

	// These three fields are indexes into the history. They say when the proxy received the message, when it
	// forwarded the message, and when it forwarded the reply. ReceivedIndex and SentIndex differ only if the
	// message was held. For a one-way message or a push, SentIndex and DoneIndex are equal. DoneIndex is -1 if no
	// reply came.
	ReceivedIndex, SentIndex, DoneIndex int
	// LastDoneIndex is the history index at which the last exchange with the same link, label and number finished.
	// Several exchanges can have the same number, because the number of an idle transaction is used again.
	LastDoneIndex int
	// LastMomentReached is the last moment that the exchange reached: After if it completed, Unanswered if
	// the proxy withheld the reply, and empty if the server did not reply.
	LastMomentReached faults.Moment

	// LabelDependsOnReply is true if the label is known only after the reply. Such an exchange has no moment Before.
	LabelDependsOnReply bool
	// InTx is true if the connection has an open transaction after the exchange. InstanceInTx is true if any
	// Postgres connection of the instance has an open transaction.
	InTx, InstanceInTx bool
	Writes, EndsTx     bool
	// Committed is true if the write-ahead log (WAL) shows that the exchange committed work, whatever the
	// exchange's label is.
	Committed bool
	// WritesEffect is true if a handler of a target without a broker writes its effect with this exchange.
	// CommitsUnmarkedEffect is true if the exchange commits such an effect, and does not mark the event as handled.
	WritesEffect, CommitsUnmarkedEffect bool
}

// Publishes reports whether the exchange is a publish, or the write of an effect, which stands for it without a broker.
func (e Exchange) Publishes() bool { return e.Label == label.Publish || e.WritesEffect }

// List is a list of exchanges.
type List []Exchange

// First returns the first exchange that matches, or nil.
func (l List) First(match func(Exchange) bool) *Exchange {
	if i := slices.IndexFunc(l, match); i >= 0 {
		return &l[i]
	}
	return nil
}

// Last returns the last exchange that matches, or nil.
func (l List) Last(match func(Exchange) bool) *Exchange {
	for i, e := range slices.Backward(l) {
		if match(e) {
			return &l[i]
		}
	}
	return nil
}

// CompareBySendTime compares two exchanges for a sort in the order in which they were sent.
func CompareBySendTime(a, b Exchange) int { return a.SentIndex - b.SentIndex }

// Series identifies all exchanges with one label between one role and one server, such as all commits of the
// relays. The replicas of a role share one sequence of occurrence numbers for these exchanges.
type Series struct {
	Role   faults.Role
	Server faults.Server
	Label  label.Label
}

// SeriesOf returns the series of the exchange that a point names.
func SeriesOf(p faults.Point) Series {
	return Series{faults.Role(p.Link.Role), p.Link.Server, label.Of(p.Label)}
}

// Series returns the series to which the exchange belongs.
func (e Exchange) Series() Series { return Series{e.Role(), e.Link.Server, e.Label} }

// Role returns the role of the client.
func (e Exchange) Role() faults.Role { return faults.Role(e.Link.Role) }

// IsPostgresExchangeOf reports whether the exchange is between an instance of the role and Postgres.
func (e Exchange) IsPostgresExchangeOf(role faults.Role) bool {
	return e.Link.Is(role) && e.Link.Server == faults.Postgres
}

// Idle reports whether the exchange found no data and changed no data, like a poll that returned no row.
func (e Exchange) Idle() bool { return !e.Committed && e.Label.IsIdle() }

// IsRepeatedPoll reports whether the exchange is idle and is not the first with its label.
func (e Exchange) IsRepeatedPoll() bool { return e.Idle() && e.Occurrence > 1 }

// IsWork reports whether the exchange is neither idle nor part of the setup of a connection.
func (e Exchange) IsWork() bool { return !e.Idle() && !e.Label.IsConnectionSetup() }

// MayChangeServerState reports whether the exchange may change the state of Postgres or the broker. WAL data that
// Postgres streams to a client changes nothing in Postgres.
func (e Exchange) MayChangeServerState() bool { return e.IsWork() && e.Label != label.XLogData }

// HasVisibleEffect reports whether the exchange changes something that other clients can see.
func (e Exchange) HasVisibleEffect() bool {
	if e.Link.Server == faults.Broker {
		return e.IsWork() && e.Shape != Push
	}
	// A one-way message to Postgres advances the position of a replication slot.
	return e.IsWork() && (e.Writes || e.EndsTx || e.Shape == OneWay)
}

// IsUndoneByDisconnect reports whether the exchange leaves no trace in Postgres once the connection ends. The
// result is true for a statement in an open transaction, a change of a session setting, and a read of the system
// catalog. It is false for a function call or a command on a replication slot, because their effects may survive a
// rollback.
func (e Exchange) IsUndoneByDisconnect() bool {
	if e.Link.Server != faults.Postgres || e.EndsTx || strings.ContainsAny(string(e.Label), ";(") || strings.Contains(string(e.Label), "slot") {
		return false
	}
	undone := []label.Label{label.Select, label.Insert, label.Update, label.Delete, "savepoint", "release"}
	return e.TakesNoLock() || e.InTx && slices.Contains(undone, e.Label.Verb())
}

// TakesNoLock reports whether an exchange with Postgres touches none of the target's tables.
func (e Exchange) TakesNoLock() bool {
	return slices.Contains([]label.Label{label.Begin, "set", "show", "empty"}, e.Label) || !e.Writes && strings.HasPrefix(string(e.Label), "select pg_")
}

// CanBeHeld reports whether a hold can delay the exchange. A hold needs a request whose label is known.
func (e Exchange) CanBeHeld() bool { return e.Shape != Push && !e.LabelDependsOnReply }

// Moments lists the moments (before, unanswered, after) that the exchange has, in chronological order.
func (e Exchange) Moments() (moments []faults.Moment) {
	if !e.LabelDependsOnReply {
		moments = append(moments, faults.Before)
	}
	if e.Shape == TwoWay {
		moments = append(moments, faults.Unanswered)
	}
	return append(moments, faults.After)
}

// ProcessedMoment returns the moment at which the server has processed the message, but the client does not know
// that yet. All kills between this moment and the instance's next request leave the same state.
func (e Exchange) ProcessedMoment() faults.Moment {
	if e.Shape == TwoWay {
		return faults.Unanswered
	}
	return faults.After
}

// Point returns the point for one moment of the exchange. If anyReplica is true, the point matches the first
// replica of the role that makes the exchange.
func (e Exchange) Point(m faults.Moment, anyReplica bool) *faults.Point {
	link, n := e.Link, e.Occurrence
	if anyReplica {
		link.Index, n = faults.Any, e.OccurrenceInRole
	}
	return &faults.Point{Link: link, Label: string(e.Label), N: n, Moment: m}
}

// Hold returns a fault that delays a request until the trial has reached the point in the argument until. The
// planner and the shrinker force all races with such faults.
func Hold(request, until *faults.Point) faults.Fault {
	return faults.Fault{At: request, Do: faults.Hold, Until: until}
}
