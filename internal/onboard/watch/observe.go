// Package watch starts a service once, lets its caller send the requests, and notes what the service lacks. It changes no draft,
// and returns [Findings].
package watch

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/fileopens"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/sweep/symptom"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// These durations limit how long a service is watched. They decide no verdict: what is not seen in time is marked.
const (
	EventPatience, QuietTime = outlook.FirstEventTime, outlook.RestTime
	// UsualPollTime is longer than the usual poll intervals of five and ten seconds.
	UsualPollTime = 12 * time.Second
	PollInterval  = 100 * time.Millisecond
)

// Options says what to watch.
type Options struct {
	// Target is a result of [manifest.WithoutOrders].
	Target targets.Target
	// Setup are steps that come before the first request. They may use values of earlier answers that no rule saves yet.
	Setup []manifest.SetupStep
	// QuotedNames are the variables that the requests have in single quotes.
	QuotedNames []string
	// List has the requests, if they are known. Survey is set if they are to come from an OpenAPI document.
	List   []manifest.Request
	Survey *service.SurveyOptions
	// IsPortGuessed means that the app need not come to listen on its port once it listens on another.
	IsPortGuessed bool
	// TakePort reports whether the watching may go on with the port at which the app listens.
	TakePort func(port int) bool
	// IsSchemaPresumed ends the watching if the service may create tables itself. KeepsSchema asks for [Findings.SchemaByApp].
	IsSchemaPresumed, KeepsSchema bool
	// System says whether the processes are left standing after a start that has worked, for trials that begin from its states.
	System trial.SystemUse
	// ConfiguredTopics come from the service's settings.
	ConfiguredTopics []string
	// ShouldStop is asked regularly whether the service needs something that only a new start can give it.
	ShouldStop func([]isolate.Attempt, brokerkey.Uses) bool
	// NeedsOwnDatabase is like ShouldStop, for a consumer that has dialed another database than the app.
	NeedsOwnDatabase func(target.MergedDatabase) bool
	// OnProgress is told what happens next.
	OnProgress func(text string)
	// DotenvPaths are the files of variables that the programs may read by themselves.
	DotenvPaths []string
	// Operate starts the roles and sends the requests. OnTraffic gets all that the proxies show.
	Operate   func(context.Context, *Watcher) error
	OnTraffic func(wire.Observation)
}

// ErrStopped ends a start that is to be followed by another.
var ErrStopped = errors.New("the service has to start again")

// observe starts the target once and watches it. What the target does wrong is a [Findings.Failure], and no error.
func observe(ctx context.Context, s *session.Session, o Options) (*Findings, error) {
	w := &Watcher{Options: o, Found: &Findings{Consumers: map[string]*ConsumerFindings{}}, Live: &trial.Observed{}}
	w.traffic.missingTableErrorByOwner, w.traffic.furtherByName = map[string]string{}, map[string]*brokerkey.Collector{}
	for _, c := range w.Consumers() {
		w.Found.Consumers[c.Key] = new(ConsumerFindings)
		if c.Database != nil {
			w.traffic.missingTableErrorByOwner[c.Key] = ""
		}
	}
	var out trial.Outcome
	job, err := s.NewJob(ctx, o.Target)
	if err == nil {
		out, err = job.RunLive(ctx, trial.Options{System: o.System}, w.observe, w.watchUnlessStopped)
		w.Found.Destinations, w.Found.FurtherUses, w.Found.LogsDir = w.Uses(), w.FurtherUses(), out.LogsDir
		w.Found.MayManageTables = w.traffic.mayManageTables.Load()
		w.Found.HasRelayFinished = hasRelayFinished(out.History)
		w.Found.TLSSigns = diagnosis.FindTLSSigns(out.History)
	}
	if targetErr, ok := errors.AsType[*trial.TargetError](err); ok && ctx.Err() == nil {
		w.Found.Failure, w.Found.Attempts = new(symptom.Failure(targetErr, out.History)), append(w.Found.Attempts, targetErr.Attempts...)
		w.Found.FailedProgram = cmp.Or(targetErr.DatabaseOwner, string(history.ProgramOf(targetErr.Instance)))
		w.Found.Destinations = w.Found.Destinations.AfterFailureOf(history.ProgramOf(targetErr.Instance))
		w.Found.HasNeverRun = targetErr.Stage == trial.StageStart
		if targetErr.LogPath != "" { // a migration fails before the trial has a folder
			w.Found.LogsDir = cmp.Or(out.LogsDir, filepath.Dir(targetErr.LogPath))
		}
		return w.Found, nil
	}
	if errors.Is(err, ErrStopped) {
		w.Found.WasStopped, err = true, nil
	}
	return w.Found, cmp.Or(ctx.Err(), err)
}

// Watcher holds the state of one start. Its exported methods are for [Options.Operate].
type Watcher struct {
	Options
	Found *Findings
	Live  *trial.Observed
	// AppStartTime is how long the app took to be ready.
	AppStartTime time.Duration

	traffic        traffic
	setupExchanges []exchange
	// lastReply has the status 0 if the last request has got no answer.
	lastReply     Reply
	dotenvOpens   *fileopens.Counter
	beforeRestart atomic.Pointer[func(hasWaited bool) bool]
	// hasStarted means that all roles have been ready.
	hasStarted bool
}

func (w *Watcher) observe(o wire.Observation) {
	w.traffic.observe(o)
	w.Live.Observe(o)
	w.OnTraffic(o)
}

func (w *Watcher) watchUnlessStopped(ctx context.Context, live *trial.Live) error {
	w.Live.Attach(live)
	watching, stop := context.WithCancelCause(ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		if w.awaitReasonToRestart(watching) {
			stop(ErrStopped)
		}
	}()
	w.dotenvOpens = fileopens.Watch(live.Folders().FromOutside(w.DotenvPaths))
	err := w.Operate(watching, w)
	w.FinishDotenvReaders()
	// A web framework may log its exception only after it has sent the answer.
	e, ok := errors.AsType[*target.TargetError](err)
	if isRefusedOrder := ok && e.Stage == target.StageOrder && e.Instance != ""; isRefusedOrder && wait.Sleep(watching, QuietTime) == nil {
		err = w.app().NewError(e.Stage, e.What, e.Mend)
	}
	err = cmp.Or(context.Cause(watching), err)
	if e, ok := errors.AsType[*target.TargetError](err); ok && (e.Stage == target.StageOrder || e.Stage == target.StageSetup) {
		w.Found.Refusal = w.lastReply
	}
	stop(nil)
	<-stopped
	w.Found.Attempts, w.Found.MergedDatabases = live.Instances.Attempts(), w.mergedDatabases()
	w.notePublisher(ctx, err)
	w.noteOtherPort(err)
	w.noteMissingTables(ctx)
	return err
}

// Await calls isDone until it returns true, until the time is up, or until a role fails.
func (w *Watcher) Await(ctx context.Context, limit time.Duration, isDone func() (bool, error)) error {
	for begin := time.Now(); ; {
		if done, err := isDone(); done || err != nil || time.Since(begin) >= limit {
			return err
		}
		if err := cmp.Or(wait.Sleep(ctx, PollInterval), w.Live.Err()); err != nil {
			return err
		}
	}
}

func (w *Watcher) app() *target.Instance { return w.Live.Instances.Get(faults.App.Instance(0)) }

// NeedsAnotherStart asks [Options.ShouldStop].
func (w *Watcher) NeedsAnotherStart() bool {
	return w.ShouldStop(w.Live.Instances.Attempts(), w.Uses())
}

// Uses returns what the processes have asked of the broker so far.
func (w *Watcher) Uses() brokerkey.Uses { return w.traffic.destinations.Uses() }

// BeforeRestart lets supply try to spare the next start. It is called while one is needed, and last with hasWaited. It reports whether
// it has changed something.
func (w *Watcher) BeforeRestart(supply func(hasWaited bool) bool) { w.beforeRestart.Store(&supply) }

// awaitReasonToRestart returns false when the context ends.
func (w *Watcher) awaitReasonToRestart(ctx context.Context) bool {
	begin := time.Now()
	for content := begin; wait.Sleep(ctx, PollInterval) == nil; {
		if w.isPresumedSchemaInDoubt() {
			return true
		}
		if !w.NeedsAnotherStart() && !slices.ContainsFunc(w.mergedDatabases(), w.NeedsOwnDatabase) {
			content = time.Now()
			continue
		}
		hasWaited := time.Since(content) > w.timeToCreateTopic(content.Sub(begin))
		if supply := w.beforeRestart.Load(); supply != nil && (*supply)(hasWaited) {
			content = time.Now()
		} else if hasWaited {
			return true
		}
	}
	return false
}

// timeToCreateTopic is how long a service gets to create what it has missed. The next start shows it if a stream was added in haste,
// so that wait need not cost more than a start.
func (w *Watcher) timeToCreateTopic(startTime time.Duration) time.Duration {
	const usual = 2 * time.Second
	if brokers.Of(w.Target.Broker.Kind).HasStreams && len(w.Live.Sent()) > 0 {
		return min(usual, max(startTime, 2*PollInterval))
	}
	return usual
}

// StartRoles starts the app before the other roles, which may need the tables that it creates.
func (w *Watcher) StartRoles(ctx context.Context, startOthers func(context.Context) error) error {
	before, err := w.Live.DB.Tables(ctx)
	if err != nil {
		return err
	}
	begin := time.Now()
	err = w.startApp(ctx)
	if w.noteIfAppReadsDotenv(); err != nil {
		return err
	}
	w.AppStartTime = time.Since(begin)
	after, err := w.Live.DB.Tables(ctx)
	if err != nil {
		return err
	}
	if w.isPresumedSchemaInDoubt() {
		return ErrStopped
	}
	if w.Found.HasCreatedTables = len(after) > len(before); w.Found.HasCreatedTables && w.KeepsSchema {
		w.Found.SchemaByApp = w.Live.KeepSchema(ctx, w.AppStartTime)
	}
	if err := w.startAndNoteTables(ctx, startOthers); err != nil {
		return err
	}
	w.hasStarted = true
	return w.RunSetup(ctx)
}

// BuildAndObserve starts the target once and watches it. A failed build is a failed start.
func BuildAndObserve(ctx context.Context, s *session.Session, o Options) (*Findings, error) {
	hasBuilt := false
	err := s.Build(ctx, o.Target, func(p sweep.Progress) {
		hasBuilt = true
		o.OnProgress("building the service: " + strings.Join(o.Target.Build[p.Done].Run, " "))
	})
	if failure, ok := errors.AsType[*trial.TargetError](err); ok && ctx.Err() == nil {
		return &Findings{Failure: new(symptom.Failure(failure, nil))}, nil
	} else if err != nil {
		return nil, err
	}
	if hasBuilt {
		o.OnProgress("starting what was built")
	}
	return observe(ctx, s, o)
}
