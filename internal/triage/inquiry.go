// Package triage makes a finding of a violation: is it known, does it come back, which order of
// exchanges pins it, how small can it be, and which files keep it.
package triage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/story"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Inquiry looks into what one job has seen, for the findings that all jobs of a run share.
type Inquiry struct {
	Findings *Findings
	Job
	// Name begins the names of the files, which go to the folder Out.
	Name, Out string
	// Replays is how often a violation is replayed; 0 leaves that to the inquiry.
	Replays int
	// StopAtFirst: the run ends at the first violation that comes back.
	StopAtFirst bool
	Log         *slog.Logger
}

// Job is all that an inquiry knows of the target, the servers and the run.
type Job interface {
	// Execute executes a scenario and judges it.
	Execute(ctx context.Context, s scenario.Scenario, m trial.Manner) (Visit, error)
	// SideBySide does something n times, on this job and on idle ones.
	SideBySide(ctx context.Context, n int, do func(context.Context, Job) error) error
	// Calm judges a scenario without faults, once in a run. Trials with faults are compared with that one.
	Calm(ctx context.Context, s scenario.Scenario) (properties.Judgement, error)
	// Fits reports whether the target has all that a scenario names.
	Fits(s scenario.Scenario) bool
	// Command executes a scenario without its file; empty where no line can say it.
	Command(s scenario.Scenario) string
	// Spent reports whether the run's time is over.
	Spent() bool
}

// Take adds a judged trial to the findings. A violation of a new kind is written down and replayed on the spot.
func (q *Inquiry) Take(ctx context.Context, v Visit, where string) error {
	f := q.Findings
	f.lock(func() {
		f.tally(v.Judgement, Whence(where, v))
		if v.Judgement.Verdict == properties.UnknownResult {
			f.undecided++
			f.doubts.Add(Whence(where, v), cmp.Or(strings.Join(v.Reasons(), "; "), "no reason was given"))
			f.look = cmp.Or(f.look, q.Command(v.Scenario))
		}
	})
	// All are written down before the first is replayed: the next trial of the job takes the logs away.
	var news []*finding
	for _, p := range v.Judgement.Results {
		for i, violation := range p.Violations {
			seen := sight(v, p.Property, violation)
			f.lock(func() { f.seen[p.Property] = report.See(f.seen[p.Property], seen) })
			if i > 0 {
				continue // a cell counts once, however many orders it has cost
			}
			if into := q.open(p.Property, v); into != nil {
				into.Sighting = seen
				news = append(news, q.writeDown(v, p.Property, violation, into))
			}
		}
	}
	for _, x := range news {
		if err := q.confirm(ctx, v, x); err != nil && !errors.Is(err, trial.ErrGivenUp) {
			return err
		}
	}
	return nil
}

func sight(v Visit, property string, violation properties.Violation) report.Sighting {
	cause := ""
	if told := story.Tell(v.History, property, violation); told != nil && told.Cause != nil {
		cause = told.Cause.Name
	}
	return report.Sight(v.faultsNear(violation.Order), cause)
}

// faultsNear are the faults that a violation of the order is put down to, on one line.
func (v Visit) faultsNear(order string) string {
	if v.Struck() == 0 { // a list of known failures is not to accept a fault that had no part
		return ""
	}
	return faults.FormatFaults(v.Scenario.Near(order))
}

// open returns the record for a violation that is to be looked into. Any other one is counted to its like.
func (q *Inquiry) open(property string, v Visit) *report.Violation {
	f, key := q.Findings, property+" "+kindOfPoint(v.Scenario)
	f.mu.Lock()
	defer f.mu.Unlock()
	known := f.found[key]
	if free := f.found[property+" "+noFault]; known == nil && free != nil && free.Reproduced.Failed > 0 {
		known = free // what takes no fault is nothing new with one
	}
	if known == nil && v.Random {
		known = f.explains(property, v.Scenario)
	}
	switch {
	case known != nil:
		known.Cells++
	case f.enough(property, v.Scenario, v.Random):
		f.beyond(property, v.Scenario, q.Command(v.Scenario))
	default:
		f.found[key] = &report.Violation{Cells: 1}
		return f.found[key]
	}
	return nil
}

// confirm replays what is written down, and puts a better scenario in its place if it finds one.
func (q *Inquiry) confirm(ctx context.Context, v Visit, x *finding) error {
	if err := q.again(ctx, x, v.Scenario, q.replays(x.property)); err != nil {
		return fmt.Errorf("replay a violation of %s: %w", x.property, err)
	}
	if ctx.Err() != nil {
		return nil // the run has ended at another violation, and cut these replays short
	}
	q.Findings.lock(func() {
		x.replayed = true
		q.Findings.note(x)
	})
	if err := q.refine(ctx, x, v); err != nil {
		if ctx.Err() != nil || errors.Is(err, trial.ErrGivenUp) {
			return fmt.Errorf("look for a smaller scenario of %s: %w", x.property, err)
		}
		// What was found is written down; that nothing smaller was is no loss.
		q.Log.Warn("the search for a smaller scenario ended early", "scenario", x.violation.Scenario, "error", err)
	}
	q.Findings.lock(func() { x.refined = true })
	return nil
}

// again executes the scenario of a violation some more times, and counts whether it came back. A
// trial that could not be carried out says nothing about it, nor does one that ended early
// because a role did not do its part, as when its server is gone.
func (q *Inquiry) again(ctx context.Context, x *finding, s scenario.Scenario, times int) error {
	return q.SideBySide(ctx, times, func(ctx context.Context, job Job) error {
		v, err := job.Execute(ctx, s, trial.Manner{Again: true})
		failed := Violates(v.Judgement, x.property)
		if err == nil && v.Trouble == nil && (failed || !v.Misbehaved) {
			q.Findings.lock(func() { x.violation.Reproduced.Count(failed) })
		}
		return err
	})
}

// replays is how often the next violation of a property is replayed.
func (q *Inquiry) replays(property string) int {
	if q.Replays > 0 {
		return q.Replays
	}
	if q.shown(property) {
		return 1
	}
	return 3
}
