package trial

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/properties"
)

// Live is a trial that its caller operates step by step, in order to learn how a target behaves. It is never judged, and
// it uses none of the manifest's queries.
type Live struct {
	DB        database.Database
	Instances *target.Group
	// Publisher is the role that takes events from the outbox to the broker.
	Publisher faults.Role

	trial  *trial
	onWire func(wire.Observation)
	use    func(context.Context, *Live) error
	// nextStream is that of a broker which has replaced the trial's. The recorder gets it under the lock of the proxies.
	nextStream atomic.Pointer[broker.Stream]
}

// RunLive prepares a trial that starts no process, calls use, and cleans up. The proxies call onWire under their lock. Of the options,
// State, System and IsUrgent count.
func (j *Job) RunLive(ctx context.Context, o Options, onWire func(wire.Observation), use func(context.Context, *Live) error) (Outcome, error) {
	return j.executeWithAcceptedLogin(ctx, func() *trial {
		return &trial{scenario: scenario.Scenario{Replicas: 1}, options: o, live: &Live{onWire: onWire, use: use}}
	})
}

func (l *Live) play(ctx context.Context, t *trial) error {
	if !t.commitLog.IsAvailable {
		return fmt.Errorf("outboxtest watches a service through the log of its database, but %w: change that, or leave out the server's URL", t.commitLog.Err())
	}
	l.trial, l.DB, l.Instances, l.Publisher = t, t.db, t.instances, target.PublisherRole(t.launcher.Target)
	t.scheduler.Suspend()
	l.OnExit(func(*target.Instance) bool { return false })
	return l.use(ctx, l)
}

// observe does nothing in a trial that is not live.
func (l *Live) observe(o wire.Observation) {
	if l == nil {
		return
	}
	if stream := l.nextStream.Swap(nil); stream != nil {
		l.trial.recorder.ReportPublishesTo(*stream)
	}
	l.onWire(o)
}

// Start starts the instances of the roles, and waits until they are ready.
func (l *Live) Start(ctx context.Context, roles ...faults.Role) error {
	if err := l.Instances.Start(roles...); err != nil {
		return err
	}
	return l.trial.awaitReady(ctx, roles...)
}

// RememberStartups lets later trials take over the processes of a system that is kept. Call it before they get any work.
func (l *Live) RememberStartups(ctx context.Context) error { return l.trial.rememberStartups(ctx, "") }

// IsInStandingSystem reports whether earlier trials have used the same processes.
func (l *Live) IsInStandingSystem() bool { return l.trial.isInStandingSystem }

// CallsOf returns the requests and mails of one consumer program, or those of all for [faults.Consumer].
func (l *Live) CallsOf(program faults.Role) []footprint.Call {
	return l.trial.recorder.CallsOf(program)
}

// BeginSchedule lets a scheduled relay run. Call it after the setup, because a run may need what that creates.
func (l *Live) BeginSchedule() { l.trial.scheduler.Resume() }

// Restart kills the instance, and starts it. It does not wait until that is ready.
func (l *Live) Restart(in *target.Instance) error {
	if err := in.Kill(); err != nil {
		return err
	}
	l.trial.proxyBoard.CloseKilledInstanceConns(in.ID, false)
	return in.Start()
}

// OnExit restarts an instance that has exited by itself, in place of failing the trial, if isCauseGone returns true.
func (l *Live) OnExit(isCauseGone func(*target.Instance) bool) {
	l.trial.nemesis.IsCauseOfExitGone.Store(new(func(in *target.Instance) bool { return l.stopsSkippingFor(in) || isCauseGone(in) }))
}

// stopsSkippingFor reports whether a step of the clock may have ended a consumer, and then keeps the clock real. A broker is not on
// the clock, so a step can make a wait for it time out.
func (l *Live) stopsSkippingFor(in *target.Instance) bool {
	if !in.ID.Is(faults.Consumer) || !history.HasOnlyWaitedSinceSkip(l.History(), in.ID.String()) {
		return false
	}
	l.trial.skipper.Choice.UseRealClock(in.ID.String() + " has exited after the clock had skipped")
	return true
}

// Err returns the error of a role that has exited or was not ready in time, or nil.
func (l *Live) Err() error { return l.trial.health.Err() }

// History returns what was recorded so far.
func (l *Live) History() []properties.Event { return l.trial.recorder.History() }

// Elapsed returns the time since the trial began, with the time that was skipped.
func (l *Live) Elapsed() time.Duration { return l.trial.recorder.Elapsed() }

// SkipWhileIdle moves the clock until the target is busy, has committed or published something, or has reached the time end.
func (l *Live) SkipWhileIdle(ctx context.Context, end time.Duration) error {
	const step = 5 * time.Second
	for count := l.trial.recorder.LedgerChangeCount(); l.Elapsed() < end && l.trial.recorder.LedgerChangeCount() == count; {
		if hasSkipped, err := l.trial.skipper.SkipAtMost(ctx, step); !hasSkipped || err != nil {
			return err
		}
	}
	return nil
}

// SkipIfIdle moves the clock by at most one step if the target is idle, and reports whether it did.
func (l *Live) SkipIfIdle(ctx context.Context, step time.Duration) (bool, error) {
	if !l.trial.nemesis.AreFaultsWaiting() {
		return false, nil
	}
	return l.trial.skipper.SkipAtMost(ctx, step)
}

// Place asks the app for an order or for its operation, and returns the answer. A refusal does not end the trial.
func (l *Live) Place(ctx context.Context, o scenario.Order) target.Answer {
	if l.Instances.NeedsCustomerRegistration(o.Customer) {
		if a := l.send(ctx, target.OpRegisterCustomer, o); a.Outcome != properties.OK {
			return a
		}
	}
	l.trial.recorder.Add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: history.OpPlace, Order: o.Order, Instance: faults.App.Instance(0).String()}})
	a := l.send(ctx, cmp.Or(o.Operation, history.OpPlace), o)
	l.trial.recorder.Add(properties.Event{Kind: properties.KindAnswer, Answer: &properties.Answer{Op: history.OpPlace, Order: o.Order, Outcome: a.Outcome}})
	return a
}

func (l *Live) send(ctx context.Context, op string, o scenario.Order) target.Answer {
	app := l.Instances.Get(faults.App.Instance(0))
	noAnswer := func(what string) target.Answer {
		return target.Answer{Outcome: properties.Unknown, TargetError: app.NoAnswerError(what)}
	}
	driver, _ := app.Driver()
	if driver == nil {
		return noAnswer("is not running")
	}
	call, err := driver.Open(ctx)
	if err != nil {
		return noAnswer("takes no order: " + err.Error())
	}
	for answers := call.Send(op, o); ; {
		select {
		case a, isAnswered := <-answers:
			if isAnswered {
				return a
			}
			return noAnswer("ended before it answered")
		case <-time.After(outlook.AnswerTime):
			if !app.IsStillLoading() {
				return noAnswer(fmt.Sprintf("did not answer within %v", outlook.AnswerTime))
			}
		case <-ctx.Done():
			return noAnswer("was interrupted")
		}
	}
}

// TakeTablesAsSchema says that the later trials will begin with the tables that the app has created so far, so no state has to bring them.
func (l *Live) TakeTablesAsSchema(ctx context.Context) error {
	if saver := &l.trial.system.stateSaver; saver.err == nil {
		return saver.databases[slices.IndexFunc(l.DB.All(), func(db database.Database) bool { return db.Owner() == "" })].TakeTablesAsTemplate(ctx)
	}
	return nil
}

// WithKeysMoved returns the state for a target in which the named servers take the place of a Redis of the state.
func (s State) WithKeysMoved(oldNameByNew map[string]string) *State {
	s.keys = s.keys.WithMoved(oldNameByNew)
	return &s
}

// AddServers gives the running processes the servers that next has beyond the trial's target, or beyond that of the last call. The
// error is [target.ErrNeedsRestart] if only new processes can get them.
func (l *Live) AddServers(ctx context.Context, next manifest.Target) error {
	return l.trial.launcher.AddServers(ctx, l.Instances, next, func(stream broker.Stream) { l.nextStream.Store(&stream) })
}
