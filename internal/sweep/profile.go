package sweep

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// This file defines the two profiles of a trial: fast, and proof.

// fastOptions adds the shortcuts that the run has earned so far. A fast trial also forces redeliveries, and places its first
// order at once.
func (r *Run) fastOptions(s scenario.Scenario, p trialPurpose, o trial.Options) trial.Options {
	// After similar faults have caused a known violation, a much shorter wait shows it again.
	if (p.mayShortenWaits() || p == purposeChain) && r.Findings.ExpectsViolation(s, p == purposeExplore) {
		o.IsRecheck = true
		return o
	}
	// A target with a lease would otherwise spend ten deadlines in each trial that interrupts its work.
	hasLease := r.hasSeenLateDelivery.Load() || r.hasWaitedOutLease.Load()
	isPlanned := p.testsOneCell() || p == purposeChain || p == purposeIncident
	o.MoveTimeEarly = hasLease && isPlanned && !awaitsRetries(s)
	return o
}

// awaitsRetries reports whether the scenario has an outage whose backoff outlasts ten deadlines. An early move would save nothing
// then, and a violation would need the whole outage again.
func awaitsRetries(s scenario.Scenario) bool {
	return len(s.Segments) == 0 && slices.ContainsFunc(s.Faults, func(f faults.Fault) bool { return f.Lasts.AwaitsRetries() })
}

func (p trialPurpose) mayShortenWaits() bool { return p == purposeSweep || p == purposeExplore }

// proofOptions returns the options for repeating a doubtful trial.
func proofOptions(doubtful triage.Trial, p trialPurpose, o trial.Options) trial.Options {
	o.MoveTimeEarly, o.UseFullAckTimeout = false, !p.isChain(doubtful.Scenario) // a chain would wait for many timeouts
	// A fault that has not fired needs the target to start as in the recording. Any other doubt may hide a violation, which the
	// budget must not cut off.
	o.WaitForFirstPoll = !doubtful.AllFaultsFired()
	o.TreatDeliveryAsOverdue = o.TreatDeliveryAsOverdue || doubtful.AllFaultsFired() && p != purposeRecording
	o.RealClock = o.RealClock || hasCrashLoopAfterSkip(doubtful.History)
	return o
}

// hasCrashLoopAfterSkip reports whether the skips may have made a process exit again and again. The broker's timers are real, so
// a client that waits for one of them times out.
func hasCrashLoopAfterSkip(h []history.Event) bool {
	_, hasSkipped := history.SkippedTime(h)
	return hasSkipped && slices.ContainsFunc(h, func(e history.Event) bool { return e.Drain != nil && e.Drain.Looping != "" })
}

// isDoubtful reports whether a proof could end otherwise than this fast trial.
func (r *Run) isDoubtful(t triage.Trial, p trialPurpose, o trial.Options) bool {
	verdict := t.Judgement.Verdict
	switch {
	case t.InfraErr != nil, r.needsRealWait(t):
		return false
	case o.MoveTimeEarly && needsRetryWithFullWait(t, p), !o.UseFullAckTimeout && needsRetryWithFullAckTimeout(t, p):
		return true
	case o.IsRecheck && p.mayShortenWaits() && !r.Findings.AcceptsShortenedTrial(t, p == purposeExplore):
		return true
	case verdict == properties.Fail, whyFaultIsImpossible(t) != "", p.acceptsUnknown():
		return false
	case p != purposeRecording:
		return verdict == properties.UnknownResult || p.testsOneCell() && !t.AllFaultsFired()
	case verdict == properties.Pass: // the planner would create no cells for a request that a client has abandoned
		return plan.HasRetriedRequest(t.History)
	}
	return !isDiagnosisCertain(findFailedDoctorStep(r.Target, t))
}

func (p trialPurpose) acceptsUnknown() bool {
	return p == purposeGeneral || p == purposeChain || p == purposeExplore
}

// needsRealWait reports whether moved timestamps may have caused the trial's violation.
func (r *Run) needsRealWait(t triage.Trial) bool {
	return t.Judgement.RealTimeToConfirm.For > 0 && !r.Target.Drain.IsStated()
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
