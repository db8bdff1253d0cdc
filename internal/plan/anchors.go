package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// Anchor names points by what happens there, so that one row of the [Catalogue] fits any target.
type Anchor string

// The anchors.
const (
	// FirstPublish is the moment before the first publish.
	FirstPublish Anchor = "first-publish"
	// FirstAckedPublish is the moment before the first publish that the broker answers.
	FirstAckedPublish Anchor = "first-acked-publish"
	// FirstEffect is the moment before a consumer first commits something after a delivery.
	FirstEffect Anchor = "first-effect"
	// FirstEffects is FirstEffect, and also the same instance's first effect on another connection.
	// With several connections, timing decides which of two messages comes first.
	FirstEffects Anchor = "first-effects"
	// ClaimCommit is each commit by which a role takes on the first event, before the reply arrives.
	ClaimCommit Anchor = "claim-commit"
	// LateCommit is the commit that comes last in an overlap. A hold there waits for the other commit.
	LateCommit Anchor = "late-commit"
	// EventInHand is each point at which a role has taken an event and has not finished it: both
	// sides of the first publish, and the moment before each kind of a consumer's writes.
	EventInHand Anchor = "event-in-hand"
	// EachCall is each kind of call by which a role works on an order, once the server has processed it.
	EachCall Anchor = "each-call"
)

const (
	// maxClaims limits the points of [ClaimCommit] for each role.
	maxClaims = 3
	// maxCalls limits the points of [EachCall] on one link, and the consumer's writes in [EventInHand].
	maxCalls = 16
)

// site is one point of an anchor in a recorded run.
type site struct {
	at *faults.Point
	// until is the point that releases a hold. Only [LateCommit] has one.
	until *faults.Point
	// link is the link of the recorded exchange. It names one instance, even if the point matches any replica.
	link faults.Link
}

// locator finds the sites of anchors in one recorded run.
type locator struct {
	run     *parsedRun
	options Options
	// bySent has the run's exchanges in the order of their requests, not of their replies.
	bySent traffic.List
}

func newLocator(run *parsedRun, o Options) *locator {
	return &locator{run, o, slices.SortedFunc(slices.Values(run.exchanges), traffic.BySent)}
}

// sites returns the sites of an anchor, in the order of the run.
func (l *locator) sites(a Anchor) []site {
	switch a {
	case FirstPublish:
		return l.firstPublish(func(e traffic.Exchange) bool { return !e.NamedByReply })
	case FirstAckedPublish:
		return l.firstPublish(func(e traffic.Exchange) bool { return e.Shape == traffic.TwoWay })
	case FirstEffect:
		sites := l.firstEffects()
		return sites[:min(1, len(sites))]
	case FirstEffects:
		return l.firstEffects()
	case ClaimCommit:
		return l.claimCommits()
	case LateCommit:
		return l.lateCommit()
	case EventInHand:
		return l.eventInHand()
	case EachCall:
		return l.eachCall()
	}
	return nil
}

// siteBefore returns the site before an exchange, on the instance that had it.
func siteBefore(e traffic.Exchange) site {
	return site{at: e.Point(faults.Before, false), link: e.Link}
}

// sharedSite returns the site for a moment of an exchange, on whichever replica gets there first.
func (l *locator) sharedSite(e traffic.Exchange, m faults.Moment) site {
	return site{at: e.Point(m, l.run.replicated[e.Role()]), link: e.Link}
}

func (l *locator) isPublish(e traffic.Exchange) bool {
	return e.Link.Is(l.run.publisher) && e.Label == label.Publish
}

// carriesEvent reports whether the request or the reply contains an event.
func (l *locator) carriesEvent(e traffic.Exchange) bool {
	return len(l.run.traffic.Wire(e.Sent).Carried())+len(l.run.traffic.Wire(e.Done).Carried()) > 0
}

func (l *locator) firstPublish(match func(traffic.Exchange) bool) []site {
	if e := l.run.exchanges.First(func(e traffic.Exchange) bool { return l.isPublish(e) && match(e) }); e != nil {
		return []site{siteBefore(*e)}
	}
	return nil
}

func (l *locator) firstEffects() (sites []site) {
	delivered, firstConn := false, 0
	for _, e := range l.run.exchanges {
		switch {
		case !e.Link.Is(faults.Consumer):
		case e.Label == label.Deliver:
			delivered = true
		case !delivered || e.Link.Server != faults.Postgres || !e.HasEffect() || e.InTx:
		case len(sites) == 0:
			sites, firstConn = append(sites, siteBefore(e)), e.Conn
		case e.Link == sites[0].link && e.Conn != firstConn:
			return append(sites, siteBefore(e))
		}
	}
	return sites
}

// claimCommits returns the publisher's last commits before its first publish, and a consumer's first
// commits after a delivery. Each kind of commit counts once.
func (l *locator) claimCommits() []site {
	all := l.run.exchanges
	starts, seen := l.workStarts(all), map[traffic.Series]bool{}
	firstPublish := slices.IndexFunc(all, func(e traffic.Exchange) bool { return e.Label == label.Publish })
	delivery, consumes := starts[faults.Consumer]
	var ofPublisher, ofConsumer []site
	for i, e := range all {
		kind := traffic.Series{Role: e.Role(), Label: l.run.kindOf(i)}
		commits := e.Committed || e.EndsTx && (e.Writes || e.Label == label.Commit)
		switch {
		case !commits || seen[kind] || e.Link.Server != faults.Postgres:
		case e.Link.Is(l.run.publisher) && i < firstPublish && e.Done >= starts[l.run.publisher]:
			seen[kind], ofPublisher = true, append(ofPublisher, l.sharedSite(e, faults.Unanswered))
		case e.Link.Is(faults.Consumer) && consumes && e.Sent > delivery:
			seen[kind], ofConsumer = true, append(ofConsumer, l.sharedSite(e, faults.Unanswered))
		}
	}
	return append(ofPublisher[max(0, len(ofPublisher)-maxClaims):], ofConsumer[:min(len(ofConsumer), maxClaims)]...)
}

func (l *locator) lateCommit() []site {
	late, early := l.run.overlapCommits()
	switch {
	case late == nil || early == nil:
		return nil
	case history.OnlyCommits(late.Before.Label):
		return []site{{late.Before, early.After, late.Before.Link}}
	}
	// The late request also writes, so it must reach the server, where the overlap blocks it. The
	// hold makes the other commit come after that request.
	return []site{{early.Before, late.Before, early.Before.Link}}
}

func (l *locator) eventInHand() (sites []site) {
	var published, delivered bool
	var writes []label.Label
	for _, e := range l.bySent {
		switch {
		case l.isPublish(e) && !published:
			published = true
			sites = append(sites, l.sharedSite(e, e.Moments()[0]), l.sharedSite(e, e.ProcessedMoment()))
		case !e.Link.Is(faults.Consumer):
		case l.carriesEvent(e):
			delivered = true
		case delivered && e.Link.Server == faults.Postgres && e.HasEffect() && len(writes) < maxCalls && !slices.Contains(writes, e.Label):
			writes = append(writes, e.Label)
			sites = append(sites, l.sharedSite(e, e.Moments()[0]))
		}
	}
	return sites
}

// eachCall returns the first exchange of each kind. For the first order it also returns the second
// call of each kind to Postgres, because a claim and a mark may have the same label.
func (l *locator) eachCall() (sites []site) {
	starts, steps := l.workStarts(l.bySent), l.run.steps
	ofLink, ofSeries := map[traffic.Series]int{}, map[traffic.Series]int{}
	for _, e := range l.bySent {
		worksOnOrder, maxOfSeries := l.carriesEvent(e) || e.Label == label.Ack && e.Shape == traffic.TwoWay, 1
		if e.Link.Server == faults.Postgres {
			worksOnOrder = e.Done >= starts[e.Role()] && e.IsWork()
			if len(steps) > 0 && e.Sent < steps[0].until {
				maxOfSeries = 2
			}
		}
		link := traffic.Series{Role: e.Role(), Server: e.Link.Server}
		if worksOnOrder && ofLink[link] < l.maxCallsOf(e.Role()) && ofSeries[e.Series()] < maxOfSeries {
			ofLink[link]++
			ofSeries[e.Series()]++
			sites = append(sites, l.sharedSite(e, e.ProcessedMoment()))
		}
	}
	return sites
}

// maxCallsOf returns how many points [EachCall] may have on one link of the role.
func (l *locator) maxCallsOf(role faults.Role) int {
	switch {
	case role == faults.App && l.options.HarnessPlaysApp:
		return 0
	case l.options.Points != "": // the user may name any call
		return len(l.bySent)
	case role == faults.App && l.run.publisher != faults.App: // the app only places orders
		return 1
	}
	return maxCalls
}

// workStarts returns for each role the index of the history at which it has finished starting and
// works on the first order. An app starts at the call and a consumer at the delivery. A relay starts
// with its last two calls to Postgres before it publishes, which may be a claim and its commit.
func (l *locator) workStarts(exchanges traffic.List) map[faults.Role]int {
	firstCall := -1
	if calls := l.run.traffic.View.Calls; len(calls) > 0 {
		firstCall = l.run.traffic.Index(calls[0])
	}
	starts := map[faults.Role]int{faults.App: firstCall}
	relayCalls := []int{firstCall, firstCall}
	for _, e := range exchanges {
		switch _, started := starts[e.Role()]; {
		case started:
		case l.carriesEvent(e) && e.Link.Is(faults.Consumer):
			starts[faults.Consumer] = e.Done
		case l.carriesEvent(e):
			starts[faults.Relay] = relayCalls[len(relayCalls)-2]
		case e.WithPostgres(faults.Relay) && e.Done > firstCall && e.IsWork():
			relayCalls = append(relayCalls, e.Done)
		}
	}
	return starts
}

// restingPoint returns the point at which the second order commits, when relays and consumers are
// idle. It returns nil if no order commits, or if the link has no open connection at rest.
func (l *locator) restingPoint(link faults.Link) *faults.Point {
	commit, later := l.run.secondCommit(), 0
	if commit == nil { // the run has one order, and the second will commit in the same way
		commit, later = l.run.traffic.NextCommit(0, ""), 1
	}
	if commit == nil || !keepsConnectionOpen(l.run.traffic.View.Events, link) {
		return nil
	}
	p := *commit.Before
	if commit.After.Label != p.Label { // only the reply tells the label
		p = *commit.After
	}
	p.N += later
	return &p
}

// keepsConnectionOpen reports whether a connection of the link that has worked or listened is still
// open when the outbox has drained. A client that connects for each piece of work has none.
func keepsConnectionOpen(h []history.Event, link faults.Link) bool {
	open, name := map[int]bool{}, link.String()
	for _, e := range h {
		switch w := e.Wire; {
		case e.Drain != nil:
			return len(open) > 0
		case w == nil || w.Link != name:
		case w.What == history.WireClose:
			delete(open, w.Conn)
		case w.Write || w.Rows > 0 || w.What == history.WirePush || len(w.Carried()) > 0:
			open[w.Conn] = true
		}
	}
	return false
}
