package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Anchor describes where to inject a fault in terms that fit any target, such as "the first publish". The rows of
// the [Catalogue] use anchors.
type Anchor string

// These are all anchors that a row can use.
const (
	// EventStored is the commit after which the first event waits for its publisher. The fault fires before the reply arrives.
	EventStored Anchor = "event-stored"
	// FirstPublish is the moment before the first publish.
	FirstPublish Anchor = "first-publish"
	// FirstPublishes is [FirstPublish], and the first call or mail of each later kind of job.
	FirstPublishes Anchor = "first-publishes"
	// FirstAckedPublish is the moment before the first publish that the broker answers.
	FirstAckedPublish Anchor = "first-acked-publish"
	// FirstRoute is the moment before a consumer first binds a queue or creates a stream.
	FirstRoute Anchor = "first-route"
	// FirstEffect is the moment before a consumer first commits something after a delivery.
	FirstEffect Anchor = "first-effect"
	// FirstOutputs is [FirstEffect], and the moment before a consumer's first call to each destination. If a request leads to
	// several kinds of job, the outputs of the later ones follow.
	FirstOutputs Anchor = "first-outputs"
	// FirstEffects consists of two points: the point of [FirstEffect], and the same consumer's first effect on a
	// second connection. Both points are needed, because timing decides which of two messages is processed first.
	// A consumer that commits nothing has its first calls instead.
	FirstEffects Anchor = "first-effects"
	// TwoAcks is the moment before the first acknowledgement of a consumer, and that after its next.
	TwoAcks Anchor = "two-acks"
	// ClaimCommit is each commit by which a role claims the first event. The fault fires before the commit's reply
	// arrives.
	ClaimCommit Anchor = "claim-commit"
	// LateCommit is the later commit of two overlapping transactions. A hold at this anchor waits for the other
	// transaction's commit.
	LateCommit Anchor = "late-commit"
	// EventInProgress is each point at which a role has started to process an event and has not finished. These points
	// are just before and just after the first publish, and before each kind of write by a consumer.
	EventInProgress Anchor = "event-in-hand"
	// JobAtWork is the moment after each claim or delivery on the path of an event.
	JobAtWork Anchor = "job-at-work"
	// EachCall has one point for each kind of request that a role sends for an order. The fault fires after the
	// server has processed the request.
	EachCall Anchor = "each-call"
	// UnmarkedEffect is the moment after each commit by which a handler stores an effect of the first order without
	// marking the event as handled. Only a target without a broker has it.
	UnmarkedEffect Anchor = "unmarked-effect"
)

const (
	// maxClaimCommits is the maximum number of points per role for [ClaimCommit] and [UnmarkedEffect].
	maxClaimCommits = 3
	// maxCalls is the maximum number of points per link for [EachCall], unless more are on the path. It is also the maximum number of consumer
	// writes for [EventInProgress].
	maxCalls = 16
)

// anchorSite is one place in a recorded run that matches an anchor.
type anchorSite struct {
	faultPoint *faults.Point
	// releasePoint is the point at which a hold ends. It is set only for [LateCommit].
	releasePoint *faults.Point
	// nextPoint is the moment after the next such exchange. It is set only for [TwoAcks].
	nextPoint *faults.Point
	// link is the link of the recorded exchange. It names one instance, even if the point matches any replica.
	link faults.Link
	// isOfLaterJob is [Cell.IsOfLaterJob].
	isOfLaterJob bool
}

// anchorLocator finds the places in one recorded run that match an anchor.
type anchorLocator struct {
	run     *parsedRun
	options Options
	// exchangesBySendTime holds the run's exchanges in the order of their requests, not of their replies.
	exchangesBySendTime history.Exchanges
}

func newAnchorLocator(run *parsedRun, o Options) *anchorLocator {
	return &anchorLocator{run, o, slices.SortedFunc(slices.Values(run.exchanges), history.CompareBySendTime)}
}

func (l *anchorLocator) findSitesWithOneConsumer(a Anchor) []anchorSite {
	switch a {
	case EventStored:
		return l.eventStoredSites()
	case FirstPublish:
		return l.firstPublishSites(func(e *history.Exchange) bool { return !e.LabelDependsOnReply })
	case FirstPublishes:
		return append(l.findSitesWithOneConsumer(FirstPublish), l.publishesOfLaterJobs()...)
	case FirstAckedPublish:
		return l.firstPublishSites(func(e *history.Exchange) bool { return e.IsTwoWay() })
	case FirstRoute:
		return l.firstRouteSites()
	case FirstEffect:
		sites := l.firstEffectSites()
		return sites[:min(1, len(sites))]
	case FirstOutputs:
		first := append(l.findSitesWithOneConsumer(FirstEffect), l.firstCallSites()...)
		return append(first, l.outputsOfLaterJobs(first)...)
	case FirstEffects:
		if sites := l.firstEffectSites(); len(sites) > 0 {
			return sites
		}
		return l.firstCallSites()
	case TwoAcks:
		return l.twoAcksSites()
	case ClaimCommit:
		return l.claimCommitSites()
	case LateCommit:
		return l.lateCommitSites()
	case EventInProgress:
		return l.eventInProgressSites()
	case EachCall:
		return l.eachCallSites()
	case UnmarkedEffect:
		return l.unmarkedEffectSites()
	default:
		return nil
	}
}

// siteBefore returns the site just before an exchange. The site names the instance that made the exchange.
func siteBefore(e *history.Exchange) anchorSite {
	return anchorSite{faultPoint: e.Point(faults.Before, false), link: e.Link}
}

// siteOnAnyReplica returns the site for a moment of an exchange. If the role has several replicas, the site
// matches the first replica that reaches the exchange.
func (l *anchorLocator) siteOnAnyReplica(e *history.Exchange, m faults.Moment) anchorSite {
	return anchorSite{faultPoint: e.Point(m, l.run.hasReplicas[e.Process()]), link: e.Link}
}

// isPublish reports whether the exchange is a publish that may belong to an order. A publish before the first order
// does not, such as one from a snapshot of old rows.
func (l *anchorLocator) isPublish(e *history.Exchange) bool {
	calls := l.run.traffic.View.Calls
	if !e.IsOf(l.run.publisherRole) || !e.PublishesOrWritesEffect() {
		return false
	}
	return len(calls) == 0 || e.ReceivedIndex > l.run.traffic.View.IndexOf(calls[0])
}

// publishes returns the publishes that may belong to an order, in the order in which they were sent.
func (l *anchorLocator) publishes() history.Exchanges {
	return slices.DeleteFunc(eventpath.WithHandlersInFixedOrder(l.exchangesBySendTime), func(e *history.Exchange) bool { return !l.isPublish(e) })
}

// carriesEvent reports whether the request or the reply contains an event.
func (l *anchorLocator) carriesEvent(e *history.Exchange) bool {
	return len(l.run.traffic.WireEventAt(e.SentIndex).Carried())+len(l.run.traffic.WireEventAt(e.DoneIndex).Carried()) > 0
}

func (l *anchorLocator) firstPublishSites(match func(*history.Exchange) bool) []anchorSite {
	if e := eventpath.WithHandlersInFixedOrder(l.run.exchanges).First(func(e *history.Exchange) bool { return l.isPublish(e) && match(e) }); e != nil {
		return []anchorSite{siteBefore(e)}
	}
	return nil
}

// eventStoredSites gives its site the link of the publish. There is none if the publisher takes nothing from the database.
func (l *anchorLocator) eventStoredSites() []anchorSite {
	placed, _ := l.run.Scenario.Orders()
	if l.run.Name != RunStepwise || len(placed) == 0 {
		return nil
	}
	steps := l.run.completedSteps(l.run.finder().Of(placed[0]))
	publish := slices.IndexFunc(steps, func(s eventpath.Step) bool { return s.Kind == eventpath.Publish })
	if publish < 0 || !slices.ContainsFunc(steps[:publish], func(s eventpath.Step) bool { return s.Kind == eventpath.Claim }) {
		return nil
	}
	for _, step := range slices.Backward(steps[:publish]) {
		if step.Kind == eventpath.Commit || step.Kind == eventpath.Write {
			return []anchorSite{{faultPoint: l.siteOnAnyReplica(step.Last(), faults.Unanswered).faultPoint, link: steps[publish].Last().Link}}
		}
	}
	return nil
}

// claimCommitSites returns the claims on the first event's path, then the publisher's other last commits before that
// publish, which may take a lock, and a consumer's first commits after a delivery.
// It returns only one site for each kind of commit.
func (l *anchorLocator) claimCommitSites() []anchorSite {
	all := l.run.exchanges
	starts, seen := l.workStartIndexByRole(all), map[history.Series]bool{}
	firstPublish := slices.IndexFunc(all, l.isPublish)
	delivery, consumes := starts[faults.Consumer]
	var ofClaim, ofPublisher, ofConsumer []anchorSite
	isClaim := l.run.exchangesOnPaths(eventpath.Claim)
	for i, e := range all {
		kind := history.Series{Role: e.Role(), Label: l.run.distinctLabelAt(i)}
		commits := e.CommitsWork || e.EndsTx() && (e.Writes() || e.Kind == label.KindCommit)
		switch {
		case commits && isClaim[e] && i < firstPublish:
			seen[kind], ofClaim = true, append(ofClaim, l.siteOnAnyReplica(e, faults.Unanswered))
		case !commits || seen[kind] || e.Link.Server != faults.Postgres:
		case e.IsOf(l.run.publisherRole) && i < firstPublish && e.DoneIndex >= starts[l.run.publisherRole]:
			seen[kind], ofPublisher = true, append(ofPublisher, l.siteOnAnyReplica(e, faults.Unanswered))
		case e.IsOf(faults.Consumer) && consumes && e.SentIndex > delivery:
			seen[kind], ofConsumer = true, append(ofConsumer, l.siteOnAnyReplica(e, faults.Unanswered))
		}
	}
	otherCount := min(len(ofPublisher), max(0, maxClaimCommits-len(ofClaim)))
	return slices.Concat(ofClaim, ofPublisher[len(ofPublisher)-otherCount:], ofConsumer[:min(len(ofConsumer), maxClaimCommits)])
}

// unmarkedEffectSites returns no site if a role reads a replication slot, because no time can pass unseen there. The last
// commit comes first: no effect is missing after it, so only this anchor can show that the handlers run again.
func (l *anchorLocator) unmarkedEffectSites() (sites []anchorSite) {
	// A worker that always has another transaction open holds its claim as a lock, which ends with the process.
	mayHaveLease := slices.ContainsFunc(l.run.exchanges, func(e *history.Exchange) bool { return e.CommitsUnmarkedEffect && !e.InstanceInTx })
	if !mayHaveLease || l.run.usesReplicationStream {
		return nil
	}
	for _, e := range slices.Backward(l.run.exchanges) {
		if e.CommitsUnmarkedEffect && e.IsOf(l.run.publisherRole) && l.run.stepOf(e) == 0 {
			sites = append(sites, l.siteOnAnyReplica(e, faults.After))
		}
	}
	return sites[:min(len(sites), maxClaimCommits)]
}

func (l *anchorLocator) lateCommitSites() []anchorSite {
	late, early := l.run.overlapCommits()
	switch {
	case late == nil || early == nil:
		return nil
	case label.Of(late.Before.Label).IsCommitOnly():
		return []anchorSite{{faultPoint: late.Before, releasePoint: early.After, link: late.Before.Link}}
	}
	// The late transaction writes and commits in a single request. That request must reach the server, where the
	// overlap step blocks it. So the hold delays the other transaction's commit until that request is sent.
	return []anchorSite{{faultPoint: early.Before, releasePoint: late.Before, link: early.Before.Link}}
}

func (l *anchorLocator) eventInProgressSites() (sites []anchorSite) {
	var published, delivered bool
	var writes []label.Label
	for _, e := range eventpath.WithHandlersInFixedOrder(l.exchangesBySendTime) {
		switch {
		case l.isPublish(e) && !published:
			published = true
			sites = append(sites, l.siteOnAnyReplica(e, e.Moments()[0]), l.siteOnAnyReplica(e, e.ProcessedMoment()))
		case !e.IsOf(faults.Consumer):
		case l.carriesEvent(e):
			delivered = true
		case !delivered || len(writes) >= maxCalls || slices.Contains(writes, e.Label):
		case e.IsCall(), e.Link.Server == faults.Postgres && e.HasVisibleEffect():
			writes = append(writes, e.Label)
			sites = append(sites, l.siteOnAnyReplica(e, e.Moments()[0]))
		}
	}
	return sites
}

// eachCallSites returns a site for the first exchange of each kind. For the first order it also includes the
// second Postgres request of each kind, because claiming a row and marking it may have the same label.
func (l *anchorLocator) eachCallSites() (sites []anchorSite) {
	starts, steps := l.workStartIndexByRole(l.exchangesBySendTime), l.run.steps
	ofLink, ofSeries, isOnPath := map[history.Series]int{}, map[history.Series]int{}, l.run.exchangesOnPaths()
	for _, e := range l.exchangesBySendTime {
		awaitsAnswerToAck := e.Kind == label.KindAck && e.IsTwoWay()
		worksOnOrder, maxOfSeries := l.carriesEvent(e) || e.IsCall() || awaitsAnswerToAck, 1
		if e.Link.Server == faults.Postgres {
			worksOnOrder = e.DoneIndex >= starts[e.Role()] && e.IsWork()
			if len(steps) > 0 && e.SentIndex < steps[0].endIndex {
				maxOfSeries = 2
			}
		}
		link := history.Series{Role: e.Role(), Server: e.Link.Server}
		limit := l.maxFaultPointsPerLink(e.Role())
		hasRoom := ofLink[link] < limit || limit == maxCalls && isOnPath[e]
		if worksOnOrder && hasRoom && ofSeries[e.SeriesOfHop()] < maxOfSeries {
			ofLink[link]++
			ofSeries[e.SeriesOfHop()]++
			sites = append(sites, l.siteOnAnyReplica(e, e.ProcessedMoment()))
		}
	}
	return sites
}

// maxFaultPointsPerLink returns how many points [EachCall] may have on one link of the role.
func (l *anchorLocator) maxFaultPointsPerLink(role faults.Role) int {
	switch {
	case role == faults.App && l.options.HarnessWritesOrders:
		return 0
	case l.options.PointFilter != "": // the user may name any call
		return len(l.exchangesBySendTime)
	case role == faults.App && l.run.publisherRole != faults.App: // the app only places orders
		return 1
	}
	return maxCalls
}

// workStartIndexByRole returns, for each role, the history index at which the role begins to work on the first order.
// The app begins when the harness places the order. A consumer begins at the delivery. A relay begins with its
// last two Postgres requests before it publishes, because these may be a claim and its commit.
func (l *anchorLocator) workStartIndexByRole(exchanges history.Exchanges) map[faults.Role]int {
	firstCall := -1
	if calls := l.run.traffic.View.Calls; len(calls) > 0 {
		firstCall = l.run.traffic.View.IndexOf(calls[0])
	}
	starts := map[faults.Role]int{faults.App: firstCall}
	relayCalls := []int{firstCall, firstCall}
	for _, e := range exchanges {
		switch _, started := starts[e.Role()]; {
		case started:
		case l.carriesEvent(e) && e.IsOf(faults.Consumer):
			starts[faults.Consumer] = e.DoneIndex
		case l.carriesEvent(e), l.isPublish(e):
			starts[faults.Relay] = relayCalls[len(relayCalls)-2]
		case e.IsBetween(faults.Relay, faults.Postgres) && e.DoneIndex > firstCall && e.IsWork():
			relayCalls = append(relayCalls, e.DoneIndex)
		}
	}
	return starts
}

// pointWhileLinkIsIdle returns the point at which the second order commits. Relays and consumers are idle at that moment. The
// result is nil if no order commits, or if the link keeps no connection open while idle.
func (l *anchorLocator) pointWhileLinkIsIdle(link faults.Link) *faults.Point {
	commit, later := l.run.commitOfSecondStep(), 0
	if commit == nil { // the recorded run has only one order, so assume that a second order commits in the same way
		commit, later = l.run.traffic.NextCommit(0, ""), 1
	}
	if commit == nil || !keepsConnectionOpen(l.run.traffic.View.Events, link) {
		return nil
	}
	p := *commit.Before
	if commit.After.Label != p.Label { // the label is known only after the reply
		p = *commit.After
	}
	p.N += later
	return &p
}

// keepsConnectionOpen reports whether the link still has an open connection after the outbox has drained. Only
// connections that have done work or received a notification count. The result is false for a client that opens a
// new connection for each task.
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
