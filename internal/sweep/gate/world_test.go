package gate

import (
	"errors"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// trait makes a trial differ from a pass in which the fault has fired.
type trait func(*Trial)

type traits = []trait

func has(events ...history.Event) trait {
	return func(t *Trial) { t.History = append(t.History, events...) }
}

func violates(property string, v properties.Violation) trait {
	return func(t *Trial) {
		t.Judgement.Verdict = properties.Fail
		t.Judgement.Results = append(t.Judgement.Results, properties.Result{Property: property, Claimed: true, Verdict: properties.Fail, Violations: []properties.Violation{v}})
	}
}

// declines makes a consumer write the status failed for an order, in place of its effect.
func declines(order string) trait {
	return func(t *Trial) {
		id := fmt.Sprintf("%p %s", t, order) // each trial has other ids
		violates(properties.AppliedOnce, properties.Violation{Outcome: history.Lost, Consumer: "billing", Order: order, EventID: id})(t)
		effect := history.Effect{EventID: id, Consumer: "billing", Instead: "set payments.status = failed"}
		has(history.Event{Ledger: &history.Ledger{Name: history.LedgerApplied, Applied: []history.Effect{effect}}})(t)
	}
}

func key(role string, ttl *time.Duration) trait {
	return has(history.Event{Wire: &history.Wire{Link: role + ".0/broker", What: history.WireRequest, Bucket: "locks", TTL: ttl}})
}

func held(b history.Backlog) trait {
	return has(history.Event{Ledger: &history.Ledger{Name: history.LedgerBroker, Broker: []history.Backlog{b}, AckTimeout: 30 * time.Second}})
}

func skipsAt(at time.Duration) trait {
	return func(t *Trial) {
		if !t.Options.RealClock {
			has(history.Event{At: at, Clock: &history.ClockSkip{By: time.Second}})(t)
		}
	}
}

var (
	loses      = violates(properties.NoLostEvent, properties.Violation{Outcome: history.Lost})
	ghost      = violates(properties.NoGhostEvent, properties.Violation{})
	noEffect   = violates(properties.AppliedOnce, properties.Violation{Outcome: history.Stuck, Consumer: "billing"})
	skips      = skipsAt(time.Second)
	locks      = key("relay", new(30*time.Second))
	probed     = has(history.Event{Probe: &history.Probe{Kind: history.ProbeTime}})
	loops      = has(history.Event{Drain: &history.Drain{Looping: "relay.0"}})
	longOutage = has(history.Event{At: faults.MinLongOutage, Fault: &history.Fault{What: history.FaultHealed}})
	elapses    = has(history.Event{Fault: &history.Fault{What: history.FaultHealed, OnClock: true}})
)

func open(t *Trial)      { t.Judgement.Verdict = t.Judgement.Verdict.Worse(properties.UnknownResult) }
func spoiled(t *Trial)   { t.NeedsRealClock = !t.Options.RealClock }
func noOverlap(t *Trial) { t.OrdersFailedToOverlap = true }
func wellKnown(t *Trial) { t.IsWellKnown = true }

func strays(t *Trial) {
	if t.IsFromStandingSystem {
		t.Stray = trial.DidLess
	}
}

func seemsLost(t *Trial) { t.HasSeemedLost = true }

func givesUpWaits(t *Trial) {
	t.HasSeemedLost, t.IsShortened = true, t.Options.MayShortenWaits != nil
}

func missesFaultOfClerk(receiver string) trait {
	return func(t *Trial) {
		missesFault(t)
		at := faults.Point{Link: faults.ConsumerNamed("clerk").Instance(0).To(faults.Broker), Label: "ack"}
		t.Scenario.Faults = []faults.Fault{{At: &at, Do: faults.Kill}}
		has(history.Event{Wire: &history.Wire{Link: "consumers." + receiver + ".0/broker", Label: "deliver", Order: "o1", EventID: "e1"}})(t)
	}
}

func missesFault(t *Trial) {
	open(t)
	t.History = t.History[:1]
}

func stallsOnSilence(t *Trial) {
	t.Judgement.Results = append(t.Judgement.Results, properties.Result{
		Property: properties.SurvivesSilentConnections, Warning: true, Verdict: properties.Fail, Violations: []properties.Violation{{Outcome: history.Stalled}},
	})
}

func broken(t *Trial) {
	t.InfraErr, t.Judgement = errors.New("no broker"), properties.Judgement{Verdict: properties.UnknownResult}
}

func moved(t *Trial) {
	open(t)
	t.Judgement.RealTimeToConfirm = history.RealWait{Role: faults.Relay, For: time.Minute}
}

func hastened(fault faults.Kind) func(*Trial) {
	return func(t *Trial) {
		t.Scenario.Faults = []faults.Fault{{Do: fault, On: faults.Consumer.Instance(0).To(faults.Postgres)}}
		has(history.Event{Drain: &history.Drain{Hastened: time.Second}})(t)
	}
}

func redelivered(t *Trial) {
	open(t)
	has(history.Event{Drain: &history.Drain{Hastened: time.Second}})(t)
	t.Judgement.Results = append(t.Judgement.Results, properties.Result{Property: properties.AppliedOnce, Verdict: properties.UnknownResult})
}

// play does what the gate says. It stops after more trials than the gate may ask for.
func play(q Question, traitsOf func(n int) traits) (d Decision, trials []Trial) {
	q.Scenario.Faults = []faults.Fault{{Do: faults.Kill}}
	for d = Decide(q, nil); d.Step == Execute && len(trials) <= MaxTries*len(rules()); d = Decide(q, trials) {
		t := Trial{Options: d.Options, Reason: d.Reason}
		t.Scenario, t.IsFromStandingSystem, t.Judgement.Verdict = d.Scenario, d.Options.System == trial.ReuseSystem, properties.Pass
		t.History = []history.Event{
			{Kind: history.KindTrial, Trial: &history.Trial{Roles: []string{"app", "relay", "consumer"}}},
			{Kind: history.KindFault, Fault: &history.Fault{Do: string(faults.Kill), What: history.FaultFired}},
		}
		for _, change := range traitsOf(len(trials)) {
			change(&t)
		}
		trials = append(trials, t)
	}
	return d, trials
}
