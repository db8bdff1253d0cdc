package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func claimsOneOwner(t targets.Target) bool { return slices.Contains(t.Claims, properties.OneOwner) }

// runContest executes the fault-free run in which three relays compete for the same rows. The run gets no cells.
//
// If the manifest has never asked for so many relays and claims nothing about them, they may be unable to run side by side,
// for example because they need one port. The run is then only a try, of which nothing counts but a warning of one-owner.
func (r *Run) runContest(ctx context.Context) error {
	run := plan.Contest(r.Target.Ref, r.Target.Relays(trial.ContestRelays))
	isOnlyTry := run.Scenario.Replicas > r.Target.Relays(0) && !claimsOneOwner(r.Target)
	// A target without a broker has no one-owner to warn of.
	if run.Scenario.Replicas < 2 || isOnlyTry && (r.Target.Handlers != nil || readsReplicationSlot(r.Recorder.passedRecordings())) {
		return nil
	}
	w, purpose := r.recordingWorker(0), purposeRecording
	if isOnlyTry {
		purpose = purposeGeneral
	}
	t, err := w.executeWithRetries(ctx, run.Scenario, purpose, trial.Options{})
	_, isTargetErr := errors.AsType[*trial.TargetError](err)
	switch {
	case errors.Is(err, trial.ErrGivenUp) && claimsOneOwner(r.Target):
		r.Findings.AddUnknownReason("the time budget ended before three relays had competed, so one-owner was not tested")
	case err == nil && !isOnlyTry:
		err = w.Triage(ctx, t, run.Name)
	case err == nil && triage.Violates(t.Judgement, properties.OneOwner):
		warning := slices.DeleteFunc(slices.Clone(t.Judgement.Results), func(p properties.Result) bool { return p.Property != properties.OneOwner })
		t.Judgement = properties.Judgement{Verdict: properties.Pass, Results: warning}
		if err = w.Triage(ctx, t, run.Name); errors.As(err, new(*trial.TargetError)) {
			err = nil // the warning is saved, and only a replay could not start
		}
	case isOnlyTry && (isTargetErr || err == nil && t.Judgement.Verdict != properties.Pass):
		r.notes.add(properties.Note{Text: fmt.Sprintf("A fault-free trial with %d relays did not pass, so one-owner was not tested. To see why, write replicas: %[1]d under relay in the manifest. "+
			"If fewer must run, say so with limits.replicas.", run.Scenario.Replicas)})
		err = nil
	}
	if err != nil {
		return errUnlessGivenUp(fmt.Errorf("the fault-free %s run: %w", run.Name, err))
	}
	return nil
}

// readsReplicationSlot reports whether the target streams from a slot. PostgreSQL lets only one client do so at a time.
func readsReplicationSlot(recordings []plan.Recording) bool {
	return slices.ContainsFunc(recordings, func(rec plan.Recording) bool {
		return slices.ContainsFunc(rec.History, func(e properties.Event) bool {
			return e.Wire != nil && label.KindOf(e.Wire.Label) == label.KindXLogData
		})
	})
}
