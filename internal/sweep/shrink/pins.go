package shrink

import (
	"cmp"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// maxHoldsPerPin is the maximum number of hold faults in one [pin].
const maxHoldsPerPin = 6

// pin is a set of holds and dropped messages that makes one fault repeatable. The pin reproduces the state that
// the other connections had when the fault fired. A fault controls the timing of only one connection, so the state
// of the other connections varies between trials. The state varies even between two connections from one process
// to one server.
type pin struct {
	faultIndex int // the index into the scenario's faults
	// holds are the faults that force the exchanges into the same order as in the failing trial. The pinned fault
	// waits for the exchanges that came before it, and the later exchanges wait for the pinned fault.
	holds []faults.Fault
	// droppedRequests lists the requests of the faulted instance that were unfinished or not yet sent. The fault
	// drops these requests.
	droppedRequests []faults.Point
}

// pinScope says which connections a [pin] controls.
type pinScope uint8

const (
	scopeSameServer   pinScope = iota // the instance's other connections to the same server
	scopeSameInstance                 // all other connections of the instance
	scopeAllInstances                 // the connections of the other instances too
)

// pinnedScenarios proposes scenarios that add a [pin] to the faults, to repeat the timing of a failing trial. The
// pins that control the fewest connections come first. For each [pinScope], the first proposal adds a pin to every
// fault, and each later proposal adds a pin to one fault.
func pinnedScenarios(t *history.Traffic, s scenario.Scenario) (list []scenario.Scenario) {
	for _, base := range withoutFixedTimeFaults(t, s) {
		for _, within := range []pinScope{scopeSameServer, scopeSameInstance, scopeAllInstances} {
			for _, inFlightArrived := range []bool{false, true} {
				var pins []pin
				for i, f := range base.Faults {
					own, index := exchangeWhereFaultFired(t, s, f)
					if own == nil {
						continue
					}
					if p := (firedFault{t.All, f, own, index}).buildTimingPin(within, inFlightArrived); len(p.holds)+len(p.droppedRequests) > 0 {
						p.faultIndex = i
						pins = append(pins, p)
					}
				}
				list = append(list, withTimingPins(base, pins))
				for i := len(pins) - 1; i >= 0 && len(pins) > 1; i-- {
					list = append(list, withTimingPins(base, pins[i:i+1]))
				}
			}
		}
	}
	return list
}

// withoutFixedTimeFaults gets rid of the faults that fire at a fixed time, because they hit a different exchange in
// each trial. It returns one scenario without those faults, and one scenario with each such fault moved to its
// nearest point.
func withoutFixedTimeFaults(t *history.Traffic, s scenario.Scenario) []scenario.Scenario {
	if !slices.ContainsFunc(s.Faults, FiresAtFixedTime) {
		return []scenario.Scenario{s}
	}
	removed, moved := s, s
	removed.Faults = slices.DeleteFunc(slices.Clone(s.Faults), FiresAtFixedTime)
	for i, f := range s.Faults {
		if near := faultCopiesAtNearestPoints(t.View, f); len(near) > 0 {
			moved = replaceFault(moved, i, near[0])
		}
	}
	return []scenario.Scenario{removed, moved}
}

// withTimingPins returns a copy of the scenario with the holds and the dropped messages of each [pin] added.
func withTimingPins(s scenario.Scenario, pins []pin) scenario.Scenario {
	s.Faults = slices.Clone(s.Faults)
	for _, p := range pins {
		f := &s.Faults[p.faultIndex]
		f.Drop = appendUnique(slices.Clone(f.Drop), p.droppedRequests...)
		s.Faults = append(s.Faults, p.holds...)
	}
	return s
}

// exchangeWhereFaultFired returns the exchange at which a fault fired, and the index of that moment in the history. The
// exchange is nil if the fault did not fire. A fault that is not in the trial's scenario is the replacement for a
// fixed-time fault. For such a fault, the result is the moment when the trial reached the fault's point.
func exchangeWhereFaultFired(t *history.Traffic, ofTrial scenario.Scenario, f faults.Fault) (own *history.Exchange, index int) {
	if FiresAtFixedTime(f) || f.Do.Traits().OnlyReorders {
		return nil, 0
	}
	own = t.All.First(func(e *history.Exchange) bool {
		p := e.Point(f.At.Moment, f.At.Link.Index == faults.Any)
		return f.At.Link.Matches(e.Link) && p.Label == f.At.Label && p.N == max(1, f.At.N)
	})
	switch index = indexWhereFired(t.View, f); {
	case own == nil || index >= 0:
		return own, index
	case slices.ContainsFunc(ofTrial.Faults, func(g faults.Fault) bool { return g.String() == f.String() }):
		return nil, 0
	case f.At.Moment == faults.Before || own.DoneIndex < 0:
		return own, own.ReceivedIndex
	}
	return own, own.DoneIndex
}

// firedFault is a fault at the moment when it fired, together with all exchanges of its trial.
type firedFault struct {
	allExchanges    history.Exchanges
	fault           faults.Fault
	faultedExchange *history.Exchange // the exchange at which the fault fired
	historyIndex    int               // the index of the history event at which the fault fired
}

// buildTimingPin returns the [pin] for the fault. If inFlightArrived is true, it assumes that the server received the
// requests that were in flight on the instance's other connections.
func (f firedFault) buildTimingPin(within pinScope, inFlightArrived bool) (p pin) {
	// To delay the fault, hold the request at which the fault fires, or the previous request on the same
	// connection.
	delayed := f.allExchanges.Last(func(e *history.Exchange) bool {
		return e.Conn == f.faultedExchange.Conn && e.CanBeHeld() && (e.ReceivedIndex < f.faultedExchange.ReceivedIndex || e.ReceivedIndex == f.faultedExchange.ReceivedIndex && f.fault.At.Moment != faults.Before)
	})
	anyReplica := f.fault.At.Link.Index == faults.Any
	for _, last := range f.lastExchangesOnOtherConns(within) {
		ownInstance := last.Link.Instance == f.faultedExchange.Link.Instance
		shared := anyReplica && last.Process() == f.faultedExchange.Process()
		passed, next := last.DoneIndex < f.historyIndex, f.nextRequestAfter(last)
		if ownInstance && next != nil && inFlightArrived && next.ReceivedIndex < f.historyIndex {
			arrived := *next
			arrived.LastMomentReached = faults.Unanswered
			last, passed, next = &arrived, true, f.predictNextRequest(next)
		}
		if passed && delayed != nil && !last.Label.IsConnectionSetup() && len(p.holds) < maxHoldsPerPin {
			p.holds = append(p.holds, history.HoldUntil(delayed.Point(faults.Before, anyReplica), last.Point(last.LastMomentReached, shared)))
		}
		switch {
		case next == nil || !next.CanBeHeld():
		case ownInstance && f.fault.Do.Traits().BreaksConnections:
			p.droppedRequests = append(p.droppedRequests, *next.Point(faults.Before, shared))
		case !ownInstance && len(p.holds) < maxHoldsPerPin:
			p.holds = append(p.holds, history.HoldUntil(next.Point(faults.Before, shared), f.fault.At))
		}
	}
	return p
}

// lastExchangesOnOtherConns returns the last finished exchange of each other connection in the scope, ignoring idle polls.
// For an instance that the fault did not hit, it returns one exchange in total, and not one per connection. The
// exchanges of the faulted instance come first, and newer exchanges come before older ones.
func (f firedFault) lastExchangesOnOtherConns(within pinScope) history.Exchanges {
	type party struct {
		instance faults.Instance
		conn     int
	}
	isOwn := func(e *history.Exchange) bool { return e.Link.Instance == f.faultedExchange.Link.Instance }
	last := map[party]*history.Exchange{}
	for _, e := range f.allExchanges {
		inScope := within == scopeAllInstances || isOwn(e) && (within == scopeSameInstance || e.Link.Server == f.faultedExchange.Link.Server)
		finished := e.ReceivedIndex < f.historyIndex && e.DoneIndex >= 0 && e.DoneIndex <= f.historyIndex
		if !inScope || !finished || e.Conn == f.faultedExchange.Conn || e.LabelDependsOnReply && e.IsIdle() {
			continue
		}
		key := party{instance: e.Link.Instance}
		if isOwn(e) {
			key.conn = e.Conn
		}
		if old, known := last[key]; !known || e.DoneIndex > old.DoneIndex {
			last[key] = e
		}
	}
	return slices.SortedFunc(maps.Values(last), func(a, b *history.Exchange) int {
		return cmp.Or(lists.TrueFirst(isOwn(a), isOwn(b)), b.DoneIndex-a.DoneIndex)
	})
}

// nextRequestAfter returns the first request that follows the given exchange on its connection and was unfinished
// when the fault fired. If the history has no such request, nextRequestAfter predicts one.
func (f firedFault) nextRequestAfter(last *history.Exchange) *history.Exchange {
	if next := f.allExchanges.First(func(e *history.Exchange) bool {
		return isLaterRequest(e, last) && (e.DoneIndex < 0 || e.DoneIndex > f.historyIndex)
	}); next != nil {
		return next
	}
	return f.predictNextRequest(last)
}

// isLaterRequest reports whether e is a request that came after another exchange on the same connection.
func isLaterRequest(e, other *history.Exchange) bool {
	return e.Conn == other.Conn && e.ReceivedIndex > other.ReceivedIndex && e.Push == nil
}

// predictNextRequest guesses which request would have followed an exchange if the fault had not broken the
// connection. It copies the request that another connection sent after the same kind of exchange, and gives the
// copy the next free occurrence number. It returns nil if there is no such request.
func (f firedFault) predictNextRequest(last *history.Exchange) *history.Exchange {
	for _, similar := range f.allExchanges {
		if similar.Conn == last.Conn || similar.Series() != last.Series() {
			continue
		}
		next := f.allExchanges.First(func(e *history.Exchange) bool { return isLaterRequest(e, similar) })
		if next == nil || !next.CanBeHeld() {
			continue
		}
		predicted := history.Exchange{
			LinkName: last.LinkName, Link: last.Link, Conn: last.Conn, Label: next.Label, Kind: next.Kind, N: 1,
			ReceivedIndex: f.historyIndex, DoneIndex: -1, FaultSite: history.FaultSite{NInRole: 1},
		}
		for _, e := range f.allExchanges {
			if e.ReceivedIndex > f.historyIndex || e.Series() != predicted.Series() {
				continue
			}
			predicted.NInRole = max(predicted.NInRole, e.NInRole+1)
			if e.Link == last.Link {
				predicted.N = max(predicted.N, e.N+1)
			}
		}
		return &predicted
	}
	return nil
}
