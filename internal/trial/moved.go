package trial

import (
	"context"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// Manner is the former name of [Options].
type Manner struct {
	Again, Patient, AsRecorded, Suspect bool
	Wanted                              func(segment int) bool
	GiveUp                              func(overdue bool) bool
}

// Look is the former name of [Observations].
type Look = Observations

// Run is [Job.Execute] with a second attempt after a missed overlap.
func (j *Job) Run(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, m Manner) (Outcome, error) {
	o := Options{Recheck: m.Again, FullAckWait: m.Patient, WaitForFirstPoll: m.AsRecorded, WantSegment: m.Wanted, ShouldGiveUp: m.GiveUp, StartOverdue: m.Suspect}
	out, err := j.Execute(ctx, s, baseline, o)
	if out.MissedOverlap {
		return j.Execute(ctx, s, baseline, o)
	}
	return out, err
}

// Look is the former name of [Job.DryRun].
func (j *Job) Look(ctx context.Context, s scenario.Scenario, progress func([]properties.Event)) (Outcome, Look, error) {
	return j.DryRun(ctx, s, progress)
}
