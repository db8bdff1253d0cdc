// Package triage turns a violation into a finding. It checks whether the violation is new, replays
// it, looks for holds that make a race repeatable, shrinks the scenario, and saves the files.
//
// The package starts no server and never retries a trial: it gets its trials from an [Executor].
package triage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep/places"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Triager examines the trials of one worker. It adds their verdicts and violations to the [Findings] that all
// workers of a run share.
type Triager struct {
	Findings *Findings
	Executor Executor
	// FilePrefix is the start of each saved file's name. OutputDir is the folder under which the files are saved.
	FilePrefix, OutputDir string
	// Secrets are masked in the saved files. The field may be nil.
	Secrets *secret.Set
	// ReplayFlags are the flags that a replay of a saved file needs.
	ReplayFlags []string
	// ReplayCount is the number of times that a violation is replayed. With 0, the Triager chooses the number.
	ReplayCount int
	// StopAtFirst is true if the run ends at the first violation that a replay reproduces.
	StopAtFirst bool
	// SkipsShrinking is true if each violation keeps the scenario that has shown it.
	SkipsShrinking bool
	Log            *slog.Logger
	// OnFinding gets one line for each new violation, before it is replayed. It may be nil.
	OnFinding func(text string)
	// OnBug gets each of them that fails the run. It may be nil.
	OnBug func(places.Bug)

	// findStory replaces [story.ExplainViolation] in tests.
	findStory func([]properties.Event, string, properties.Violation) *story.Story
}

// Executor executes trials for a [Triager]. It is the Triager's only access to the target, the servers and the
// run.
type Executor interface {
	// Execute executes a scenario and judges it.
	Execute(ctx context.Context, s scenario.Scenario, o trial.Options) (Trial, error)
	// RunInParallel calls the function do n times in parallel, using this executor and any idle executors.
	RunInParallel(ctx context.Context, n int, do func(context.Context, Executor) error) error
	// JudgeBaseline returns the judgement of a fault-free scenario. It executes each scenario at most once per
	// run. Later trials of the same workload are compared with that fault-free trial.
	JudgeBaseline(ctx context.Context, s scenario.Scenario) (properties.Judgement, error)
	// SupportsScenario reports whether the target has every role and ability that the scenario needs.
	SupportsScenario(s scenario.Scenario) bool
	// ReplayCommand returns a command line that executes the scenario without a file, or "" if there is none.
	ReplayCommand(s scenario.Scenario) string
	// BudgetSpent reports whether the run's time budget is used up.
	BudgetSpent() bool
}

// AddTrial adds a judged trial of the named run to the findings. A violation of a new kind is saved,
// replayed and shrunk before this method returns.
func (tr *Triager) AddTrial(ctx context.Context, t Trial, run string) error {
	f, reported := tr.Findings, t.reportedJudgement()
	f.withLock(func() {
		f.addVerdicts(reported, t.Describe(run), len(t.Scenario.AllFaults()) == 0 || t.Variant != "" && reported.Verdict == properties.Fail)
		if reported.Verdict == properties.UnknownResult {
			f.unknownTrialCount++
			f.allUnknownReasons.Add(t.Describe(run), t.WhyUnknown())
			f.debugCommand = cmp.Or(f.debugCommand, tr.Executor.ReplayCommand(t.Scenario))
		}
	})
	// Every violation is saved before the first replay, because the job's next trial deletes the process logs of
	// this trial.
	var added []*finding
	var interruption error
	for _, p := range t.Judgement.Results {
		x, err := tr.addViolations(ctx, t, p)
		if interruption = cmp.Or(interruption, err); x != nil {
			added = append(added, x)
		}
	}
	if interruption != nil {
		return interruption
	}
	for _, x := range added {
		if err := tr.replayAndShrink(ctx, t, x); err != nil && !errors.Is(err, trial.ErrGivenUp) {
			return err
		}
	}
	return nil
}

// addViolations adds a trial's violations of one property, and returns the finding if the first is new. If the run is interrupted
// meanwhile, the first is saved without its story, because its cell and its property already count as violated.
func (tr *Triager) addViolations(ctx context.Context, t Trial, p properties.Result) (added *finding, _ error) {
	f, name := tr.Findings, t.reportedName(p)
	var newSightings []report.Sighting
	for i, violation := range violationsWorthExplaining(t, p.Violations) {
		explained, err := tr.explain(ctx, t, p.Property, violation)
		if err != nil && (i > 0 || tr.hasStoppedAtFirst()) {
			return added, err
		}
		seen := explained.seenIn(t)
		f.withLock(func() {
			known := f.faultsAndCausesByProperty[name]
			if f.faultsAndCausesByProperty[name] = report.AddSighting(known, seen.Sighting); len(f.faultsAndCausesByProperty[name]) > len(known) {
				newSightings = append(newSightings, seen.Sighting)
			}
		})
		if i == 0 { // a cell counts once, even if it affects several orders
			added = tr.addIfNew(t, p, explained, seen)
		}
		if ctx.Err() != nil {
			return added, err
		}
	}
	if added != nil {
		added.newSightings = newSightings
	}
	return added, nil
}

// addIfNew adds and announces a finding for a violation of a new kind. It returns nil for one of a known kind.
func (tr *Triager) addIfNew(t Trial, p properties.Result, explained explainedViolation, seen report.Violation) *finding {
	name := t.reportedName(p)
	record := tr.reportEntryIfNewViolation(name, seen, t)
	if record == nil {
		return nil
	}
	record.Sighting = seen.Sighting
	added := tr.addFinding(t, p, explained, record)
	if tr.announce(name, p, explained.Violation); p.Claimed && tr.OnBug != nil {
		tr.OnBug(t.Bug(p.Property, explained.Violation))
	}
	return added
}

// announce tells the user of a new finding, unless it is only for information.
func (tr *Triager) announce(property string, p properties.Result, v properties.Violation) {
	switch {
	case tr.OnFinding == nil:
	case p.Warning:
		tr.OnFinding(fmt.Sprintf("warning, %s: %s", property, v.Summary))
	case p.Claimed:
		tr.OnFinding(fmt.Sprintf("violation of %s: %s", property, v.Summary))
	}
}

func (tr *Triager) hasStoppedAtFirst() bool {
	isConfirmed, _ := tr.Findings.FirstConfirmedStatus()
	return tr.StopAtFirst && isConfirmed
}

// violationsWorthExplaining returns the first violations, and each later one that has a new outcome, consumer or fault. An
// explanation walks the whole history, and a large workload may have thousands of violations.
func violationsWorthExplaining(t Trial, all []properties.Violation) (list []properties.Violation) {
	type kind struct {
		outcome          properties.Delivery
		consumer, faults string
	}
	isSeen := map[kind]bool{}
	for i, v := range all {
		k := kind{v.Outcome, v.Consumer, faults.FormatFaults(t.Scenario.Near(v.Order))}
		if i < report.MaxViolationsOfTrial || !isSeen[k] {
			list, isSeen[k] = append(list, v), true
		}
	}
	return list
}

// explainedViolation is a violation with its story, which may be nil.
type explainedViolation struct {
	properties.Violation
	story *story.Story
}

// explain finds the story of a violation. It returns an error only if the context has ended, and the violation then has no story.
func (tr *Triager) explain(ctx context.Context, t Trial, property string, violation properties.Violation) (explainedViolation, error) {
	findStory := tr.findStory
	if findStory == nil {
		findStory = story.ExplainViolation
	}
	found, err := parallel.Compute(ctx, func() *story.Story { return findStory(t.History, property, violation) })
	return explainedViolation{violation, found}, err
}

// sightingIn returns the fault, the cause and the outcome of a violation of the given trial.
func (v explainedViolation) sightingIn(t Trial) report.Sighting {
	cause := ""
	if v.story != nil && v.story.Cause != nil {
		cause = v.story.Cause.Name
	}
	sighting := report.NewSighting(t.describeFaultsNearOrder(v.Order), cause)
	sighting.Outcome, sighting.Route = v.Outcome, t.Scenario.Route
	return sighting
}

// seenIn returns what [report.MayShareRoot] compares.
func (v explainedViolation) seenIn(t Trial) report.Violation {
	return report.Violation{Sighting: v.sightingIn(t), Order: v.Order}
}

// reportEntryIfNewViolation returns an empty report entry for a violation that must be replayed and shrunk. If similar
// violations are already known, it only counts the violation and returns nil.
func (tr *Triager) reportEntryIfNewViolation(property string, seen report.Violation, t Trial) *report.Violation {
	f, key := tr.Findings, property+" "+t.signature()
	f.mu.Lock()
	defer f.mu.Unlock()
	known := f.violationBySignature[key]
	// If the property already fails without any fault, this violation is not new. The exception is a cell that
	// violates a claimed property: only the runs that passed get cells, so its fault has caused the violation.
	faultFree := f.violationBySignature[property+" "+keyInRoute(t.Scenario.Route, noFault)]
	if known == nil && faultFree != nil && faultFree.Reproduced.Failed > 0 && (t.IsRandom || !f.isPropertyClaimed[property]) {
		known = faultFree
	}
	// The first loss that comes from a hazard is always examined. Other bugs of the relay must not crowd it out.
	isFirstHazardLoss := t.FollowsHazard && property == properties.NoLostEvent && !f.hasLossFromHazard()
	// Each variant that fails a run gets its own file, because no command line can replay it.
	isFailedVariant := t.Variant != "" && f.isPropertyClaimed[property]
	if known == nil && t.IsRandom {
		known = f.findViolationBySingleFault(property, t.Scenario)
	}
	hasEnough, cause := f.hasEnoughFindings(property, t.Scenario, t.IsRandom), seen.Sighting.Cause
	if f.IsQuick && cause != "" && !t.IsShortened { // a trial with short waits is no evidence for a new cause
		// This trial is paid for, and a related cause may describe the bug better.
		ofSameCause := lists.Keep(f.proofsOf(property, seen), func(p proof) bool { return p.seen.Sighting.Cause == cause })
		hasEnough = f.isAnyAsSimple(ofSameCause, t.Scenario)
	}
	switch {
	case known != nil:
		known.Cells++
	case hasEnough && !isFirstHazardLoss && !isFailedVariant:
		f.addUntriagedViolation(property, t, tr.Executor.ReplayCommand(t.Scenario))
	default:
		f.violationBySignature[key] = &report.Violation{Cells: 1, Route: t.Scenario.Route}
		f.proofs = append(f.proofs, proof{property, seen, f.violationBySignature[key]})
		return f.violationBySignature[key]
	}
	return nil
}

// replayAndShrink replays a saved finding, and then looks for a better scenario for it.
func (tr *Triager) replayAndShrink(ctx context.Context, t Trial, x *finding) error {
	t, needsNoFault, err := tr.dropNeedlessFaults(ctx, x, t)
	if needsNoFault && tr.Findings.mergeIfDuplicate(x, t.Scenario) {
		return removeFilesOfDuplicate(x)
	}
	if err == nil && !needsNoFault {
		t, err = tr.replayFinding(ctx, x, t)
	}
	if err != nil {
		return fmt.Errorf("replay a violation of %s: %w", x.property, err)
	}
	if ctx.Err() != nil {
		return nil // the run has ended at another violation and has cancelled these replays
	}
	tr.Findings.withLock(func() {
		x.isReplayDone = true
		tr.Findings.setFirstConfirmed(x)
	})
	if err := tr.improveScenario(ctx, x, t); err != nil {
		if ctx.Err() != nil || errors.Is(err, trial.ErrGivenUp) {
			return fmt.Errorf("look for a smaller scenario of %s: %w", x.property, err)
		}
		// The finding is already saved, so the run can go on without a smaller scenario.
		tr.Log.Warn("the search for a smaller scenario ended early", "scenario", x.reportEntry.Scenario, "error", err)
	}
	tr.Findings.withLock(func() { x.isShrinkingDone = true })
	return nil
}

// replayFinding replays a new finding, and returns the trial that is saved for it afterwards.
func (tr *Triager) replayFinding(ctx context.Context, x *finding, t Trial) (Trial, error) {
	if tr.Findings.IsQuick && tr.ReplayCount == 0 {
		return tr.replayForQuickRun(ctx, x, t)
	}
	return t, tr.replayAndCountFailures(ctx, x, t.Scenario, tr.replayCountFor(x.property, t))
}

// replayAndCountFailures replays a finding's scenario and counts how often the violation happens again. A replay is not
// counted if the servers failed. A replay is also not counted if an error of the target ended it early, for
// example after a server crash.
func (tr *Triager) replayAndCountFailures(ctx context.Context, x *finding, s scenario.Scenario, times int) error {
	return tr.Executor.RunInParallel(ctx, times, func(ctx context.Context, e Executor) error {
		begin := time.Now()
		t, err := e.Execute(ctx, s, trial.Options{IsRecheck: true})
		tr.Findings.withLock(func() { x.replayTime = time.Since(begin) })
		failed := Violates(t.Judgement, x.judgedProperty)
		if err == nil && t.InfraErr == nil && (failed || !t.TargetMisbehaved) {
			tr.Findings.withLock(func() { x.reportEntry.Reproduced.Count(failed) })
		}
		return err
	})
}

// replayCountFor returns how often the next violation of the property is replayed. The trial of an incident
// is slow.
func (tr *Triager) replayCountFor(property string, t Trial) int {
	if tr.ReplayCount > 0 {
		return tr.ReplayCount
	}
	if t.Variant != "" || tr.Findings.isWarning(property) || tr.Findings.hasReliableFinding(property) {
		return 1
	}
	return 3
}
