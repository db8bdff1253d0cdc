// Package doctor checks a target step by step, from reading the manifest to applying the first event. It names the
// first step that fails. If all steps work, it measures the target and estimates how long a sweep takes.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/shirou/gopsutil/v4/load"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/sweep/symptom"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Examination is the result of checking a target with the doctor command.
type Examination struct {
	// Steps holds the result of each check, in the order in which the checks are made.
	Steps []diagnosis.Step
	// Result is the result of the fault-free runs, if all steps work. If a step fails and the cause may be a bug
	// in the outbox, Result comes from one trial that tries to confirm the bug. Otherwise Result is nil.
	Result *report.Result
	// Transaction says whether the order and its outbox row commit together. It is nil if a step has failed.
	Transaction *diagnosis.Transaction
	// Refused says what the isolated processes have tried to reach in vain, whether or not a step has failed.
	Refused []string
	// MergedDatabases says which isolated consumers have asked for another database than the app, and got the app's.
	MergedDatabases []string
	// Alarm is a line for a manifest without that key. It is empty if the outbox row does not show what to propose.
	Alarm string
	// alarmStep is the result of a dry run for the manifest's own alarm.
	alarmStep diagnosis.Step
	// Pace and Advice are set after the fault-free runs.
	Pace   *diagnosis.Pace
	Advice []string
	// Estimate is for the whole sweep, and QuickEstimate for a quick run. Both are nil unless the fault-free runs pass.
	Estimate, QuickEstimate *Estimate
	// JVMs has an entry for each role that runs on a JVM. It is nil if a step has failed.
	JVMs []JVM
	// Load is the machine's load average over the last minute, or 0 if it is not known. If it is
	// higher than the number of processors, other programs have slowed the target down.
	Load float64
}

// Wrong returns the step that has failed, or nil.
func (e Examination) Wrong() *diagnosis.Step {
	for i := range e.Steps {
		if e.Steps[i].State == diagnosis.Wrong {
			return &e.Steps[i]
		}
	}
	return nil
}

// Verdict returns the verdict in the field Result. The verdict is unknown if Result is nil, or if Result is a pass
// although a step has failed.
func (e Examination) Verdict() properties.Verdict {
	if e.Result == nil || e.Wrong() != nil && e.Result.Verdict == properties.Pass {
		return properties.UnknownResult
	}
	return e.Result.Verdict
}

// Examine checks a target step by step. A failed step is reported in the result, and not as an error. The estimates
// assume a run with the given jobs. If onStep is not nil, Examine calls it with the result
// of each step as soon as that result is known.
func Examine(ctx context.Context, s *session.Session, target targets.Target, o sweep.Options, jobs Jobs, onStep func(diagnosis.Step)) (Examination, error) {
	x := &examiner{target: target.WithDefaults(), jobs: jobs, onStep: onStep}
	if avg, err := load.AvgWithContext(ctx); err == nil {
		x.examination.Load = avg.Load1
	}
	o.SkipSweep, o.Quick, o.Budget = true, false, 0
	err := x.examine(ctx, s, o)
	return x.examination, err
}

// examiner runs the doctor's checks and collects their results in an [Examination].
type examiner struct {
	target      targets.Target
	jobs        Jobs
	onStep      func(diagnosis.Step)
	examination Examination
	meter       meter
	// jobCost is what a job needs for the target's own kind of broker and for its schema.
	jobCost cost
}

func (x *examiner) examine(ctx context.Context, s *session.Session, o sweep.Options) error {
	ok := func(step, what string) { x.addSteps(diagnosis.Step{Name: step, State: diagnosis.OK, What: what}) }
	if err := x.target.Validate(); err != nil {
		x.addFinalSteps(diagnosis.Step{Name: diagnosis.Manifest, State: diagnosis.Wrong, What: err.Error()})
		return nil
	}
	ok(diagnosis.Manifest, "the manifest can be read, and every key is valid")
	costOfServers := startCounting()
	if err := s.EnsureServersFor(ctx, x.target); err != nil {
		return err
	}
	x.jobCost = costOfServers()
	ok(diagnosis.Servers, describeServers(s))

	start := time.Now()
	if err := s.Build(ctx, x.target, o.Progress); err != nil {
		return x.endIfTargetError(err)
	}
	if n := len(x.target.Build); n > 0 {
		ok(diagnosis.Build, fmt.Sprintf("%d of %d commands succeeded", n, n))
	}
	var err error
	if x.target, o.NoteOnRoutes, err = routes.OfOrder(x.target); err != nil {
		return x.endIfTargetError(err)
	}
	costOfSchemas := startCounting()
	r, err := s.NewRun(ctx, x.target, o, start)
	if err != nil {
		return x.endIfTargetError(err)
	}
	x.jobCost = x.jobCost.plus(costOfSchemas())
	x.jobCost.processor /= time.Duration(len(r.Pool.Jobs))
	x.meter.watchJobs(r.Pool)
	if ok(diagnosis.Schema, describeSchema(x.target)); manifest.HasOnlyRoutes(x.target.Manifest) {
		return x.examineRoutes(ctx, s, r)
	}
	return x.examineOrders(ctx, r)
}

func (x *examiner) examineOrders(ctx context.Context, r *sweep.Run) error {
	dry, err := DryRun(ctx, r, x.addSteps)
	// The app's own timeouts may have expired while the machine was briefly busy. So if the app refused the order,
	// try once more.
	if wrong := dry.Wrong(); wrong != nil && wrong.Name == diagnosis.Order {
		dry, err = DryRun(ctx, r, x.addSteps)
	}
	if err != nil {
		return err
	}
	x.examination.Pace, x.examination.Transaction, x.examination.Refused = dry.Pace, dry.Transaction, dry.Refused
	x.examination.MergedDatabases, x.examination.Alarm = dry.MergedDatabases, dry.Alarm
	if dry.Wrong() == nil {
		x.addSteps(dry.Steps...)
		if x.target.Alarm != nil {
			x.addSteps(dry.alarmStep)
		}
		if x.examination.Wrong() != nil {
			return nil
		}
		if err := x.compareJVMFlags(ctx, r); err != nil {
			return err
		}
		return x.measureFaultFreeRuns(ctx, r)
	}
	if x.addFinalSteps(dry.Steps...); x.examination.Wrong() != nil && x.examination.Wrong().Outbox {
		return x.confirmViolation(ctx, r)
	}
	return nil
}

// addSteps adds each step to the examination once. A step that has passed is replaced if it fails later, for
// example because its process exits.
func (x *examiner) addSteps(steps ...diagnosis.Step) {
	for _, step := range steps {
		if i := slices.IndexFunc(x.examination.Steps, func(s diagnosis.Step) bool { return s.Name == step.Name }); i >= 0 {
			if step.State != diagnosis.Wrong || x.examination.Steps[i].State == diagnosis.Wrong {
				continue
			}
			x.examination.Steps = x.examination.Steps[:i]
		}
		x.examination.Steps = append(x.examination.Steps, step)
		if x.onStep != nil {
			x.onStep(step)
		}
	}
}

// addFinalSteps adds the given steps to the examination, and marks all remaining steps as not tried.
func (x *examiner) addFinalSteps(steps ...diagnosis.Step) {
	x.addSteps(steps...)
	for _, name := range diagnosis.StepNames(x.target.Manifest) {
		x.addSteps(diagnosis.Step{Name: name, State: diagnosis.NotTried})
	}
}

// endIfTargetError records an error of the target as a failed step, and ends the examination. It returns any other
// error.
func (x *examiner) endIfTargetError(err error) error {
	targetErr, ok := errors.AsType[*trial.TargetError](err)
	if !ok {
		return err
	}
	if targetErr.Refused != "" {
		x.examination.Refused = []string{targetErr.Refused}
	}
	f := symptom.Failure(targetErr, nil)
	x.addFinalSteps(diagnosis.Step{Name: f.Step, State: diagnosis.Wrong, What: f.What, Mend: f.Fix, Evidence: f.Evidence})
	return nil
}

// describeServers says which servers the session uses. The text has no passwords.
func describeServers(s *session.Session) string {
	st := s.Stacks[0]
	place, broker := " of this machine, started for this run", ", started for this run"
	if image := st.Database.Image(); image != "" {
		place = " in a container of " + image
	} else if image := st.UnpackedImage(string(st.Database.Descriptor().Kind)); image != "" {
		place = " from the image " + image
	} else if !st.Database.IsManaged() {
		place = " at " + st.Database.Addr() + ", given by URL"
	} else if s.Options.Stack.DatabaseSource == "embedded" {
		place = ", downloaded, started for this run"
	}
	var lacks string
	for _, phrase := range st.Differences() {
		lacks += "; not reproduced: " + phrase
	}
	if d := st.Broker.Descriptor(); d.IsAbsent {
		return fmt.Sprintf("%s %s%s; %s%s", st.Database.Descriptor().DisplayName, st.Database.Version(), place, d.DisplayName, lacks)
	}
	if image := st.BrokerImage(); image != "" {
		broker = " in a container of " + image
	} else if image := st.UnpackedImage(string(st.Broker.Descriptor().Kind)); image != "" {
		broker = " from the image " + image
	} else if !st.Broker.IsManaged() {
		broker = " at " + st.Broker.Addr() + ", given by URL"
	}
	return fmt.Sprintf("%s %s%s; %s %s%s", st.Database.Descriptor().DisplayName, st.Database.Version(), place, st.Broker.Descriptor().DisplayName, st.Broker.Version(), broker+lacks)
}

// describeSchema says how the target's schema was created.
func describeSchema(t targets.Target) string {
	var parts []string
	if n := len(t.SchemaSQL); n > 0 {
		names := strings.Join(t.Schema.Files, ", ")
		if len(t.Schema.Files) != n {
			names = fmt.Sprintf("SQL in %d parts", n)
		}
		parts = append(parts, names+" applied")
	}
	switch {
	case len(t.Schema.Run) > 0:
		parts = append(parts, strings.Join(t.Schema.Run, " ")+" succeeded")
	case manifest.HasMigration(t.Schema):
		parts = append(parts, "the migration's image succeeded")
	case t.Schema.ByApp:
		parts = append(parts, "the app created the schema")
	}
	for _, c := range manifest.ConsumersOf(t.Manifest) {
		if c.Database != nil {
			parts = append(parts, c.Key+" has a database of its own")
		}
	}
	return cmp.Or(strings.Join(parts, "; "), "the manifest has no schema")
}
