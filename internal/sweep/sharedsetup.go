package sweep

import (
	"context"
	"errors"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// executeOnJob executes a scenario on the result of the run's first setup, if it can. Only a clean pass counts from there.
// After any other outcome, this trial and all later ones run the setup themselves.
func (w Worker) executeOnJob(ctx context.Context, s scenario.Scenario, o trial.Options) (trial.Outcome, error) {
	r := w.run
	if !o.IsRecheck { // a replay is expected to fail
		o.SharedSetup = r.sharedSetup.Load()
	}
	out, err := w.executeAndCount(ctx, s, o)
	if !out.HasReusedSetup || ctx.Err() != nil || errors.Is(err, trial.ErrGivenUp) {
		return out, err
	}
	if err == nil {
		// If the orders did not overlap, the job has only just learned how the app commits, and the caller tries again.
		if j := r.judgeHistory(out.History); len(triage.ViolatedProperties(j)) == 0 && (j.Verdict == properties.Pass || out.OrdersFailedToOverlap) {
			return out, nil
		}
	}
	r.Options.Log.Debug("a trial is repeated with a setup of its own", "error", err)
	r.sharedSetup.Store(nil)
	o.SharedSetup = nil
	return w.executeAndCount(ctx, s, o)
}
