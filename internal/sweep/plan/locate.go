package plan

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// These are the anchors that only incidents use.
const (
	// OrderCommit is the request with which the app commits the first order.
	OrderCommit Anchor = "order-commit"
	// FirstMark is the first write or commit of the mark on an event's path. For a relay that reads a replication stream,
	// that is the confirmation of its position.
	FirstMark Anchor = "first-mark"
	// FirstAck is the moment before a consumer first acknowledges a delivery.
	FirstAck Anchor = "first-ack"
)

// Locator finds the anchors of an incident in a fault-free run.
type Locator struct{ anchors *anchorLocator }

// NewLocator returns a locator for a recording.
func NewLocator(rec Recording, o Options) *Locator {
	return &Locator{newAnchorLocator(parseRecording(rec), o)}
}

// Scenario returns the scenario of the recorded run.
func (l *Locator) Scenario() scenario.Scenario { return l.anchors.run.Scenario }

// Database describes the database of the recorded run.
func (l *Locator) Database() databases.Descriptor { return l.anchors.run.traffic.View.Database }

// Publisher returns the role that takes events from the outbox to the broker.
func (l *Locator) Publisher() faults.Role { return l.anchors.run.publisherRole }

// HasRole reports whether the role is part of the target, and not one that the harness adds.
func (l *Locator) HasRole(role faults.Role) bool { return l.anchors.run.traffic.View.HasRole(role) }

// Programs returns the programs that play a role. Only consumers can have several.
func (l *Locator) Programs(role faults.Role) []faults.Role {
	if role == faults.Consumer {
		return l.anchors.run.traffic.View.Trial.ConsumerPrograms()
	}
	return []faults.Role{role}
}

// ProcessOf returns the role in the names of a program's instances.
func (l *Locator) ProcessOf(program faults.Role) faults.Role {
	return history.GuestsOf(l.anchors.run.traffic.View.Trial).ProcessOf(program)
}

// HasTraffic reports whether the role has talked to the server.
func (l *Locator) HasTraffic(role faults.Role, server faults.Server) bool {
	return slices.ContainsFunc(l.anchors.run.exchanges, func(e *history.Exchange) bool { return e.Link.Is(role) && e.Link.Server == server })
}

// UsesReplicationSlot reports whether a role has streamed from a replication slot, or has called a function that reads one.
func (l *Locator) UsesReplicationSlot() bool {
	return slices.ContainsFunc(l.anchors.run.traffic.View.Events, func(e history.Event) bool {
		return e.Wire != nil && e.Wire.ReadsSlot()
	})
}

// Sites returns the places that match an anchor, in the order in which they occur in the run.
func (l *Locator) Sites(a Anchor) (sites []Site) {
	run := l.anchors.run
	for _, found := range l.findSites(a) {
		if i := run.exchangeIndexOf(*found.faultPoint); i >= 0 {
			sites = append(sites, Site{run, run.exchanges[i], found.faultPoint.Moment})
		}
	}
	return sites
}

func (l *Locator) findSites(a Anchor) []anchorSite {
	run := l.anchors.run
	switch a {
	case OrderCommit:
		isOfCommit := run.exchangesOnPaths(eventpath.Commit)
		if e := run.exchanges.First(func(e *history.Exchange) bool { return isOfCommit[e] && e.CommitsOrder }); e != nil {
			return []anchorSite{siteBefore(e)}
		}
		if commit := run.traffic.NextCommit(run.firstCallIndex(), ""); commit != nil {
			return []anchorSite{{faultPoint: &faults.Point{Link: commit.After.Link, Label: commit.After.Label, Of: commit.After.Of, N: commit.After.N, Moment: faults.Before}}}
		}
		return nil
	case FirstMark:
		mayBeMark := run.mayBelongTo(eventpath.Mark)
		return l.firstSiteAfter(l.anchors.isPublish, func(e *history.Exchange) bool {
			return e.IsBetween(run.publisherRole, faults.Postgres) && e.HasVisibleEffect() && mayBeMark(e)
		})
	case FirstAck:
		isDelivery := func(e *history.Exchange) bool { return e.IsOf(faults.Consumer) && l.anchors.carriesEvent(e) }
		return l.anchors.forEachConsumer(func(one *anchorLocator) []anchorSite {
			return (&Locator{one}).firstSiteAfter(isDelivery, func(e *history.Exchange) bool { return e.IsOf(faults.Consumer) && e.Kind == label.KindAck })
		})
	}
	return l.anchors.findSites(a)
}

// firstSiteAfter returns the first exchange that matches after the first one that is a start. It prefers an exchange
// whose label is known before its reply, because only that can be refused.
func (l *Locator) firstSiteAfter(isStart, matches func(*history.Exchange) bool) []anchorSite {
	all := l.anchors.exchangesBySendTime
	start := slices.IndexFunc(all, isStart)
	if start < 0 {
		return nil
	}
	later := all[start+1:]
	e := cmp.Or(later.First(func(e *history.Exchange) bool { return matches(e) && e.CanBeHeld() }), later.First(matches))
	if e == nil {
		return nil
	}
	return []anchorSite{{faultPoint: e.Point(e.Moments()[0], false), link: e.Link}}
}

// firstCallIndex returns the history index at which the first order was placed, or 0.
func (r *parsedRun) firstCallIndex() int {
	if calls := r.traffic.View.Calls; len(calls) > 0 {
		return r.traffic.View.IndexOf(calls[0])
	}
	return 0
}

// Site is one place in a recorded run that matches an anchor.
type Site struct {
	run      *parsedRun
	exchange *history.Exchange
	moment   faults.Moment
}

// Link returns the link of the recorded exchange.
func (s Site) Link() faults.Link { return s.exchange.Link }

func (s Site) String() string {
	return fmt.Sprintf("%s/%s %q #%d %s", s.exchange.Process(), s.exchange.Link.Server, s.exchange.Label, s.exchange.NInRole, s.moment)
}

// Point returns the site's point at the given moment, or at the anchor's own moment if that is empty. For a message
// without a reply, the moment unanswered means after. The point does not exist if it is before a request whose label
// depends on the reply.
//
// In a later segment the exchanges of the target's start are not counted, because a segment counts from its own start.
func (s Site) Point(m faults.Moment, onAnyReplica, isInLaterSegment bool) (_ faults.Point, exists bool) {
	e := s.exchange
	if m == "" && !slices.Contains(e.Moments(), s.moment) || m == faults.Unanswered {
		m = e.ProcessedMoment()
	}
	p := e.Point(cmp.Or(m, s.moment), onAnyReplica)
	if isInLaterSegment {
		p.N = s.numberAfterStart(*p)
	}
	return *p, slices.Contains(e.Moments(), p.Moment)
}

// numberAfterStart returns the point's number without the exchanges of the target's start. On a slow machine these may follow the
// first call, so the later calls show how many one order can have.
func (s Site) numberAfterStart(p faults.Point) int {
	view := s.run.traffic.View
	countEarlierCalls := func(e *history.Exchange) int {
		return sort.Search(len(view.Calls), func(i int) bool { return view.IndexOf(view.Calls[i]) > e.DoneIndex })
	}
	countAfterCall := make([]int, max(3, len(view.Calls)+1))
	for _, e := range s.run.exchanges {
		if e.IsCountedBy(p) {
			countAfterCall[countEarlierCalls(e)]++
		}
	}
	n := max(1, p.N-countAfterCall[0])
	if most := slices.Max(countAfterCall[2:]); most > 0 && countEarlierCalls(s.exchange) == 1 {
		return min(n, most)
	}
	return n
}

// ForRefusal returns the site at which the error can fail the site's transaction. That is the transaction's last write if
// the database never answers a commit with this error.
func (s Site) ForRefusal(with faults.Refusal) Site {
	database := s.run.traffic.View.Database
	if s.exchange.DatabaseRequest() != databases.Commit || database.CanRefuse(with, databases.Commit) {
		return s
	}
	s.exchange = cmp.Or(s.exchange.TransactionSoFar().Last(func(e *history.Exchange) bool { return mayWrite(e) && e.CanBeHeld() }), s.exchange)
	return s
}

// WhyNotRefusable says why the server cannot answer the site's request with the error. The result is empty if it can.
func (s Site) WhyNotRefusable(with faults.Refusal, broker brokers.Descriptor) string {
	switch e, database := s.exchange, s.run.traffic.View.Database; {
	case e.Link.Server == faults.Broker && e.Kind != label.KindPublish:
		return fmt.Sprintf("the broker refuses only a publish, and not %q", e.Label)
	case e.Link.Server == faults.Broker:
		if err := broker.CheckRefusable(with, s.run.traffic.WireEventAt(e.SentIndex).Answers); err != nil {
			return err.Error()
		}
	case !e.IsTwoWay():
		return fmt.Sprintf("%s does not answer the %s's message %q, so it cannot refuse it", database.DisplayName, e.Role(), e.Label)
	case !database.CanRefuse(with, e.DatabaseRequest()):
		return fmt.Sprintf("%s answers only %s with %s, and not %q", database.DisplayName, database.DescribeRefusable(with), with, e.Label)
	case databases.MeaningOf(with) == databases.ReadOnly && e.DatabaseRequest() != databases.LockingRead && !e.Writes() && !e.EndsTx():
		return fmt.Sprintf("a read-only server does not refuse %q, which writes nothing", e.Label)
	}
	return ""
}
