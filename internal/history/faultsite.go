package history

import (
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// FaultSite is the part of an [Exchange] that matters only for choosing where a fault fires. It costs several more passes
// over the history, so it is set only in the exchanges of a [Traffic].
type FaultSite struct {
	// NInRole is the exchange's occurrence number among those of all replicas that have its label.
	NInRole int
	// Of is the access by which a point names the transaction of a commit or a rollback.
	Of faults.Access
	// These two numbers are like N and NInRole, among the transactions with that access.
	nOfAccess, nOfAccessInRole int
	// CommitsWork is true if the write-ahead log (WAL) shows that the exchange committed work, whatever the
	// exchange's label is.
	CommitsWork bool
	// WritesEffect is true if a handler of a target without a broker writes its effect with this exchange.
	// CommitsUnmarkedEffect is true if the exchange commits such an effect, and does not mark the event as handled.
	WritesEffect, CommitsUnmarkedEffect bool

	// The remaining fields are set only in [Traffic.Completed].

	// InTx is true if the connection has an open transaction after the exchange. InstanceInTx is true if any
	// Postgres connection of the instance has an open transaction.
	InTx, InstanceInTx bool
	// LastDoneIndex is the history index at which the last exchange with the same link, label and number finished.
	// Several exchanges can have the same number, because the number of an idle transaction is used again.
	LastDoneIndex int
}

// EndsTx reports whether the answer or the WAL shows that a transaction ended with the exchange.
func (x *Exchange) EndsTx() bool {
	return x.CommitsWork || x.Answer != nil && x.Answer.Wire.Ended != ""
}

// PublishesOrWritesEffect reports whether the exchange is a publish, or the write of an effect, which stands for it without a broker.
func (x *Exchange) PublishesOrWritesEffect() bool {
	return x.Kind == label.KindPublish || x.WritesEffect
}

// Series identifies all exchanges with one label between one role and one server, such as all commits of the
// relays. The replicas of a role share one sequence of occurrence numbers for these exchanges.
type Series struct {
	Role   faults.Role // as [Exchange.Process] returns it
	Server faults.Server
	Label  label.Label
}

// SeriesOf returns the series of the exchange that a point names.
func SeriesOf(p faults.Point) Series {
	return Series{faults.Role(p.Link.Role), p.Link.Server, label.Of(p.Label)}
}

// Series returns the series to which the exchange belongs.
func (x *Exchange) Series() Series { return Series{x.Process(), x.Link.Server, x.Label} }

// SeriesOfHop is like [Exchange.Series], but keeps a guest's exchanges apart from its host's. No point counts in that way.
func (x *Exchange) SeriesOfHop() Series { return Series{x.Program(), x.Link.Server, x.Label} }

// IsIdle reports whether the exchange found no data and changed no data, like a poll that returned no row.
func (x *Exchange) IsIdle() bool { return !x.CommitsWork && x.Label.IsIdle() }

// IsRepeatedIdle reports whether the exchange is idle and is not the first with its label. Besides a [Poll], that may
// be an empty fetch from the broker.
func (x *Exchange) IsRepeatedIdle() bool { return x.IsIdle() && x.N > 1 }

// IsWork reports whether the exchange is neither idle nor part of the setup of a connection.
func (x *Exchange) IsWork() bool { return !x.IsIdle() && !x.Label.IsConnectionSetup() }

// MayChangeServerState reports whether the exchange may change the state of Postgres or the broker. WAL data that
// Postgres streams to a client changes nothing in Postgres.
func (x *Exchange) MayChangeServerState() bool { return x.IsWork() && x.Kind != label.KindXLogData }

// HasVisibleEffect reports whether the exchange changes something that other clients can see.
func (x *Exchange) HasVisibleEffect() bool {
	if x.Server() == faults.Broker {
		return x.IsWork() && x.Push == nil
	}
	// A one-way message to Postgres advances the position of a replication slot.
	return x.IsWork() && (x.Writes() || x.EndsTx() || x.OneWay != nil)
}

// IsUndoneByDisconnect reports whether the exchange leaves no trace in Postgres once the connection ends. The
// result is true for a statement in an open transaction, a change of a session setting, and a read of the system
// catalog. It is false for a function call or a command on a replication slot, because their effects may survive a
// rollback.
func (x *Exchange) IsUndoneByDisconnect() bool {
	if x.Link.Server != faults.Postgres || x.EndsTx() || x.Label.MayOutliveRollback() {
		return false
	}
	return x.TakesNoLock() || x.InTx && x.Label.StaysInTransaction()
}

// TakesNoLock reports whether an exchange with Postgres touches none of the target's tables.
func (x *Exchange) TakesNoLock() bool {
	return x.Label.TouchesNoTable() || !x.Writes() && x.Label.ReadsCatalog()
}

// DatabaseRequest returns the kind of an answered request to the database.
func (x *Exchange) DatabaseRequest() databases.Request {
	switch {
	case x.Label.WithoutIdle() == label.Connect:
		return databases.Login
	case x.Kind == label.KindCommit:
		return databases.Commit
	case x.Answer != nil && x.Answer.Wire.Locks:
		return databases.LockingRead
	case x.Writes():
		return databases.Write
	}
	return databases.OtherRequest
}

// CanBeHeld reports whether a hold can delay the exchange. A hold needs a request whose label is known.
func (x *Exchange) CanBeHeld() bool { return x.Push == nil && !x.LabelDependsOnReply }

// Moments lists the moments (before, unanswered, after) that the exchange has, in chronological order.
func (x *Exchange) Moments() (moments []faults.Moment) {
	if !x.LabelDependsOnReply {
		moments = append(moments, faults.Before)
	}
	if x.IsTwoWay() {
		moments = append(moments, faults.Unanswered)
	}
	return append(moments, faults.After)
}

// ProcessedMoment returns the moment at which the server has processed the message, but the client does not know
// that yet. All kills between this moment and the instance's next request leave the same state.
func (x *Exchange) ProcessedMoment() faults.Moment {
	if x.IsTwoWay() {
		return faults.Unanswered
	}
	return faults.After
}

// Point returns the point for one moment of the exchange. If anyReplica is true, the point matches the first
// replica of the role that makes the exchange.
func (x *Exchange) Point(m faults.Moment, anyReplica bool) *faults.Point {
	p := x.pointByLabel(m, anyReplica)
	if x.Of.IsZero() {
		return p
	}
	if p.Of, p.N = x.Of, x.nOfAccess; anyReplica {
		p.N = x.nOfAccessInRole
	}
	return p
}

func (x *Exchange) pointByLabel(m faults.Moment, anyReplica bool) *faults.Point {
	link, n := x.Link, x.N
	if anyReplica {
		link.Index, n = faults.Any, x.NInRole
	}
	return &faults.Point{Link: link, Label: string(x.Label), N: n, Moment: m}
}

// HoldUntil returns a fault that delays a request until the trial has reached the point in the argument until. The
// planner and the shrinker force all races with such faults.
func HoldUntil(request, until *faults.Point) faults.Fault {
	return faults.Fault{At: request, Do: faults.Hold, Until: until}
}
