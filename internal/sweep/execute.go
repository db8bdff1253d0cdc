package sweep

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/sweep/gate"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// MaxTries is how often a trial is attempted while the servers fail.
const MaxTries = gate.MaxTries

// executeFor executes the trials that the gate asks for, after any that the scenario has had, and returns the one that counts.
func (w Worker) executeFor(ctx context.Context, s scenario.Scenario, p gate.Purpose, given trial.Options, trials ...gate.Trial) (triage.Trial, error) {
	return w.answer(ctx, w.run.newQuestion(s, p, given), trials...)
}

func (w Worker) answer(ctx context.Context, q gate.Question, trials ...gate.Trial) (triage.Trial, error) {
	r, p, begin := w.run, q.Purpose, time.Now()
	d := gate.Decide(q, trials)
	for d.Step == gate.Execute {
		if len(trials) > 0 {
			r.prepareRepeat(&trials[len(trials)-1].Trial, d.Reason)
		}
		t, err := w.executeDecision(ctx, p, d)
		if err != nil {
			return triage.Trial{}, err
		}
		if t.DeclinesWithoutFault() {
			r.declinesByItself.Store(true)
		}
		trials, q.Confirmed, q.DeclinesByItself = append(trials, t), r.realWaits.confirmedProperties(), r.declinesByItself.Load()
		if d = gate.Decide(q, trials); !d.Reason.VoidsTrial() {
			r.progress.countTrial(history.TimeByActivity(t.History), q.Given.IsRecheck)
		}
	}
	t := trials[d.Index]
	t.Judgement, t.HasUnprovenFailure = d.Judgement, d.Step == gate.SayUnknown
	isLikeReplay := func(t gate.Trial) bool {
		isShortCell := p == gate.ForCell && t.IsShortened
		return t.Stray == trial.NotStrayed && (t.IsFromStandingSystem || isShortCell)
	}
	if i := slices.IndexFunc(trials[:d.Index], isLikeReplay); i >= 0 {
		t.Replays = triage.Replay{Properties: triage.ViolatedProperties(trials[i].Judgement), Took: time.Since(begin) / time.Duration(len(trials))}
	}
	switch {
	case t.Err != nil:
		return triage.Trial{}, t.Err
	case t.InfraErr != nil:
		return t.Trial, w.checkServers(ctx, t.Trial)
	}
	wasSuspected := func(t gate.Trial) bool { return t.HasSeemedLost && history.WasShortened(t.History) }
	if t.Judgement.Verdict != properties.Fail && slices.ContainsFunc(trials, wasSuspected) {
		r.hasRepairedLate.Store(true)
	}
	r.realWaits.add(d)
	r.memories.learnFrom(q.Scenario.Route, trials, d)
	r.learnFrom(t.Trial, p, t.Options)
	return t.Trial, nil
}

// executeDecision executes and judges one trial. It returns an error only if no other trial may follow.
func (w Worker) executeDecision(ctx context.Context, p gate.Purpose, d gate.Decision) (gate.Trial, error) {
	r, t := w.run, gate.Trial{Options: d.Options, Reason: d.Reason}
	out, err := w.executeOnce(ctx, d.Scenario, d.Options)
	if t.Trial, t.Err = w.judgeAttempt(ctx, d.Scenario, d.Options, out, err); t.Err != nil {
		if t.Outcome = out; ctx.Err() != nil || errors.Is(t.Err, trial.ErrGivenUp) {
			return t, t.Err
		}
	}
	if t.InfraErr != nil {
		r.Options.Log.Warn("a trial could not be carried out", "faults", t.Describe("trial"), "error", t.InfraErr)
	}
	mayBeWellKnown := t.IsShortened || t.IsFromStandingSystem && len(triage.ViolatedProperties(t.Judgement)) > 0
	if mayBeWellKnown && p == gate.ForCell && t.Stray == trial.NotStrayed {
		mayBeWellKnown = !w.needsProof(ctx, &t.Trial)
	}
	if history.WasShortened(t.History) { // its scenario may be worth saving, which needs the full waits
		mayBeWellKnown = mayBeWellKnown && r.Findings.ExpectsViolation(t.Scenario, p == gate.ForExploring)
	}
	t.IsWellKnown = t.IsProvenByItsLines || mayBeWellKnown && r.Findings.AcceptsShortenedTrial(t.Trial, p == gate.ForExploring)
	if p == gate.ForRecording {
		step := findFailedDoctorStep(r.Target, t.Trial)
		t.IsDiagnosed = step != nil && step.Certain
	}
	return t, nil
}

// prepareRepeat keeps what the next trial on the job would remove, because the gate may still choose the previous one.
func (r *Run) prepareRepeat(previous *triage.Trial, reason gate.Reason) {
	r.Options.Log.Debug("trial repeated", "reason", reason, "stray", previous.Stray, "faults", previous.Describe("trial"),
		"verdict", previous.Judgement.Verdict, "why", previous.UnknownReasons())
	if r.keepLogsIfViolated(previous); len(triage.ViolatedProperties(previous.Judgement)) == 0 {
		previous.LogsDir = ""
	}
}

// checkServers handles a trial in which Postgres or the broker has failed in every attempt. It returns an error if
// the servers also fail without the trial's faults, because then no trial can work.
func (w Worker) checkServers(ctx context.Context, failed triage.Trial) error {
	if len(failed.Scenario.AllFaults()) > 0 {
		calm, err := w.executeDecision(ctx, gate.ForAnyVerdict, gate.Decision{Scenario: failed.Scenario.Calm()})
		if ctx.Err() != nil {
			return err
		}
		// If the error comes from the target, Postgres and the broker are still working.
		if failed = calm.Trial; failed.InfraErr == nil {
			return nil
		}
	}
	return fmt.Errorf("trials can no longer be carried out, not even one without a fault, though each was tried %d times: check that PostgreSQL and the broker run and answer, and that the disk is not full: %w",
		MaxTries, failed.InfraErr)
}

// keepLogsIfViolated copies the logs of a trial with a violation, because the job's next trial deletes them.
func (r *Run) keepLogsIfViolated(t *triage.Trial) {
	if t.LogsDir == "" || len(triage.ViolatedProperties(t.Judgement)) == 0 {
		return
	}
	copied := filepath.Join(r.Servers.TempDir, "kept-"+rand.Text())
	if err := atomicfile.CopyFolder(copied, t.LogsDir); err != nil {
		copied = ""
		r.Options.Log.Warn("the logs of a violation are lost", "error", err)
	}
	t.LogsDir = copied
}
