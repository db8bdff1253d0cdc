package triage

import (
	"context"
	"errors"
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// A story blames the faults of its trial. But a scenario may place more orders than any recorded run, and a service may fail from those alone.

// needsControl reports whether the trial's workload may fail without its faults. Each run has passed one order.
func (tr *Triager) needsControl(x *finding, t Trial) (needs bool) {
	tr.Findings.withLock(func() { needs = tr.Findings.isPropertyClaimed[x.property] })
	size := scenarioSize(t.Scenario)
	return needs && min(size.Faults, size.Orders-1) > 0
}

// failsWithoutFaults executes the trial's workload alone, unless the run has seen it pass. It returns that trial if it violates the
// finding's property too.
func (tr *Triager) failsWithoutFaults(ctx context.Context, x *finding, t Trial) (control Trial, fails bool, err error) {
	if !tr.needsControl(x, t) {
		return control, false, nil
	}
	baseline, err := tr.Executor.JudgeBaseline(ctx, t.Scenario.Calm())
	if err == nil && Violates(baseline, x.property) { // that trial had short waits, which prove nothing
		control, fails, err = tr.replayUntilPass(ctx, t.Scenario.Calm(), x.property, 1)
	}
	if _, isTargetErr := errors.AsType[*trial.TargetError](err); isTargetErr {
		err = ctx.Err()
	}
	return control, fails, err
}

// dropNeedlessFaults gives the finding a trial without faults, if that fails too. It returns the trial that is saved afterwards.
func (tr *Triager) dropNeedlessFaults(ctx context.Context, x *finding, t Trial) (saved Trial, isDropped bool, err error) {
	control, fails, err := tr.failsWithoutFaults(ctx, x, t)
	if err != nil || !fails {
		return t, false, err
	}
	control.IsRandom, control.Variant, control.WarnsUnless = t.IsRandom, t.Variant, t.WarnsUnless
	if err := tr.replaceTrial(ctx, x, control, 1); err != nil {
		// The finding is already saved, so the run can go on with that trial.
		tr.Log.Warn("a finding keeps faults that it does not need", "scenario", x.reportEntry.Scenario, "error", err)
		return t, false, ctx.Err()
	}
	tr.Findings.withLock(func() { tr.Findings.replaceSightings(x, control) })
	return control, true, nil
}

// replaceSightings takes back the faults and the causes that the finding's first trial has listed. The caller holds the lock.
func (f *Findings) replaceSightings(x *finding, control Trial) {
	entry := x.reportEntry
	seen := explainedViolation{x.bug.Violation, entry.Story}.seenIn(control)
	list := slices.DeleteFunc(f.faultsAndCausesByProperty[x.property], func(s report.Seen) bool { return slices.Contains(x.newSightings, s.Sighting) })
	f.faultsAndCausesByProperty[x.property] = report.AddSeen(list, report.Seen{Sighting: seen.Sighting, FirstSeenAs: entry.Sighting})
	entry.Sighting, x.faultSignature, x.faultedRoles = seen.Sighting, control.signature(), nil
	for i := range f.proofs {
		if f.proofs[i].entry == entry {
			f.proofs[i].seen = seen
		}
	}
}
