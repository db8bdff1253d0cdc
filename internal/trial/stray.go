package trial

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
)

// This file decides whether a trial in a standing system has gone as it would in new processes. The request must commit what it commits
// there, and the events must be those that these commits release. It needs no server.

// Stray says how a trial in the standing system has differed from the same trial in new processes.
type Stray string

// These constants are the values of [Stray].
const (
	NotStrayed    Stray = ""
	Refused       Stray = "refused"         // the app has not taken the request
	DidLess       Stray = "did-less"        // the app has taken it, and left out some of its changes
	MetLeftover   Stray = "met-leftover"    // an earlier trial's event has come again, and no commit of this one accounts for it
	MetOldCut     Stray = "met-old-cut"     // a consumer has connected again after an earlier trial's cut, and has left a message unacknowledged
	PassedOverRow Stray = "passed-over-row" // no event is missing, but the relay has left an outbox row alone, which a new one might send
)

// Past has the events that the trials of one system have sent. The zero value is ready for use.
type Past struct {
	isSent map[routeEvent]bool
	routes []string
	// isCut has the links on which no connection has been opened since a cut.
	isCut map[string]bool
}

type routeEvent struct{ route, id string }

// Add takes the history of a trial that leaves its system standing.
func (p *Past) Add(h []history.Event) {
	name := h[0].Trial.Route
	if p.isSent == nil {
		p.isSent, p.isCut = map[routeEvent]bool{}, map[string]bool{}
	}
	for _, e := range h {
		if f := e.Fault; f != nil && f.What == history.FaultFired && f.Do == string(faults.Cut) {
			p.isCut[f.On] = true
		} else if e.Wire != nil && e.Wire.What == history.WireOpen {
			delete(p.isCut, e.Wire.Link)
		}
	}
	for _, m := range messagesIn(h) {
		if p.isSent[routeEvent{name, m.EventID}] = true; !slices.Contains(p.routes, name) {
			p.routes = append(p.routes, name)
		}
	}
}

// mayHaveSent is true for any event once another route has sent one, because each route has its own way to read an id.
func (p *Past) mayHaveSent(e routeEvent) bool {
	return p.isSent[e] || p.hasOtherRouteThan(e.route)
}

func (p *Past) hasOtherRouteThan(name string) bool {
	return slices.ContainsFunc(p.routes, func(other string) bool { return other != name })
}

// messagesIn returns the events with an id that the destinations had in the end.
func messagesIn(h []history.Event) (messages []history.Message) {
	for _, e := range h {
		if e.Ledger != nil && e.Ledger.Final {
			messages = append(messages, e.Ledger.Log...)
		}
	}
	return slices.DeleteFunc(messages, func(m history.Message) bool { return m.EventID == "" })
}

// FindStray takes the history of the system's next trial. The attribution is that of its final reading, and nil without a route.
func (p *Past) FindStray(h []history.Event, a *route.Attribution) Stray {
	v := history.NewView(h)
	if stray := findStrayOfRequest(v, a); stray != NotStrayed {
		return stray
	}
	isUnreadable := func(m history.Message) bool { return m.EventID == "" && m.Order == "" }
	if p.hasOtherRouteThan(v.Trial.Route) && slices.ContainsFunc(v.LatestReading(history.LedgerLog).Log, isUnreadable) {
		return MetLeftover // this route's rules need not fit the event of another
	}
	if p.hasMetOldCut(v) {
		return MetOldCut
	}
	var sums account
	if a != nil {
		sums = accountOfRoute(v, a)
	} else {
		sums = accountOfOrders(v)
	}
	for _, e := range sums.entries {
		mayBeOld := func(id string) bool { return p.mayHaveSent(routeEvent{v.Trial.Route, id}) }
		if len(e.ids) > e.most && slices.ContainsFunc(e.ids, mayBeOld) {
			return MetLeftover
		}
	}
	// A row whose event is missing is a violation already, and no doubt about one.
	if isComplete := v.Drain != nil && v.Drain.Drain.Basis == history.BasisComplete; isComplete && sums.hasUnsentRow(v) {
		return PassedOverRow
	}
	return NotStrayed
}

// hasMetOldCut needs the new connection, because a consumer that stays broken after a cut has a bug. One that has recovered may take
// its message again only after a time for which a trial without a fault of that consumer does not wait.
func (p *Past) hasMetOldCut(v *history.View) bool {
	hasReconnected := slices.ContainsFunc(v.Events, func(e history.Event) bool {
		isOpen := e.Wire != nil && e.Wire.What == history.WireOpen
		return isOpen && p.isCut[e.Wire.Link] && history.RoleOf(e.Wire.Link) == faults.Consumer
	})
	return hasReconnected && slices.ContainsFunc(v.LatestReading(history.LedgerBroker).Broker, func(b history.Backlog) bool { return b.Unacked > 0 })
}

// findStrayOfRequest says whether the first request has done less than it does in new processes, before any fault could hinder it. A
// cache or an expired login may then have kept it from the code that the trial is about.
func findStrayOfRequest(v *history.View, a *route.Attribution) Stray {
	isResent := a != nil && a.Route().IsResent
	if slices.ContainsFunc(v.Events, func(e history.Event) bool { return mayHaveExpired(e.Answer, isResent) }) {
		return Refused
	}
	var first *history.Call
	for _, e := range v.Events {
		switch {
		case first == nil:
			first = e.Call
		case isFaultOfApp(&e):
			call := ledger.CallsIn(v.Events)[0]
			call.AnsweredAt = e.At
			return didLessUnless(a == nil || a.HasBegunAsLearned(call))
		case e.Answer == nil || e.Answer.Order != first.Order:
		case first.Op != history.OpPlace:
			return NotStrayed
		case e.Answer.Outcome != history.OK:
			return Refused
		default:
			return didLessUnless(a == nil || a.HasRepeated(ledger.CallsIn(v.Events)[0]))
		}
	}
	return NotStrayed
}

func didLessUnless(isAsLearned bool) Stray {
	if isAsLearned {
		return NotStrayed
	}
	return DidLess
}

func isFaultOfApp(e *history.Event) bool {
	return e.Fault != nil && e.Fault.What == history.FaultFired && history.RoleOf(e.Fault.On) == faults.App
}

// mayHaveExpired reports whether a login or a signature would get this answer once the clock has moved on. The answer may be nil.
func mayHaveExpired(answer *history.Answer, isResent bool) bool {
	if answer == nil || answer.Outcome == history.OK {
		return false
	}
	return answer.Status == "HTTP 401" || isResent && slices.Contains([]string{"HTTP 400", "HTTP 403"}, answer.Status)
}

// orderOf returns the order of a token, which may be that of an operation.
func orderOf(token string) string {
	_, order := manifest.SplitToken(token)
	return order
}
