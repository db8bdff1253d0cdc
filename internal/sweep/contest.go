package sweep

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func claimsOneOwner(t targets.Target) bool { return slices.Contains(t.Claims, properties.OneOwner) }

// contestRun returns [plan.Contest] for the target. In a quick run, a mere warning gets no more starts than it needs.
func (r *Run) contestRun() plan.Run {
	relays := trial.ContestRelays
	if r.Options.Quick && !claimsOneOwner(r.Target) {
		relays = 2
	}
	return plan.Contest(TargetShape(r.Target, r.Options.Orders), r.Target.Relays(relays))
}

// hasContestAmongCells is false if the contest has run for a claim. A mere try is left out without a broker, and for a reader of
// the log, which gets each row once and in order.
func (r *Run) hasContestAmongCells() bool {
	mayWarn := r.Target.Handlers == nil && !readsReplicationSlot(r.Recorder.passedRecordings())
	return !claimsOneOwner(r.Target) && (mayWarn || r.areRivalsUsual())
}

// areRivalsUsual reports whether the manifest itself asks for as many relays as a whole sweep's contest has.
func (r *Run) areRivalsUsual() bool {
	relays := r.contestRun().Scenario.Replicas
	return !r.Options.Quick && relays > 1 && relays <= r.Target.Relays(0)
}

// runContest executes the fault-free run that provokes duplicates.
//
// If the manifest has never asked for so many publishers and claims nothing about them, they may be unable to run side by side, for
// example because they need one port. The run is then only a try, of which nothing counts but the warnings that it is meant for.
func (r *Run) runContest(ctx context.Context, worker int) error {
	run := r.contestRun()
	isOnlyTry := !r.areRivalsUsual() && !claimsOneOwner(r.Target)
	w, purpose := r.recordingWorker(worker), gate.ForRecording
	if isOnlyTry {
		purpose = gate.ForAnyVerdict
	}
	t, err := w.executeFor(ctx, run.Scenario, purpose, trial.Options{})
	_, isTargetErr := errors.AsType[*trial.TargetError](err)
	failsAsDeployed := t.Judgement.Verdict == properties.Fail && run.Scenario.Replicas <= r.Target.Relays(0)
	switch {
	case errors.Is(err, trial.ErrGivenUp) && claimsOneOwner(r.Target):
		r.Findings.AddUnknownReason("the time budget ended before the publishers had competed, so one-owner was not tested")
	case err == nil && (!isOnlyTry || failsAsDeployed):
		err = w.Triage(ctx, t, run.Name)
	case isOnlyTry && (err == nil || isTargetErr):
		err = w.triageContestWarnings(ctx, t)
	}
	if err != nil {
		return errUnlessGivenUp(fmt.Errorf("the fault-free %s run: %w", run.Name, err))
	}
	return nil
}

func (w Worker) triageContestWarnings(ctx context.Context, t triage.Trial) error {
	warnings := slices.DeleteFunc(slices.Clone(t.Judgement.Results), func(p properties.Result) bool {
		return !p.Warning || p.Property != properties.OneOwner && p.Property != properties.EventsInOrder
	})
	if len(warnings) == 0 {
		if t.Judgement.Verdict != properties.Pass {
			w.run.notes.add(properties.Note{Text: "The fault-free trial for duplicates did not pass, so one-owner was not tested. To see why, claim one-owner in the manifest. " +
				"If only one publisher may run, write limits: {replicas: 1}."})
		}
		return nil
	}
	t.Judgement = properties.Judgement{Verdict: properties.Pass, Results: warnings}
	if err := w.Triage(ctx, t, plan.RunContest); !errors.As(err, new(*trial.TargetError)) {
		return err
	}
	return nil // the warning is saved, and only a replay could not start
}

// readsReplicationSlot reports whether the target streams from a slot. PostgreSQL lets only one client do so at a time.
func readsReplicationSlot(recordings []plan.Recording) bool {
	return slices.ContainsFunc(recordings, func(rec plan.Recording) bool {
		return slices.ContainsFunc(rec.History, func(e properties.Event) bool {
			return e.Wire != nil && label.KindOf(e.Wire.Label) == label.KindXLogData
		})
	})
}
