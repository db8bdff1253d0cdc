package harness

import (
	"context"
	"errors"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/onboard/doctor"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/incident"
	"github.com/outboxtest/outboxtest/internal/sweep/routes"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/targets"
)

// Session owns the servers of a run. It also owns a guard process, which cleans up if the current process is
// killed. One session can test several targets, one after another or in parallel with [Session.SideBySide]. Close
// stops everything that the session has started.
type Session session.Handle

func (s *Session) servers() *session.Session { return session.Of(session.Handle(*s)) }

// Open starts a session with one database server and one broker for each job. If Options.Jobs is 0, it starts only
// those of the first job, and runs add the others. Open also starts the guard process that cleans up if the current
// process is killed.
func Open(ctx context.Context, o Options) (*Session, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	servers, err := session.Open(ctx, o.sessionOptions())
	if err != nil {
		return nil, err
	}
	return new(Session(servers.Handle())), nil
}

// Close stops the session's processes and removes everything that the session has created. It is safe to call
// Close more than once.
func (s *Session) Close() error { return s.servers().Close() }

// Run tests one target in a session of its own. See [Session.Run].
func Run(ctx context.Context, target targets.Target, o Options) (Result, error) {
	s, err := Open(ctx, o.For(target))
	if err != nil {
		return Result{}, err
	}
	result, err := s.Run(ctx, target, o)
	return result, errors.Join(err, s.Close())
}

// Run records the fault-free runs of a target and tests their cells. It then executes random scenarios if the
// options ask for them. With Options.Incidents, it executes the incidents instead. It writes its files under
// Options.Out. It ignores the options that choose servers, because the session has already started the servers.
//
// An error means that the run did not finish. The error is a *[TargetError] if the target cannot be tested until
// it is fixed. It is the context's error if the run was interrupted. Any other error means that the servers or the
// machine have failed. After an error, the result holds what was found so far, and its verdict is fail or unknown.
func (s *Session) Run(ctx context.Context, target targets.Target, o Options) (Result, error) {
	incidents, err := o.loadIncidents()
	if err != nil {
		return Result{}, err
	}
	if o.Route != "" && target.Requests == nil {
		return Result{}, sweep.InputErrorf("--route: %s has no routes, because it lacks the key requests: leave the flag out", sweep.TargetName(target))
	}
	r, err := s.newRun(ctx, target, o.withSeed(), scenario.Scenario{}, incidents...)
	if err != nil {
		return Result{}, err
	}
	result, err := r.ExecuteWithPlaces(ctx)
	result.NotReproduced, result.OnlyRoute = s.notReproduced(r.Target), o.Route
	noteRealClockOfImages(&result, r.Target)
	return secret.Masked(r.Options.Secrets, result), r.Options.Secrets.MaskError(err)
}

// Replay executes a scenario the given number of times, spread over all jobs of the session. It first executes the
// scenario once without its faults, for comparison. Progress reports use the phase name "replay".
func (s *Session) Replay(ctx context.Context, target targets.Target, sc scenario.Scenario, times int, o Options) (Replayed, error) {
	if times < 1 {
		return Replayed{}, sweep.InputErrorf("a scenario is replayed at least once, not %d times", times)
	}
	if err := sc.Validate(); err != nil {
		return Replayed{}, sweep.InputErrorf("%v", err)
	}
	o.Budget = min(o.Budget, 0) // a replay has no time limit, but a negative one is still refused
	r, err := s.newRun(ctx, target, o, sc)
	if err != nil {
		return Replayed{}, err
	}
	replayed, err := r.Replay(ctx, sc, times)
	return secret.Masked(r.Options.Secrets, replayed), r.Options.Secrets.MaskError(err)
}

// newRun checks the options, the target and the scenario. It then builds the target and creates the jobs that will
// execute the trials.
func (s *Session) newRun(ctx context.Context, target targets.Target, o Options, sc scenario.Scenario, incidents ...incident.Incident) (*sweep.Run, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	target = s.servers().OnDatabaseOfScenario(target.WithDefaults(), databases.Kind(sc.Database))
	if err := target.Validate(); err != nil {
		return nil, sweep.InputErrorf("%v", err)
	}
	if target, err = s.servers().OnChosenServers(target); err != nil {
		return nil, err
	}
	target, note, err := routes.OfOrder(target)
	if err != nil {
		return nil, err
	}
	target.Claims = o.claimsFor(target, sc)
	if err := sweep.CheckScenario(sc, target); err != nil {
		return nil, err
	}
	if err := s.servers().CheckRefusals(target, sc.AllFaults()); err != nil {
		return nil, err
	}
	// The budget begins afterwards, so it does not pay for a broker that has to be downloaded or started.
	if err := s.servers().BuildBesideServers(ctx, target, o.Progress); err != nil {
		return nil, err
	}
	options := o.sweepOptions()
	options.Secrets = s.servers().SecretsOf(target)
	options.Incidents, options.NoteOnRoutes = incidents, note
	r, err := s.servers().NewRun(ctx, target, options, time.Now())
	if err != nil {
		return nil, err
	}
	return r, options.Secrets.MaskError(routes.AddTo(ctx, s.servers(), r, sc))
}

// Examine checks a target step by step: it builds the target, creates the schema, and observes one fault-free
// trial with one order. It stops at the first step that fails, and reports that step in the result instead of
// returning an error. If all steps work, it executes and measures the fault-free runs of a sweep.
//
// If onStep is not nil, Examine calls it with the result of each step as soon as that result is known. The
// estimates assume a run with the same Options.Jobs. Examine returns the same errors as [Session.Run],
// except for those that it reports as a failed step.
func (s *Session) Examine(ctx context.Context, target targets.Target, o Options, onStep func(Step)) (Examination, error) {
	o, err := o.withSeed().withDefaults()
	if err != nil {
		return Examination{}, err
	}
	if target, err = s.servers().OnChosenServers(target); err != nil {
		return Examination{}, err
	}
	options := o.sweepOptions()
	options.Secrets = s.servers().SecretsOf(target)
	found, err := doctor.Examine(ctx, s.servers(), target, options, doctor.Jobs{Count: o.Jobs, CanAdd: o.mayAddJobs}, func(step Step) {
		if onStep != nil {
			onStep(secret.Masked(options.Secrets, step))
		}
	})
	return secret.Masked(options.Secrets, found), options.Secrets.MaskError(err)
}

// SideBySide calls the function do n times in parallel, for example to test n targets. Each call gets a part of
// the session, with at least one job and its servers. The calls start in order, and at most one call per job runs
// at a time. SideBySide returns when all calls have ended.
//
// If a call returns an error, SideBySide cancels the running calls, starts no more calls, and returns that error.
// Closing a part does nothing: the parts are closed together with the session.
func (s *Session) SideBySide(ctx context.Context, n int, do func(ctx context.Context, part *Session, i int) error) error {
	parts, err := s.servers().Split(ctx, n)
	if err != nil {
		return err
	}
	return parallel.Times(ctx, parallel.FixedPool(len(parts)), n, func(ctx context.Context, part, i int) error { return do(ctx, new(Session(parts[part].Handle())), i) })
}
