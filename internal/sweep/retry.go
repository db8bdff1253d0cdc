package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// MaxTries is how often a trial is attempted while the servers fail.
const MaxTries = 3

// trialPurpose says why a trial is executed. The purpose decides which outcomes lead to a retry.
type trialPurpose int

const (
	purposeGeneral   trialPurpose = iota // the caller accepts any verdict
	purposeRecording                     // the trial is a fault-free run, from which cells are planned
	purposeSweep                         // the trial tests a cell, whose fault must fire
	purposeHazard                        // like purposeSweep, but the cell follows a hazard, so its waits are never shortened
	purposeChain                         // the trial tests several cells, and the caller splits it if it does not pass
	purposeExplore                       // the trial executes a random scenario, whose faults need not fire
	purposeReplay                        // the trial executes a scenario that the user has given
	purposeIncident                      // the trial executes a variant of an incident, whose faults must fire
)

func (p trialPurpose) testsOneCell() bool { return p == purposeSweep || p == purposeHazard }

// isChain reports whether the scenario's segments can be tried again one by one. The segments of an incident, or of the
// user's own scenario, make up one story.
func (p trialPurpose) isChain(s scenario.Scenario) bool {
	return len(s.Segments) > 0 && p != purposeIncident && p != purposeReplay && !p.testsOneCell()
}

// executeWithRetries executes a scenario and judges it. A trial is fast: it takes the shortcuts of [Run.fastOptions]. If its result
// is doubtful, it is repeated once as proof, without them. A violation that the harness's handling of time may have caused is then
// confirmed in real time.
func (w Worker) executeWithRetries(ctx context.Context, s scenario.Scenario, p trialPurpose, given trial.Options) (triage.Trial, error) {
	r := w.run
	// A fault that is meant for an event must not hit a heartbeat. Recordings and the faults that are planned from them
	// count alike. Any other faults keep the numbers that they were written with.
	if len(s.AllFaults()) == 0 || p != purposeReplay && p != purposeGeneral {
		s.CountOnlyEvents = r.Target.Event.ExcludesMessages()
	}
	o := r.fastOptions(s, p, given)
	t, err := w.executeOnWorkingServers(ctx, s, o)
	if err == nil && r.isDoubtful(t, p, o) {
		r.Options.Log.Debug("trial repeated as proof", "faults", t.Describe("trial"), "verdict", t.Judgement.Verdict, "why", t.UnknownReasons())
		o = proofOptions(t, p, given)
		t, err = w.executeOnWorkingServers(ctx, s, o)
	}
	if err == nil && o.RealTime.For == 0 && r.needsRealWait(t) {
		r.Options.Log.Debug("trial repeated with a wait in real time", "why", t.UnknownReasons())
		o = proofOptions(t, p, given)
		o.RealTime = t.Judgement.RealTimeToConfirm
		t, err = w.executeOnWorkingServers(ctx, s, o)
	}
	if err == nil && p != purposeChain {
		t, err = w.confirmOnRealClock(ctx, s, o, t)
	}
	if err == nil {
		r.learnFrom(t, p, o)
	}
	return t, err
}

// executeOnWorkingServers returns the first attempt in which the servers did not fail, or else the last.
func (w Worker) executeOnWorkingServers(ctx context.Context, s scenario.Scenario, o trial.Options) (t triage.Trial, err error) {
	for try := 1; try <= MaxTries; try++ {
		if t, err = w.attempt(ctx, s, o); err != nil || t.InfraErr == nil {
			return t, err
		}
		w.run.Options.Log.Warn("a trial could not be carried out", "faults", t.Describe("trial"), "try", try, "error", t.InfraErr)
	}
	return t, w.checkServers(ctx, t)
}

func (w Worker) attempt(ctx context.Context, s scenario.Scenario, o trial.Options) (triage.Trial, error) {
	out, err := w.executeOnce(ctx, s, o)
	if out.OrdersFailedToOverlap { // the job has only now learned which request commits an order
		out, err = w.executeOnce(ctx, s, o)
	}
	return w.judgeAttempt(ctx, s, o, out, err)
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
		if failed, err = w.attempt(ctx, failed.Scenario.Calm(), trial.Options{}); ctx.Err() != nil {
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
