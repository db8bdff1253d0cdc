package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/story"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// tries is how often a trial is executed that cannot be carried out, or whose
// fault does not strike. When a job could not carry out so many trials of one
// scenario in a row, and then not even that scenario without its faults, the
// environment is gone.
const tries = 3

// executor executes scenarios, one after another: a *[trial.Job].
type executor interface {
	Run(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, m trial.Manner) (trial.Outcome, error)
}

// execute executes a scenario and judges it. In a faulted trial a target that
// misbehaves is no error: the history says what was seen, and the judgement is
// unknown.
//
// A trial that the servers or the machine do not let come to its end is repeated.
// If it still does not, that is the trial's own trouble, which the visit tells,
// unknown and without a fault that struck; the next trial may fare better. It is an error when the same
// scenario without faults cannot be carried out either: then nothing can.
//
// What a consumer made of a repeat that the broker was told to deliver sooner is looked at once
// more with a repeat that comes when it is due.
func (r *run) execute(ctx context.Context, worker int, s scenario.Scenario, m trial.Manner) (v triage.Visit, err error) {
	for troubles := 0; troubles < tries; {
		switch v, err = r.once(ctx, worker, s, m); {
		case err != nil:
			return v, err
		case v.Trouble != nil:
			troubles++
			r.options.Log.Warn("a trial could not be carried out", "faults", triage.Whence("trial", v), "try", troubles, "error", v.Trouble)
		case hasty(v) && !m.Patient:
			m.Patient, m.Suspect = true, true
			r.options.Log.Debug("trial repeated with the consumers' own time for an acknowledgement", "why", v.Reasons())
		default:
			return v, nil
		}
	}
	return v, r.alive(ctx, worker, v)
}

// try executes a scenario so that what it violates is proven.
func (r *run) try(ctx context.Context, worker int, s scenario.Scenario) (triage.Visit, error) {
	return r.execute(ctx, worker, s, trial.Manner{})
}

// tryAgain executes the scenario of a violation that is proven, to see whether it comes back.
func (r *run) tryAgain(ctx context.Context, worker int, s scenario.Scenario) (triage.Visit, error) {
	return r.execute(ctx, worker, s, trial.Manner{Again: true})
}

// once executes a scenario once.
func (r *run) once(ctx context.Context, worker int, s scenario.Scenario, m trial.Manner) (triage.Visit, error) {
	begin := time.Now()
	if r.walking {
		if m.GiveUp = r.overdrawn; r.overdrawn(m.Suspect) {
			return triage.Visit{}, trial.ErrGivenUp // a short trial would be over before it asks
		}
	}
	out, err := r.job(worker).Run(ctx, s, r.baseline(s), m)
	if errors.Is(err, trial.ErrGivenUp) {
		return triage.Visit{}, err
	}
	spent := story.Time(out.History)
	r.lock(func() {
		r.trials++
		r.spent.add(spent, m.Again)
		r.tellAgain()
	})
	v := triage.Visit{Outcome: out, Scenario: s, Judgement: properties.Judge(out.History)}
	if m.Wanted != nil && out.History != nil {
		v.Scenario = out.Played
	}
	r.options.Log.Debug("trial", "job", worker, "took", time.Since(begin), "segments", len(v.Scenario.Segments), "verdict", v.Judgement.Verdict, "last", triage.Whence(string(s.Pace), v))
	if err == nil {
		return v, nil
	}
	var wrong *trial.TargetError
	blamesTarget := errors.As(err, &wrong)
	if ctx.Err() != nil || blamesTarget && len(s.AllFaults()) == 0 {
		if blamesTarget && wrong.Mend == "" {
			wrong.Mend = failure(wrong, out.History).Mend // as an examination says it
		}
		return triage.Visit{}, err
	}
	v.Misbehaved = blamesTarget
	// What the ledgers prove stands, whatever became of the cleaning up.
	if !blamesTarget && v.Judgement.Verdict != properties.Fail {
		v.Trouble = err
		why := fmt.Sprintf("the trial could not be carried out, in %d tries: %s", tries, strings.ReplaceAll(err.Error(), "\n", "; "))
		v.Judgement = properties.Judgement{Verdict: properties.UnknownResult, Why: []string{why}}
	}
	return v, nil
}

// alive tells the trouble of one trial from the end of the environment, which is
// an error.
func (r *run) alive(ctx context.Context, worker int, v triage.Visit) error {
	if len(v.Scenario.AllFaults()) > 0 {
		calm, err := r.once(ctx, worker, v.Scenario.Calm(), trial.Manner{})
		if ctx.Err() != nil {
			return err
		}
		// A target that has the last word has somebody to talk to.
		if v = calm; err != nil || v.Trouble == nil {
			return nil
		}
	}
	return fmt.Errorf("trials can no longer be carried out, not even one without a fault, though each was tried %d times: see that PostgreSQL and the broker run and answer, and that the disk is not full: %w",
		tries, v.Trouble)
}

// hasty reports whether a consumer might be convicted if the broker had not been told to deliver
// sooner than it was asked to. A chain is not repeated for that: it has many such waits, and its
// cells are visited one by one where it is no pass.
func hasty(v triage.Visit) bool {
	unproven := slices.ContainsFunc(v.Judgement.Results, func(p properties.Result) bool {
		return p.Property == properties.AppliedOnce && p.Verdict == properties.UnknownResult
	})
	return unproven && len(v.Scenario.Segments) == 0 && slices.ContainsFunc(v.History, func(e properties.Event) bool {
		return e.Drain != nil && e.Drain.Hastened > 0 && e.Drain.Hastened <= history.PatienceMost
	})
}
