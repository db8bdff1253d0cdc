package sweep

import (
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// MaxTries limits the attempts when the servers fail, when a fault does not fire, and when a
// client gives up a request during a recording.
const MaxTries = 3

// purpose says why a trial is executed. It decides which outcomes are worth a retry.
type purpose int

const (
	plain       purpose = iota // any judgement will do
	recording                  // a fault-free run, from which cells are planned
	sweeping                   // a cell, whose fault must fire
	exploring                  // a random scenario, whose faults need not fire
	replaying                  // a scenario that the user has asked for
	healthCheck                // a fault-free trial that shows whether the servers still work
)

// executeWithRetries executes a scenario and judges it. This is the only retry policy. The last attempt counts.
//
// A round of attempts ends with a judgement. Within a round, a trial is retried:
//   - after the servers failed, MaxTries-1 times;
//   - after a shortened ack wait left a consumer's verdict open, once.
//
// A new round starts:
//   - after shortened waits showed something that needs a full proof, once;
//   - after a cell's fault did not fire or its verdict was unknown, MaxTries-1 times;
//   - after a recording's verdict was unknown, once, or a client gave up a request, MaxTries-1 times;
//   - after a replay's fault did not fire, once.
//
// So there are at most 4 rounds, each with at most 4 attempts and one health check. An attempt
// that missed its overlap is executed a second time, and the two count as one.
func (w Worker) executeWithRetries(ctx context.Context, s scenario.Scenario, p purpose, o trial.Options) (triage.Trial, error) {
	r := w.run
	// After enough proofs for such faults, one more loss may be declared much sooner.
	shortWaits := (p == sweeping || p == exploring) && r.Findings.ExpectsViolation(s, p == exploring)
	o.Recheck = o.Recheck || shortWaits
	overlapRetried, serverFailures, rounds, retries := false, 0, 0, 0
	for {
		out, err := w.attempt(ctx, s, o)
		// The job has now learned by which request the app commits.
		if overlapRetried = out.MissedOverlap && !overlapRetried; overlapRetried {
			continue
		}
		t, err := w.judge(ctx, s, o, out, err)
		switch {
		case err != nil || p == healthCheck:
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
		case !o.FullAckWait && needsFullAckWait(t):
			o.FullAckWait, o.StartOverdue = true, true
			r.Options.Log.Debug("trial retried with the consumers' full ack wait", "why", t.UnknownReasons())
			continue
		}

		verdict := t.Judgement.Verdict
		unknown := verdict == properties.UnknownResult
		switch rounds++; {
		case rounds == 1 && shortWaits && !r.Findings.NeedsNoProof(t, p == exploring):
			o = trial.Options{StartOverdue: true}
		case p == sweeping && retries < MaxTries-1 && t.InfraErr == nil && verdict != properties.Fail && (unknown || !t.AllFired()):
			// If the fault did not fire, the next round starts the way that the recorded run did.
			o, retries = trial.Options{WaitForFirstPoll: o.WaitForFirstPoll || !t.AllFired(), StartOverdue: t.AllFired()}, retries+1
		case p == recording && rounds == 1 && unknown && !isCertain(wrongStep(r.Target, t)):
			// The target's own timeouts may have expired while the machine was busy for a moment.
			o = trial.Options{}
		case p == recording && retries < MaxTries-1 && verdict == properties.Pass && plan.HasRetriedRequest(t.History):
			// The request that was given up would have no cells.
			o, retries = trial.Options{}, retries+1
		case p == replaying && rounds == 1 && unknown && t.InfraErr == nil && !t.AllFired():
			o = trial.Options{WaitForFirstPoll: true}
		default:
			return t, nil
		}
		serverFailures = 0
		r.Options.Log.Debug("trial retried", "faults", t.Describe("trial"), "verdict", verdict, "why", t.UnknownReasons())
	}
}

// checkServers is called after the servers have failed in every attempt of a trial. It returns an
// error if they also fail without the trial's faults, because then no trial can work.
func (w Worker) checkServers(ctx context.Context, failed triage.Trial) (err error) {
	if len(failed.Scenario.AllFaults()) > 0 {
		if failed, err = w.executeWithRetries(ctx, failed.Scenario.Calm(), healthCheck, trial.Options{}); ctx.Err() != nil {
			return err
		}
		// An error of the target shows that the servers answer.
		if err != nil || failed.InfraErr == nil {
			return nil
		}
	}
	return fmt.Errorf("trials can no longer be carried out, not even one without a fault, though each was tried %d times: check that PostgreSQL and the broker run and answer, and that the disk is not full: %w",
		MaxTries, failed.InfraErr)
}

// needsFullAckWait reports whether a consumer's verdict is open only because the broker was told to
// redeliver early. A chain is not retried for that: it has many such waits, and if it does not
// pass, its cells get trials of their own.
func needsFullAckWait(t triage.Trial) bool {
	open := slices.ContainsFunc(t.Judgement.Results, func(p properties.Result) bool {
		return p.Property == properties.AppliedOnce && p.Verdict == properties.UnknownResult
	})
	return open && len(t.Scenario.Segments) == 0 && slices.ContainsFunc(t.History, func(e properties.Event) bool {
		return e.Drain != nil && e.Drain.Hastened > 0 && e.Drain.Hastened <= history.MaxRedeliveryWait
	})
}

func isCertain(step *diagnosis.Step) bool { return step != nil && step.Certain }
