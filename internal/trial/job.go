package trial

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/proc"
	"github.com/outboxtest/outboxtest/internal/stack"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Config is what a job needs. The job only borrows the stack and the guard. Their owner closes them after the
// job's last trial.
type Config struct {
	Target targets.Target
	Stack  *stack.Stack
	Guard  *proc.Guard
	// Self returns the command that starts the harness's own binary as the named role.
	Self func(role string) (argv, env []string)
	// Dir holds the logs of the current trial.
	Dir string
	// Files holds the instances' configuration files, which may contain passwords. Each trial removes its files.
	Files string
	// Ports is shared by the jobs of a run. If it is nil, the job creates its own.
	Ports *Ports
	// Containers is shared by the jobs of a run. Only roles that run in containers need it.
	Containers *Containers
	// Unreadable may be nil. Otherwise a fault-free trial asks it, while waiting, whether the history so far
	// already shows that the trial cannot be judged. If so, the trial stops waiting.
	Unreadable func(history []properties.Event, seen Observations) bool
	Log        *slog.Logger
}

// Job executes trials of one target on one stack, one after another.
type Job struct {
	launcher    *target.Launcher
	events      *manifest.EventReader
	unreadable  func([]properties.Event, Observations) bool
	commitStyle *workload.CommitStyle

	trials int    // how many have begun
	logs   string // the folder of the latest trial
}

// NewJob creates the target's schema in a template database. The target must already be built, see [Build].
func NewJob(ctx context.Context, c Config) (*Job, error) {
	events, err := manifest.CompileEvent(c.Target.Event)
	if err != nil {
		return nil, &TargetError{Stage: target.StageManifest, What: "event: " + err.Error()}
	}
	files, err := filepath.Abs(c.Files) // the instances have other working directories
	if err != nil {
		return nil, fmt.Errorf("the path of the instances' files: %w", err)
	}
	launcher := &target.Launcher{
		Target: c.Target, Stack: c.Stack, Guard: c.Guard, SelfCommand: c.Self, Dir: c.Dir, Files: files,
		Ports: cmp.Or(c.Ports, NewPorts()), Containers: c.Containers, Log: cmp.Or(c.Log, slog.New(slog.DiscardHandler)),
	}
	if err := launcher.Prepare(ctx); err != nil {
		return nil, err
	}
	return &Job{launcher: launcher, events: events, unreadable: c.Unreadable, commitStyle: workload.NewCommitStyle()}, nil
}

// Execute makes one attempt at a scenario. The baseline is that of the scenario's workload, and may be nil.
// The outcome has a history whenever one was recorded. An error means that the trial could not be
// carried out, and is a *[TargetError] if the target is the cause. Execute leaves nothing behind
// except the folder with the logs.
func (j *Job) Execute(ctx context.Context, s scenario.Scenario, baseline *properties.Baseline, o Options) (Outcome, error) {
	return j.execute(ctx, &trial{scenario: s, baseline: baseline, options: o})
}

// execute gives the trial its log folder, database and stream, runs it, and cleans up.
func (j *Job) execute(ctx context.Context, t *trial) (out Outcome, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if err := t.createParts(ctx, j); err != nil {
		return Outcome{}, err
	}
	if out.Logs, err = j.nextLogFolder(); err != nil {
		return Outcome{}, err
	}
	defer func() {
		err = errors.Join(err, t.instances.Release())
		out.MissedOverlap = out.MissedOverlap && err == nil
	}()
	servers := j.launcher.Stack
	if t.db, err = servers.Postgres.NewDatabase(ctx); err != nil {
		return out, fmt.Errorf("make the trial's database: %w", err)
	}
	defer func() { err = errors.Join(err, t.db.Drop(context.WithoutCancel(ctx))) }()
	t.commits.DB = t.db
	if err = t.commits.Start(ctx); err != nil {
		return out, err
	}
	if t.stream, err = servers.Broker.NewStream(ctx, j.launcher.BrokerLayout()); err != nil {
		return out, fmt.Errorf("make the trial's stream: %w", err)
	}
	defer func() { err = errors.Join(err, t.stream.Drop(context.WithoutCancel(ctx))) }()
	t.connectParts(j)
	err = t.run(ctx, out.Logs)
	out.MissedOverlap = err == nil && t.workload.OrdersFailedToOverlap()
	out.Played, out.History = t.playedScenario(), t.finishHistory()
	out.Segments, out.Seen, out.Unreadable = t.drainedSegments, t.notes.Observations(), t.drain.IsVerdictImpossible
	return out, err
}

// nextLogFolder removes the logs of the previous trial, and creates the folder for the next.
func (j *Job) nextLogFolder() (_ string, err error) {
	if err := os.RemoveAll(j.logs); err != nil {
		return "", fmt.Errorf("remove the last trial's logs: %w", err)
	}
	j.trials++
	j.logs, err = j.launcher.CreateEmptyLogFolder(fmt.Sprintf("trial-%d", j.trials))
	return j.logs, err
}

// ErrGivenUp ends a trial for which [Options.ShouldGiveUp] returned true. Its history must not be judged.
var ErrGivenUp = errors.New("the trial was given up")

// Options say how a scenario is executed. With the zero value, a trial waits long enough to prove what it finds.
type Options struct {
	// Recheck only asks whether a proven violation comes back. A missing event then counts as lost after a fifth
	// of the usual time. Such a trial must not decide a target's verdict, and its history must not be shown.
	Recheck bool
	// FullAckWait lets the broker wait for the consumers' whole acknowledgement timeout before it redelivers.
	// Other trials shorten that time to one second, which cannot prove a violation.
	FullAckWait bool
	// WaitForFirstPoll places the first order only after the relays have polled, as in a recording. It helps a
	// fault that did not fire: a relay may handle the rows that exist at its start with other requests.
	WaitForFirstPoll bool
	// WantSegment may be nil. Otherwise it is asked before each of the scenario's Segments, by index, whether to
	// play it. A segment whose fault does not fire then counts as fault-free. See [Outcome.Played].
	WantSegment func(segment int) bool
	// ShouldGiveUp may be nil. Otherwise another goroutine calls it regularly until the outbox has drained.
	// overdue is true if an event or an effect has been missing for longer than the delivery deadline.
	ShouldGiveUp func(overdue bool) bool
	// StartOverdue makes the trial count as overdue from its start. It is for a trial that checks a suspicion
	// from an earlier one.
	StartOverdue bool
}

// Outcome is the result of one trial.
type Outcome struct {
	History []properties.Event
	// Played is the scenario without the segments that [Options.WantSegment] skipped. It matches the history.
	Played scenario.Scenario
	// Logs is the folder with the log of each instance. The job removes it when the next trial begins.
	Logs string
	// Segments counts the segments that drained after all their faults had fired.
	Segments int
	// Seen is set in a dry run, and in a fault-free trial of a job that has [Config.Unreadable].
	Seen Observations
	// Unreadable is true if [Config.Unreadable] ended the trial's waits.
	Unreadable bool
	// MissedOverlap means that two orders did not overlap as planned, because the app commits by another
	// request than the job expected. The job now knows that request, so the caller should execute the
	// scenario once more on the same job. It is never set together with an error.
	MissedOverlap bool
}
