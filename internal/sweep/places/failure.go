package places

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// failure relates a trial with faults to the steps of a fault-free one.
type failure struct {
	Bug
	view *history.View
	// fault is the first fault near the order that does damage, and fired is its event. Both fired and hit may be nil.
	fault faults.Fault
	fired *history.Event
	hit   *history.Exchange
}

func newFailure(b Bug, v *history.View) failure {
	for _, e := range v.FiredFaults {
		for _, fault := range b.Scenario.Near(b.Order) {
			if fault.String() == e.Fault.Text && !fault.Do.Traits().OnlyReorders {
				return failure{b, v, fault, e, v.ExchangeHitBy(e.Fault.Index)}
			}
		}
	}
	return failure{Bug: b, view: v}
}

// completes reports whether an exchange of another trial does what the step does.
func completes(x *history.Exchange, s eventpath.Step) bool {
	last := s.Last()
	if x.Program() != last.Program() || x.Link.Server != last.Link.Server {
		return false
	}
	if s.Kind == eventpath.Acknowledgement {
		return x.Kind.SettlesDelivery()
	}
	return x.SentLabel() == last.SentLabel() && !slices.ContainsFunc(s.Exchanges[:len(s.Exchanges)-1], func(statement *history.Exchange) bool {
		return !transactionOf(x).Any(func(y *history.Exchange) bool { return y.Label == statement.Label && !y.Refused() })
	})
}

// transactionOf also knows the transaction of a request that never reached the database.
func transactionOf(x *history.Exchange) history.Exchanges {
	if soFar := x.SoFarOnConn(); x.Request == nil && len(soFar) > 1 {
		return soFar[len(soFar)-2].TransactionSoFar()
	}
	return x.TransactionSoFar()
}

// firedBeforePublish reports whether the fault kept the order's publisher from getting as far as a publish. The time has to
// tell a claim from a mark, because both are often an update of the same table.
func (f failure) firedBeforePublish() bool {
	publish := f.view.Exchanges().First(func(x *history.Exchange) bool { return x.IsPublish() && len(x.CarriedEvents) > 0 && f.mayServeOrder(x) })
	if f.fired == nil || publish == nil {
		return f.fired != nil
	}
	return publish.First.Seq > f.fired.Seq || publish.Arrival() == nil && f.fault.Do == faults.Kill
}

// hasSeveralEventIDs reports whether a second effect may be the publisher's doing.
func (f failure) hasSeveralEventIDs() bool {
	ids := map[string]bool{}
	for _, x := range f.view.Exchanges() {
		for _, event := range x.CarriedEvents {
			if event.Order == f.Order {
				ids[event.EventID] = true
			}
		}
	}
	return len(ids) > 1
}

func (f failure) mayServeOrder(x *history.Exchange) bool {
	_, order := manifest.SplitToken(f.Order)
	orders, call := f.view.OrdersOf(x), f.view.Call(f.Order)
	if call == nil || x.First.Seq < call.Seq {
		return false
	}
	if len(orders) > 0 {
		return slices.Contains(orders, order)
	}
	// An exchange that names no order belongs to the event that its process has got or sent last.
	carrier := f.view.Exchanges().Last(func(y *history.Exchange) bool {
		isEarlier := y.Instance() == x.Instance() && call.Seq < y.First.Seq && y.First.Seq < x.First.Seq
		hasSameTag := x.Tag == 0 || x.Tag == y.Tag
		return isEarlier && hasSameTag && len(y.CarriedEvents) > 0
	})
	return carrier == nil || slices.Contains(f.view.OrdersOf(carrier), order)
}

// isForLaterCall reports whether a commit belongs to an order that was placed after the fault, such as a probe's. A commit
// that names no order goes with the last one that does.
func (f failure) isForLaterCall(x *history.Exchange) bool {
	_, order := manifest.SplitToken(f.Order)
	for _, tx := range slices.Backward(f.view.Commits()) {
		by := tx.CommittedBy
		if by.Request == nil || by.First.Seq > x.First.Seq {
			continue
		}
		if orders := f.view.OrdersOf(by); len(orders) > 0 {
			return !slices.Contains(orders, order) && slices.ContainsFunc(orders, f.isCalledAfterFault)
		}
	}
	return false
}

func (f failure) isCalledAfterFault(order string) bool {
	call := f.view.Call(order)
	return call != nil && f.fired != nil && call.Seq > f.fired.Seq
}

// hits reports whether the fault fired at one of the step's exchanges.
func (f failure) hits(s eventpath.Step) bool {
	if f.hit == nil || f.hit.Program() != s.Last().Program() {
		return false
	}
	return completes(f.hit, s) || s.Exchanges[:len(s.Exchanges)-1].Any(func(x *history.Exchange) bool { return x.SentLabel() == f.hit.SentLabel() })
}

// isAfterHit reports whether the step that the fault has hit reached its server all the same.
func (f failure) isAfterHit(s eventpath.Step) bool {
	return f.fault.At != nil && f.fault.At.Moment != faults.Before && completes(f.hit, s)
}

// countAttempts returns how often the step was taken for any order, from the fault up to the given exchange.
func (f failure) countAttempts(s eventpath.Step, last *history.Exchange) (count int) {
	for _, x := range f.view.Exchanges() {
		if f.fired.Seq < x.First.Seq && x.First.Seq <= last.First.Seq && completes(x, s) {
			count++
		}
	}
	return count
}

// reaction returns the exchange with which a process that has survived the fault took the step, or nil.
func (f failure) reaction(s eventpath.Step) *history.Exchange {
	if f.fired == nil || f.fault.Do == faults.Kill || f.hits(s) {
		return nil
	}
	if f.hit != nil && f.hit.Program() != s.Last().Program() && !f.fault.Do.Traits().InterruptsServer {
		return nil
	}
	taken := slices.DeleteFunc(slices.Clone(f.view.Exchanges()), func(x *history.Exchange) bool { return !completes(x, s) || !f.mayServeOrder(x) })
	if len(taken) == 0 || taken[len(taken)-1].First.Seq < f.fired.Seq {
		return nil
	}
	return taken[len(taken)-1] // earlier ones may have asked for another attempt
}

// hasTakenBeforeFault is false for a call in the middle of a transaction whose first statement the fault has hit.
func (f failure) hasTakenBeforeFault(s eventpath.Step) bool {
	return s.Last().Server() == faults.Postgres || f.view.Exchanges().Any(func(x *history.Exchange) bool {
		return x.First.Seq < f.fired.Seq && completes(x, s) && f.mayServeOrder(x)
	})
}

// addFault says where the fault fired, if that was at one of the steps.
func (f failure) addFault(steps []eventpath.Step, places []report.Place) {
	i := slices.IndexFunc(steps, f.hits)
	if i < 0 || f.fault.On.Role != "" {
		return
	}
	what := map[faults.Kind]string{
		faults.Kill: "was killed", faults.Cut: "lost its connection", faults.Stop: "was told to stop",
		faults.KillChild: "lost its child process", faults.HangUp: "saw its client hang up",
	}[f.fault.Do]
	switch role := f.hit.Process().Base(); {
	case f.fault.Do == faults.Refuse:
		places[i].Then = fmt.Sprintf("%q got the error %s", f.hit.SentLabel(), f.fault.With)
	case what == "":
	case f.isAfterHit(steps[i]):
		places[i].Then = fmt.Sprintf("the %s %s here", role, what)
	case i > 0 && f.hasTakenBeforeFault(steps[i-1]):
		places[i-1].Then = fmt.Sprintf("the %s %s here", role, what)
	default:
		places[max(0, i-1)].Then = fmt.Sprintf("the %s %s before this arrived", role, what)
	}
}
