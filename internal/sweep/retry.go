package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// MaxTries is the maximum number of attempts at a trial for one kind of problem. The problems are a server
// failure, a fault that does not fire, and a request that a client abandons during a recording.
const MaxTries = 3

// trialPurpose says why a trial is executed. The purpose decides which outcomes lead to a retry.
type trialPurpose int

const (
	purposeGeneral     trialPurpose = iota // the caller accepts any verdict
	purposeRecording                       // the trial is a fault-free run, from which cells are planned
	purposeSweep                           // the trial tests a cell, whose fault must fire
	purposeHazard                          // like purposeSweep, but the cell follows a hazard, so its waits are never shortened
	purposeChain                           // the trial tests several cells, and the caller splits it if it does not pass
	purposeExplore                         // the trial executes a random scenario, whose faults need not fire
	purposeReplay                          // the trial executes a scenario that the user has given
	purposeIncident                        // the trial executes a variant of an incident, whose faults must fire
	purposeHealthCheck                     // the trial has no faults and checks whether the servers still work
)

func (p trialPurpose) testsOneCell() bool { return p == purposeSweep || p == purposeHazard }

// isChain reports whether the scenario's segments can be tried again one by one. The segments of an incident, or of the
// user's own scenario, make up one story.
func (p trialPurpose) isChain(s scenario.Scenario) bool {
	return len(s.Segments) > 0 && p != purposeIncident && p != purposeReplay && !p.testsOneCell()
}

// executeWithRetries executes a scenario and judges it. It returns the last attempt.
// No other function retries trials, except for the one case of [mayComeFromOverload].
//
// A round of attempts ends with a judgement. Within a round, a trial is retried:
//   - after the servers failed, MaxTries-1 times;
//   - after a violation that moved timestamps may have caused, once, with a wait in real time;
//   - after the database's time was moved early and the trial did not pass, once;
//   - after a forced early redelivery left a consumer's verdict unknown, once.
//
// A new round starts:
//   - after a trial with shortened waits gave a result that must be confirmed with full waits, once;
//   - after a cell's fault did not fire or its verdict was unknown, MaxTries-1 times;
//   - after a recording's verdict was unknown, once, or a client gave up a request, MaxTries-1 times;
//   - after a replay's fault did not fire, once;
//   - after an incident's verdict was unknown, once, unless the target rules its fault out.
//
// So there are at most 4 rounds, each with at most 6 attempts and one health check. If two
// transactions did not overlap as planned, the attempt is repeated once, and the two count as one attempt.
func (w Worker) executeWithRetries(ctx context.Context, s scenario.Scenario, p trialPurpose, o trial.Options) (triage.Trial, error) {
	r := w.run
	// A fault that is meant for an event must not hit a heartbeat. Recordings and the faults that are planned from them
	// count alike. Any other faults keep the numbers that they were written with.
	if len(s.AllFaults()) == 0 || p != purposeReplay && p != purposeGeneral {
		s.CountOnlyEvents = r.Target.Event.ExcludesMessages()
	}
	// If similar faults have already caused well-known violations, this trial may report a missing event after a
	// much shorter wait.
	shortWaits := (p == purposeSweep || p == purposeExplore) && r.Findings.ExpectsViolation(s, p == purposeExplore)
	o.IsRecheck = o.IsRecheck || shortWaits
	// A target with a lease would otherwise spend ten deadlines in each trial that interrupts its work.
	o.MoveTimeEarly = (p.testsOneCell() || p == purposeChain || p == purposeIncident) && !shortWaits && (r.hasSeenLateDelivery.Load() || r.hasWaitedOutLease.Load())
	overlapRetried, serverFailures, rounds, retries := false, 0, 0, 0
	readsControls := o.ReadsControls
	for {
		o.ReadsControls = readsControls // a retry begins with new options
		out, err := w.executeOnce(ctx, s, o)
		// The two transactions did not overlap as planned. The failed attempt has shown which request commits an
		// order, so try once more.
		if overlapRetried = out.OrdersFailedToOverlap && !overlapRetried; overlapRetried {
			continue
		}
		t, err := w.judgeAttempt(ctx, s, o, out, err)
		switch {
		case err != nil || p == purposeHealthCheck:
			return t, err
		case t.InfraErr != nil:
			serverFailures++
			r.Options.Log.Warn("a trial could not be carried out", "faults", t.Describe("trial"), "try", serverFailures, "error", t.InfraErr)
			if serverFailures < MaxTries {
				continue
			}
			if err := w.checkServers(ctx, t); err != nil {
				return t, err
			}
		case o.RealTime.For == 0 && t.Judgement.RealTimeToConfirm.For > 0 && !r.Target.Drain.IsStated():
			o.RealTime, o.MoveTimeEarly, o.TreatDeliveryAsOverdue = t.Judgement.RealTimeToConfirm, false, true
			r.Options.Log.Debug("trial retried with a wait in real time", "why", t.UnknownReasons())
			continue
		case o.MoveTimeEarly && needsRetryWithFullWait(t, p):
			o.MoveTimeEarly, o.TreatDeliveryAsOverdue = false, true
			r.Options.Log.Debug("trial retried with the full wait before the time is moved", "why", t.UnknownReasons())
			continue
		case !o.UseFullAckTimeout && needsRetryWithFullAckTimeout(t, p):
			o.UseFullAckTimeout, o.TreatDeliveryAsOverdue = true, true
			r.Options.Log.Debug("trial retried with the consumers' full ack wait", "why", t.UnknownReasons())
			continue
		}

		if p != purposeChain && !o.IsRecheck {
			if t, err = w.confirmOnRealClock(ctx, s, o, t); err != nil {
				return t, err
			}
		}
		verdict := t.Judgement.Verdict
		unknown := verdict == properties.UnknownResult
		switch rounds++; {
		case rounds == 1 && shortWaits && !r.Findings.AcceptsShortenedTrial(t, p == purposeExplore):
			o = trial.Options{TreatDeliveryAsOverdue: true}
		case whyFaultIsImpossible(t) != "", o.RealTime.For > 0 && t.Judgement.RealTimeToConfirm.For > 0: // another attempt would end in the same way
			r.learnFrom(t, p, o)
			return t, nil
		case p.testsOneCell() && retries < MaxTries-1 && t.InfraErr == nil && verdict != properties.Fail && (unknown || !t.AllFaultsFired()):
			// If the fault did not fire, the next round starts the target in the same way as the recorded run did.
			o, retries = trial.Options{WaitForFirstPoll: o.WaitForFirstPoll || !t.AllFaultsFired(), TreatDeliveryAsOverdue: t.AllFaultsFired()}, retries+1
		case p == purposeRecording && rounds == 1 && unknown && !isDiagnosisCertain(findFailedDoctorStep(r.Target, t)):
			// The target's own timeouts may have expired while the machine was busy for a moment.
			o = trial.Options{}
		case p == purposeRecording && retries < MaxTries-1 && verdict == properties.Pass && plan.HasRetriedRequest(t.History):
			// Record again, because the planner would create no cells for the request that the client abandoned.
			o, retries = trial.Options{}, retries+1
		case p == purposeReplay && rounds == 1 && unknown && t.InfraErr == nil && !t.AllFaultsFired():
			o = trial.Options{WaitForFirstPoll: true}
		case p == purposeIncident && rounds == 1 && unknown && t.InfraErr == nil:
			o = trial.Options{WaitForFirstPoll: !t.AllFaultsFired(), TreatDeliveryAsOverdue: t.AllFaultsFired()}
		default:
			r.learnFrom(t, p, o)
			return t, nil
		}
		serverFailures = 0
		r.Options.Log.Debug("trial retried", "faults", t.Describe("trial"), "verdict", verdict, "why", t.UnknownReasons())
	}
}

// mayComeFromOverload reports whether a fault-free run may have ended as it did only because other trials kept the
// machine busy: the target missed one of its timeouts, or the verdict is unknown. The sweep then records the run once
// more while nothing else runs. The first recording has passed alone, so the target is known to work.
func mayComeFromOverload(t triage.Trial, err error) bool {
	_, isTargetErr := errors.AsType[*trial.TargetError](err)
	return isTargetErr || err == nil && t.Judgement.Verdict == properties.UnknownResult
}

// checkServers handles a trial in which Postgres or the broker has failed in every attempt. It returns an error if
// the servers also fail without the trial's faults, because then no trial can work.
func (w Worker) checkServers(ctx context.Context, failed triage.Trial) (err error) {
	if len(failed.Scenario.AllFaults()) > 0 {
		if failed, err = w.executeWithRetries(ctx, failed.Scenario.Calm(), purposeHealthCheck, trial.Options{}); ctx.Err() != nil {
			return err
		}
		// If the error comes from the target, Postgres and the broker are still working.
		if err != nil || failed.InfraErr == nil {
			return nil
		}
	}
	return fmt.Errorf("trials can no longer be carried out, not even one without a fault, though each was tried %d times: check that PostgreSQL and the broker run and answer, and that the disk is not full: %w",
		MaxTries, failed.InfraErr)
}

// learnFrom keeps what the last attempt at a trial shows about the target, apart from its verdicts.
func (r *Run) learnFrom(t triage.Trial, p trialPurpose, o trial.Options) {
	if t.IsShortened || t.InfraErr != nil {
		return // with a fifth of the deadline, an event that is on time may seem late
	}
	isLate := func(n properties.Note) bool { return n.Outcome == properties.Late }
	if p == purposeIncident { // the other notes hold only for the variant, and are shown beside it
		t.Judgement.Notes = slices.DeleteFunc(slices.Clone(t.Judgement.Notes), func(n properties.Note) bool { return !isLate(n) })
	}
	if o.MoveTimeEarly && !r.hasSeenLateDelivery.Load() { // with the full wait, the event might have come in time
		t.Judgement.Notes = slices.DeleteFunc(slices.Clone(t.Judgement.Notes), isLate)
	}
	r.notes.addTrial(t)
	if t.Judgement.Verdict == properties.Pass && t.WasEventPassedOver {
		r.hasWaitedOutLease.Store(true)
	}
	if t.Judgement.Verdict == properties.Pass && slices.ContainsFunc(t.Judgement.Notes, isLate) {
		r.hasSeenLateDelivery.Store(true)
	}
}

// needsRetryWithFullWait reports whether a trial that moved the database's time early must not be the last attempt.
// Only its pass counts. A chain that has nothing to report needs no retry, because its cells are executed again anyway.
func needsRetryWithFullWait(t triage.Trial, p trialPurpose) bool {
	moved := slices.ContainsFunc(t.History, func(e properties.Event) bool { return e.Probe != nil && e.Probe.Kind == history.ProbeTime })
	passed := t.Judgement.Verdict == properties.Pass && !triage.HasWarning(t.Judgement)
	isOnlySplit := p.isChain(t.Scenario) && !t.TargetMisbehaved && len(triage.ViolatedProperties(t.Judgement)) == 0
	return moved && !passed && !isOnlySplit
}

// needsRetryWithFullAckTimeout reports whether a consumer's verdict is unknown only because the harness forced an early
// redelivery. It returns false for a chain, because a chain would wait for many acknowledgement timeouts. The
// cells of a chain that does not pass get separate trials anyway.
func needsRetryWithFullAckTimeout(t triage.Trial, p trialPurpose) bool {
	open := slices.ContainsFunc(t.Judgement.Results, func(p properties.Result) bool {
		judgesEffects := p.Property == properties.AppliedOnce || p.Property == properties.NoStall || p.Property == properties.SurvivesSilentConnections
		return judgesEffects && p.Verdict == properties.UnknownResult
	})
	return open && !p.isChain(t.Scenario) && slices.ContainsFunc(t.History, func(e properties.Event) bool {
		return e.Drain != nil && e.Drain.Hastened > 0 && e.Drain.Hastened <= history.MaxRedeliveryWait
	})
}

func isDiagnosisCertain(step *diagnosis.Step) bool { return step != nil && step.Certain }
