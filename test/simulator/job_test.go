package simulator

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/targets"
)

// ErrEndless says that a trial went on for longer than anybody would wait.
var ErrEndless = errors.New("the trial does not end")

// Job plays the trials of an outbox in place of real processes and servers. It is a sweep.Job.
type Job struct {
	Outbox Outbox
	Target targets.Target
	Clock  *trial.ClockChoice
	// OnTrial is told of each trial.
	OnTrial func(trial.Outcome, error)
	// NewRequest is needed only for the trials of routes.
	NewRequest func(*route.Route) *request

	// standing is the world that the last trial has left running, or nil.
	standing *world
}

// WhyNotApplicable says which part of a scenario the model lacks, or returns "".
func (j *Job) WhyNotApplicable(s scenario.Scenario) string {
	for _, f := range s.AllFaults() {
		if f.Do != faults.Kill && f.Do != faults.Cut {
			return "the model has only kills and cuts"
		}
		if f.At == nil || f.On != (faults.Link{}) || len(f.Drop) > 0 {
			return "the model injects a fault only where its point is"
		}
	}
	return ""
}

// Execute plays one trial.
func (j *Job) Execute(_ context.Context, s scenario.Scenario, baseline *history.Baseline, o trial.Options) (trial.Outcome, error) {
	target, next := j.Target, newWorld(j.Outbox)
	if next.canSkip = !o.RealClock && j.Clock.WhyReal() == ""; o.Route != nil {
		target, next.request = o.Route.Target(target), j.NewRequest(o.Route.Route)
	}
	t := &playedTrial{options: o, world: next, keepsSystem: o.System != trial.BootAndEnd && trial.CanShareSystem(target, s)}
	isInStandingSystem := j.takeSystem(t, s)
	t.isInStandingSystem, t.leases.IsStrict = isInStandingSystem, o.KeepsLeases
	limits := trial.LimitsFor(target, s, o)
	head := &history.Trial{
		Version: history.Version, Target: j.Target.Name, Consumers: []string{consumerName}, Promise: limits.DeadlineForProof(), OrderTable: "orders",
		Pending: j.Outbox.HasPendingQuery, Roles: []string{targets.RoleApp, targets.RoleRelay, targets.RoleConsumer}, Baseline: baseline, Waits: &limits.Waits,
	}
	if j.Outbox.Outputs != OnlyRow {
		head.Called = []history.Destination{{Server: faults.DestinationNamed(hookName), Kind: brokers.HTTP}}
	}
	if o.Route != nil {
		t.useRoute(target, head)
	}
	trial.WriteScenarioToHeader(head, s)
	t.record(history.Event{Kind: history.KindTrial, Trial: head})
	t.inheritStartups()
	t.playSegments(s.All())
	if t.keepsSystem = t.keepsSystem && t.suspendForNextTrial(); t.keepsSystem {
		j.standing = t.world
	}
	t.finish(s)
	head.Orders = append(head.Orders, t.extraOrders...)
	out := trial.Outcome{History: t.events, WasEventPassedOver: t.wasEventPassedOver}
	out.HasSeemedLost, out.IsFromStandingSystem, out.Stray = t.hasSeemedLost, isInStandingSystem, t.findStray(isInStandingSystem)
	j.OnTrial(out, t.err)
	return out, t.err
}

// playedTrial does to a world what package trial does to real processes.
type playedTrial struct {
	*world
	options trial.Options

	extraOrders        []string
	wasEventPassedOver bool
	hasSeemedLost      bool
	isInStandingSystem bool
	hasRestarted       bool
	keepsSystem        bool
	isAtRest           bool
	err                error
}

func (t *playedTrial) playSegments(all []scenario.Segment) {
	var last outlook.Outlook
	for i, s := range all {
		t.playSegment(i, s)
		last = t.wait(outlook.ForVerdict)
		if !last.IsComplete || last.Drain.Restless != "" || t.hasUnfiredFault() {
			break
		}
	}
	if last.Step == outlook.GiveUp && !last.IsAnythingMissing {
		t.record(history.Event{Kind: history.KindProblem, Problem: last.Why})
	}
	t.record(history.Event{Kind: history.KindDrain, Drain: &last.Drain})
	t.isAtRest = trial.IsAtRest(last.Drain, last.IsComplete, t.hasRestarted)
}

func (t *playedTrial) playSegment(index int, s scenario.Segment) {
	if s.Pace.PilesUpOrders() {
		t.kill(faults.Relay)
	} else {
		t.start(faults.Relay)
	}
	t.start(faults.App)
	if t.start(faults.Consumer); index > 0 {
		t.record(history.Event{Kind: history.KindSegment, Segment: index})
	}
	t.arm(s.Faults, index == 0)
	if t.awaitApp(); index == 0 && t.keepsSystem {
		t.rememberStartups(s.Pace)
	}
	awaitsPoll := !s.Pace.PilesUpOrders() && (t.options.WaitForFirstPoll || !t.fold.Limits.HasFaults)
	for since := t.now; awaitsPoll && !t.fold.Pace().HasFirstPollPassed(since, t.now); {
		t.passTime()
	}
	for i, step := range s.Workload {
		if t.place(*step.Place); s.Pace.WaitsBetweenSteps() && i < len(s.Workload)-1 {
			t.wait(outlook.ForNextStep)
		}
	}
	t.start(faults.Relay)
}

func (w *world) awaitApp() {
	for !w.processes[faults.App].isReady {
		w.passRealTime()
	}
}

func (w *world) place(o scenario.Order) {
	w.call(history.Call{Order: o.Order, Customer: o.Customer, Operation: w.operation}, func(t *thread) bool { return serveOrder(t, o.Order) })
}

// call lets the app serve a request, and waits for its answer or its death.
func (w *world) call(c history.Call, serve func(*thread) bool) {
	w.awaitApp()
	app, answer, hasEnded := w.processes[faults.App], history.Answer{Op: history.OpPlace, Order: c.Order, Outcome: history.Unknown}, false
	c.Op, c.Instance = history.OpPlace, app.instance.String()
	w.record(history.Event{Kind: history.KindCall, Call: &c})
	w.spawn(app, func(t *thread) {
		defer func() { hasEnded = true }()
		if serve(t) {
			answer.Outcome = history.OK
		}
	})
	for !hasEnded {
		next, _ := w.nextThread()
		w.run(next)
	}
	w.record(history.Event{Kind: history.KindAnswer, Answer: &answer})
}

// wait does what the outlook says until the wait is over.
func (t *playedTrial) wait(purpose outlook.Purpose) outlook.Outlook {
	const patience, mostMessages = time.Hour, 2000
	for begin := t.realTime(); t.realTime()-begin < patience && len(t.stream) < mostMessages; {
		t.readLedgers(false)
		t.forceRedeliveryIfDue()
		o := t.fold.Ask(outlook.Question{Purpose: purpose, Now: t.now, HasUnfiredFault: t.hasUnfiredFault()})
		if t.hasSeemedLost = t.hasSeemedLost || o.SeemsLost; t.shortenWaits(o) {
			continue
		}
		if t.wasEventPassedOver = t.wasEventPassedOver || o.IsPassedOver; o.Step == outlook.Wait {
			t.passTime()
			continue
		}
		if purpose == outlook.ForVerdict && o.Probe.Kind != history.ProbeTime {
			t.disarm()
		}
		if t.now += time.Microsecond; o.Step != outlook.Probe {
			return o
		}
		t.hasRestarted = t.hasRestarted || o.Probe.Kind == history.ProbeRestart
		t.probe(o)
	}
	t.err = ErrEndless
	return outlook.Outlook{Step: outlook.GiveUp, Drain: history.Drain{Basis: history.BasisNone}}
}

func (t *playedTrial) shortenWaits(o outlook.Outlook) bool {
	shortens := !t.fold.Limits.Recheck && t.options.ShortensWaitsAt(o, t.isInStandingSystem)
	if shortens {
		t.record(history.Event{Kind: history.KindShortened})
	}
	return shortens
}

func (w *world) forceRedeliveryIfDue() {
	if !w.fold.ShouldForceRedelivery(w.now, false) {
		return
	}
	w.record(history.Event{Kind: history.KindRedelivery})
	for _, e := range w.stream {
		e.redeliverAt = min(e.redeliverAt, w.realTime()+outlook.ForcedRedeliveryDelay)
	}
}

func (w *world) end() {
	for _, role := range faults.Roles() {
		w.kill(role)
	}
	w.stopThreads(func(*thread) bool { return true })
}

// finish stops everything unless the system stands, and reads the ledgers for the last time.
func (t *playedTrial) finish(s scenario.Scenario) {
	w := t.world
	if w.recordLedger(history.Ledger{Name: history.LedgerBackends}); !t.keepsSystem {
		w.end()
	}
	for i, f := range s.AllFaults() {
		if i >= len(w.faults) || !w.faults[i].hasFired {
			w.record(history.Event{Kind: history.KindFault, Fault: &history.Fault{Index: i, What: history.FaultNotFired, Text: f.String(), Why: "its point did not pass"}})
		}
	}
	w.record(history.Event{Kind: history.KindQuiesced})
	w.changed = allLedgers
	if w.readLedgers(true); w.request != nil {
		w.finishRoute()
	}
	w.recordLedger(history.Ledger{Name: history.LedgerCommits, Final: true, Commits: slices.Clip(w.commits)})
	w.record(history.Event{Kind: history.KindEnd})
}
