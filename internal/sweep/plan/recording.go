package plan

import (
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Recording is a run and its history.
type Recording struct {
	Run     Run
	History []history.Event
}

// HasPointsOf reports whether the run has an exchange for each point of the fault. A point at the moment
// Unanswered needs an exchange with a reply.
func (rec Recording) HasPointsOf(f faults.Fault) bool {
	run := parseRecording(rec)
	return !slices.ContainsFunc(append([]faults.Point{*f.At}, f.Drop...), func(p faults.Point) bool {
		i := run.exchangeIndexOf(p)
		return i < 0 || p.Moment == faults.Unanswered && !run.exchanges[i].IsTwoWay()
	})
}

// HasRetriedRequest reports whether a client in a fault-free run abandoned a request and sent it again. Clients do
// that when a server is briefly slow. Such a recording is not usable, because only the retry would get cells, and
// other trials have no retry.
func HasRetriedRequest(h []history.Event) bool {
	all := history.ReadTraffic(h).All
	for i, e := range all {
		isRetry := func(x *history.Exchange) bool {
			return x.Link == e.Link && x.Label == e.Label && x.LastMomentReached == faults.After
		}
		if e.LastMomentReached != faults.After && e.MayChangeServerState() && slices.ContainsFunc(all[i+1:], isRetry) {
			return true
		}
	}
	return false
}

// OtherReplicaHadExchange reports whether another replica made the exchange that the fault was waiting for. This
// can happen because timing decides which replica takes the work. The result is always false for an app that does
// not publish, because the workload assigns each order to one app instance.
func OtherReplicaHadExchange(h []history.Event, f faults.Fault) bool {
	t := history.ReadTraffic(h)
	if f.At == nil || f.At.Link.Index == faults.Any || f.At.Link.Is(faults.App) && t.View.Publisher() != faults.App {
		return false
	}
	onAnyReplica := *f.At
	onAnyReplica.Link.Index = faults.Any
	return slices.ContainsFunc(t.Completed, func(e *history.Exchange) bool {
		return e.IsCountedBy(onAnyReplica) && e.Link.Index != f.At.Link.Index
	})
}

// LastReadInstead returns the same fault at the last such read, if a trial has made the read that the fault was waiting for, only less
// often. Timing decides whether one poll finds two rows, or two polls one each.
func LastReadInstead(h []history.Event, f faults.Fault) (_ faults.Fault, cameLessOften bool) {
	if f.At == nil || label.KindOf(f.At.Label) != label.KindSelect {
		return f, false
	}
	reads := lists.Keep(history.ReadTraffic(h).Completed, func(e *history.Exchange) bool { return e.IsCountedBy(*f.At) })
	if len(reads) == 0 || len(reads) >= f.At.N || slices.ContainsFunc(reads, (*history.Exchange).Writes) {
		return f, false
	}
	f.At = new(*f.At)
	f.At.N = len(reads)
	return f, true
}

// cellWithFaults returns a cell that injects exactly the given faults into the run. The cell is named after the
// last fault.
func (r Run) cellWithFaults(list ...faults.Fault) Cell {
	r.Scenario.Faults = list
	if len(list) > 1 {
		r.Name = r.nameIncludingFirstFault()
	}
	return Cell{RunName: r.Name, Fault: list[len(list)-1], Scenario: r.Scenario, Rank: rankKillBetweenEffects}
}

// firstFaultSeparator stands between the two parts of [Run.nameIncludingFirstFault].
const firstFaultSeparator = ", after "

// nameIncludingFirstFault returns the run's name followed by its first fault. The cells of second faults use this text
// as their run name.
func (r Run) nameIncludingFirstFault() string {
	return r.Name + firstFaultSeparator + r.Scenario.Faults[0].String()
}

// parsedRun is a recording that has been parsed for the planner. Its methods only report what happened in the run,
// and do not choose cells.
type parsedRun struct {
	Run
	traffic       *history.Traffic
	exchanges     history.Exchanges // only the completed exchanges
	steps         []stepSpan
	publisherRole faults.Role
	// hasReplicas is true for each role that ran with more than one instance.
	hasReplicas map[faults.Role]bool
	// usesReplicationStream is true if a role reads a replication stream.
	usesReplicationStream bool
	// finder follows the events through the run. Most runs never need it.
	finder func() *eventpath.Finder
}

// stepSpan is the part of a history that belongs to one step of the workload. It lasts from the step's call to the
// app until the next step's call. In the batch run, all steps share one span.
type stepSpan struct {
	startIndex, endIndex int // indexes into the history
	workload             []scenario.Step
}

func parseRecording(rec Recording) *parsedRun {
	t := history.ReadTraffic(rec.History)
	r := &parsedRun{Run: rec.Run, traffic: t, exchanges: t.Completed, steps: stepSpans(rec.Run.Scenario, t), hasReplicas: map[faults.Role]bool{}}
	r.finder = sync.OnceValue(func() *eventpath.Finder { return eventpath.NewFinder(t.View) })
	r.publisherRole = r.findPublisher()
	for _, e := range r.exchanges {
		r.hasReplicas[e.Process()] = r.hasReplicas[e.Process()] || e.Link.Index > 0
		r.usesReplicationStream = r.usesReplicationStream || e.Kind == label.KindXLogData
	}
	return r
}

// findPublisher follows an event only if a consumer has published one, because few runs need that work.
func (r *parsedRun) findPublisher() faults.Role {
	isOfConsumer := func(x *history.Exchange) bool { return x.IsPublish() && x.Role() == faults.Consumer }
	if r.exchanges.Any(isOfConsumer) && history.IsRelayedByConsumer(r.finder().LearnedHops()) {
		return faults.Consumer
	}
	return r.traffic.View.Publisher()
}

// parseForOptions is [parseRecording] for the user's options. In a filter such as "commit" #2, the number counts all commits.
func parseForOptions(rec Recording, o Options) *parsedRun {
	run := parseRecording(rec)
	if strings.Contains(o.PointFilter, `commit" #`) || strings.Contains(o.PointFilter, `rollback" #`) {
		for _, e := range slices.Concat(run.traffic.All, run.exchanges) {
			e.Of = faults.Access{}
		}
	}
	return run
}

// stepSpans splits a history into one span per workload step, at each step's first call to the app. It returns nil
// if a step made no call.
func stepSpans(s scenario.Scenario, t *history.Traffic) (spans []stepSpan) {
	for _, step := range s.Workload {
		i := slices.IndexFunc(t.View.Calls, func(e *history.Event) bool { return e.Call.Order == firstOrder(step) })
		if i < 0 {
			return nil
		}
		from := t.View.IndexOf(t.View.Calls[i])
		if len(spans) > 0 {
			spans[len(spans)-1].endIndex = from
		}
		spans = append(spans, stepSpan{startIndex: from, endIndex: len(t.View.Events), workload: []scenario.Step{step}})
	}
	if len(spans) > 0 && s.Pace == scenario.Batch {
		return []stepSpan{{startIndex: spans[0].startIndex, endIndex: len(t.View.Events), workload: s.Workload}}
	}
	if len(spans) > 0 {
		// A cell in the first step also places all later orders. If the cell's fault hits a relay, these orders
		// are placed immediately.
		spans[0].workload = s.Workload
	}
	return spans
}

func firstOrder(step scenario.Step) string {
	switch {
	case step.Place != nil:
		return step.Place.Order
	case step.Abort != nil:
		return step.Abort.Order
	case step.Do != nil:
		return manifest.TokenOf(step.Do.Operation, step.Do.Order, 1)
	}
	return firstOrder(step.Apart()[0])
}

// isFromOneOfSeveralRelays reports whether the exchange belongs to a relay that has several replicas. A fault at such
// an exchange matches any replica (relay.*).
func (r *parsedRun) isFromOneOfSeveralRelays(e *history.Exchange) bool {
	return e.Link.Is(faults.Relay) && r.hasReplicas[faults.Relay]
}

// faultPoint returns the point for a moment of the exchange. If the exchange belongs to one of several relays, the
// point matches any relay.
func (r *parsedRun) faultPoint(e *history.Exchange, m faults.Moment) *faults.Point {
	return e.Point(m, r.isFromOneOfSeveralRelays(e))
}

// exchangeIndexOf returns the index of the exchange that a point names, or -1.
func (r *parsedRun) exchangeIndexOf(p faults.Point) int {
	return slices.IndexFunc(r.exchanges, func(e *history.Exchange) bool { return e.IsNamedBy(p) })
}

// servesOrder reports whether the exchange of a point names an order. A fault before a poll may as well hit an earlier poll.
func (r *parsedRun) servesOrder(p faults.Point) bool {
	i := r.exchangeIndexOf(p)
	if i < 0 {
		return false
	}
	e := r.exchanges[i]
	return e.HasVisibleEffect() && slices.Contains(e.Moments(), p.Moment) && len(r.traffic.View.OrdersOf(e)) > 0
}

// seriesAt returns what exchange i has in common with the same step for other orders.
func (r *parsedRun) seriesAt(i int) history.Series {
	e := r.exchanges[i]
	return history.Series{Role: e.Program(), Server: e.Link.Server, Label: r.distinctLabelAt(i)}
}

// distinctLabelAt returns the label of exchange i. For a commit it appends the label of the previous statement, to
// tell the commits of different transactions apart.
func (r *parsedRun) distinctLabelAt(i int) label.Label {
	e := r.exchanges[i]
	if e.Kind != label.KindCommit {
		return e.Label
	}
	if before := r.exchanges[:i].Last(func(x *history.Exchange) bool { return x.Link == e.Link && x.Conn == e.Conn }); before != nil {
		return "commit " + before.Label
	}
	return "commit "
}

// overlapStartIndex returns the history index at which the workload step with the two overlapping orders begins.
// It returns 0 for any run other than the overlap run.
func (r *parsedRun) overlapStartIndex() int {
	i := slices.IndexFunc(r.Scenario.Workload, func(s scenario.Step) bool { return len(s.Overlap) > 0 })
	if r.Name != RunOverlap || i < 0 || i >= len(r.steps) {
		return 0
	}
	return r.steps[i].startIndex
}

// skipOtherOrders returns the history index from which to look for the commit of a call. That need not be the app's next commit,
// because a relay inside the app may mark another order first.
func (r *parsedRun) skipOtherOrders(callIndex int) int {
	view := r.traffic.View
	for _, tx := range view.Commits() {
		if tx.Names(view.Events[callIndex].Call.Order) && tx.CommittedBy.ArrivedFrom(faults.App) {
			return max(callIndex, view.IndexOf(tx.CommittedBy.Request))
		}
	}
	return callIndex
}

// overlapCommits returns the commits of the two orders of the overlap run. The late commit belongs to the order
// that began first. Both results are nil for any other run. A result is also nil if the app does not commit that
// transaction itself.
func (r *parsedRun) overlapCommits() (late, early *history.CommitPoints) {
	start, view := r.overlapStartIndex(), r.traffic.View
	if start == 0 {
		return nil, nil
	}
	lateApp := view.Events[start].Call.Instance
	late = r.traffic.NextCommit(r.skipOtherOrders(start), lateApp)
	for _, e := range view.Calls {
		if i := r.traffic.View.IndexOf(e); i > start && e.Call.Instance != lateApp {
			return late, r.traffic.NextCommit(r.skipOtherOrders(i), e.Call.Instance)
		}
	}
	return late, nil
}

// commitOfSecondStep returns the commit of the second step of the workload, or nil.
func (r *parsedRun) commitOfSecondStep() *history.CommitPoints {
	if len(r.steps) < 2 {
		return nil
	}
	return r.traffic.NextCommit(r.skipOtherOrders(r.steps[1].startIndex), "")
}

// firstFiredFault returns the link on which the first fault fired, and the fault's index in the history. For a
// fault on a process, the link has no server.
func (r *parsedRun) firstFiredFault() (on faults.Link, index int, fired bool) {
	if len(r.traffic.View.FiredFaults) == 0 {
		return on, 0, false
	}
	e := r.traffic.View.FiredFaults[0]
	instance, err := faults.ParseInstance(history.InstanceOf(e.Fault.On))
	return instance.To(history.ExactServerOf(e.Fault.On)), r.traffic.View.IndexOf(e), err == nil
}
