package harness

import (
	"context"
	"errors"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/doctor"
	"github.com/outboxtest/outboxtest/internal/parallel"
	"github.com/outboxtest/outboxtest/internal/session"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/targets"
)

// Session owns the servers of a run, and a guard process that cleans up if this process is killed.
// One session can test several targets, one after another or at once with [Session.SideBySide].
// Close ends everything that the session has started.
type Session struct{ servers *session.Session }

// Open starts the guard process, and one PostgreSQL and one broker for each job.
func Open(ctx context.Context, o Options) (*Session, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	servers, err := session.Open(ctx, o.forSession())
	if err != nil {
		return nil, err
	}
	return &Session{servers}, nil
}

// Close removes what the session has created and ends what it has started. It may be called again.
func (s *Session) Close() error { return s.servers.Close() }

// Run tests one target in a session of its own. See [Session.Run].
func Run(ctx context.Context, target targets.Target, o Options) (Result, error) {
	s, err := Open(ctx, o)
	if err != nil {
		return Result{}, err
	}
	result, err := s.Run(ctx, target, o)
	return result, errors.Join(err, s.Close())
}

// Run records the fault-free runs of a target, visits their cells, and executes random scenarios if
// the options ask for them. It writes its files under Options.Out. It ignores the options that choose
// servers, because the session has already started them.
//
// An error means that the run did not finish. It is a *[TargetError] if the target cannot be tested
// as it is, the context's error if the run was interrupted, and another error if the servers or the
// machine have failed. The result then holds what was found until then, and its verdict is fail or unknown.
func (s *Session) Run(ctx context.Context, target targets.Target, o Options) (Result, error) {
	r, err := s.newRun(ctx, target, o.withSeed(), scenario.Scenario{})
	if err != nil {
		return Result{}, err
	}
	return r.Execute(ctx)
}

// Replay executes a scenario the given number of times, on all jobs of the session. It first executes
// the scenario once without its faults, for comparison. Progress is reported under the phase replay.
func (s *Session) Replay(ctx context.Context, target targets.Target, sc scenario.Scenario, times int, o Options) (Replayed, error) {
	if times < 1 {
		return Replayed{}, sweep.Invalid("a scenario is replayed at least once, not %d times", times)
	}
	if err := sc.Validate(); err != nil {
		return Replayed{}, sweep.Invalid("%v", err)
	}
	r, err := s.newRun(ctx, target, o, sc)
	if err != nil {
		return Replayed{}, err
	}
	return r.Replay(ctx, sc, times)
}

// newRun checks the options, the target and the scenario. It then builds the target and makes its jobs.
func (s *Session) newRun(ctx context.Context, target targets.Target, o Options, sc scenario.Scenario) (*sweep.Run, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	target = target.WithDefaults()
	if err := target.Validate(); err != nil {
		return nil, sweep.Invalid("%v", err)
	}
	if err := sweep.CheckScenario(sc, target); err != nil {
		return nil, err
	}
	start := time.Now()
	if err := s.servers.Build(ctx, target, o.Progress); err != nil {
		return nil, err
	}
	return s.servers.NewRun(ctx, target, o.forRun(), start)
}

// Examine checks a target step by step: it builds the target, creates the schema, and observes one
// fault-free trial of one order. It stops at the first step that is wrong, which is no error. If no
// step is wrong, it executes and measures the fault-free runs of a sweep.
//
// If onStep is not nil, it gets each step as soon as the step is known. The estimate is for
// Options.Jobs. The errors are those of [Session.Run], except for those that a step reports.
func (s *Session) Examine(ctx context.Context, target targets.Target, o Options, onStep func(Step)) (Examination, error) {
	o, err := o.withSeed().withDefaults()
	if err != nil {
		return Examination{}, err
	}
	return doctor.Examine(ctx, s.servers, target, o.forRun(), o.Jobs, onStep)
}

// SideBySide calls do n times in parallel, for example to run n targets. Each call gets a part of the
// session, with at least one job and its servers. The calls start in order, as many at a time as there
// are jobs. SideBySide returns when all have ended. The first error cancels the running calls, starts
// no more, and is returned. A part ends with its session, and closing a part does nothing.
func (s *Session) SideBySide(ctx context.Context, n int, do func(ctx context.Context, part *Session, i int) error) error {
	parts, err := s.servers.Split(n)
	if err != nil {
		return err
	}
	return parallel.Times(ctx, parallel.FixedPool(len(parts)), n, func(ctx context.Context, part, i int) error { return do(ctx, &Session{parts[part]}, i) })
}
