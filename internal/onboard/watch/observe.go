// Package watch starts a service once. [Observe] places a few orders, or lets its caller send the requests, and looks at the rows, the
// answers and the messages. It changes no draft, and returns [Findings].
package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/fileopens"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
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
	// Target needs no queries and no event rules.
	Target targets.Target
	// Setup are steps that come before the first order. They may use values of earlier answers that no rule saves yet.
	Setup []manifest.SetupStep
	// Requests begin with those of the target's app.place. They are set only if the user gave several.
	Requests []service.GivenRequest
	// QuotedNames are the variables that the requests have in single quotes.
	QuotedNames []string
	// MayChangeRequest allows the search for a field that can carry the token. Otherwise the request must name the order.
	MayChangeRequest bool
	// OrderRule is [infer.Seen.OrderRule], and IDRule is the user's rule for the id of an event.
	OrderRule, IDRule string
	// MayBeCache is [infer.Seen.MayBeCache].
	MayBeCache bool
	// SeeksAPIDocument allows requests for an OpenAPI document.
	SeeksAPIDocument bool
	// Survey is set if the requests are not known. The watching then ends with a [Findings.Plan].
	Survey *service.SurveyOptions
	// IsPortGuessed means that the app need not come to listen on its port once it listens on another.
	IsPortGuessed bool
	// TakePort reports whether the watching may go on with the port at which the app listens. It may be nil.
	TakePort func(port int) bool
	// TriedConsumer is the key of a program that may be no consumer, or "". The watching ends early if it does not subscribe.
	TriedConsumer string
	// MaySkipForEffect lets the clock skip the whole wait for its effect.
	MaySkipForEffect bool
	// IsSchemaPresumed ends the watching if the service may create tables itself. KeepsSchema asks for [Findings.SchemaByApp].
	IsSchemaPresumed, KeepsSchema bool
	// System says whether the processes are left standing after a start that has worked, for trials that begin from its states.
	System trial.SystemUse
	// EndsAtRows ends the watching when the orders' rows are known.
	EndsAtRows bool
	// UnpolledPatience replaces the wait for the first event if it is not 0 and nothing polls a table.
	UnpolledPatience time.Duration
	// MayAddTopics shortens that wait too, if there are [Findings.LikelyTopics]. ConfiguredTopics come from the service's settings.
	MayAddTopics     bool
	ConfiguredTopics []string
	// ShouldStop is asked regularly whether the service needs something that only a new start can give it. It may be nil.
	ShouldStop func([]isolate.Attempt, brokerkey.Uses) bool
	// NeedsOwnDatabase is like ShouldStop, for a consumer that has dialed another database than the app. It may be nil if ShouldStop is.
	NeedsOwnDatabase func(target.MergedDatabase) bool
	// OtherDestination returns the kind that the caller would try next if no event came, or "". It may be nil.
	OtherDestination func([]isolate.Attempt, *Findings) brokers.Kind
	// DestinationsInTLS returns those of the addresses for which the caller would offer TLS if no event came. It may be nil.
	DestinationsInTLS func(addrs []string, attempts []isolate.Attempt) []string
	// LacksDestination reports whether the caller would add a further destination, and start again. It may be nil.
	LacksDestination func([]isolate.Attempt) bool
	// OnProgress is told what happens next. It may be nil.
	OnProgress func(text string)
	// List is sent once, in place of any order.
	List []manifest.Request
	// DotenvPaths are the files of variables that the programs may read by themselves.
	DotenvPaths []string
	// Operate takes the place of starting the roles and placing orders. OnTraffic gets all that the proxies show. Both may be nil.
	Operate   func(context.Context, *Watcher) error
	OnTraffic func(wire.Observation)
}

// ErrStopped ends a start that is to be followed by another.
var ErrStopped = errors.New("the service has to start again")

// Observe starts the target once and watches it. What the target does wrong is a [Findings.Failure], and no error.
func Observe(ctx context.Context, s *session.Session, o Options) (*Findings, error) {
	if o.OnProgress == nil {
		o.OnProgress = func(string) {}
	}
	w := &Watcher{Options: o, Found: &Findings{}, traffic: traffic{uses: map[tableUse][]uint32{}, messageLimit: maxMessages * max(1, len(o.Requests), len(o.Target.Operations))}}
	w.Found.Consumers, w.traffic.missingTableErrorByOwner = map[string]*ConsumerFindings{}, map[string]string{}
	w.traffic.deliveriesByProgram = map[string][]infer.Delivery{}
	for _, c := range w.Consumers() {
		if w.Found.Consumers[c.Key] = new(ConsumerFindings); c.Database != nil {
			w.traffic.missingTableErrorByOwner[c.Key] = ""
		}
	}
	var out trial.Outcome
	job, err := s.NewJob(ctx, o.Target)
	if err == nil {
		out, err = job.RunLive(ctx, trial.Options{System: o.System}, w.observe, w.watchUnlessStopped)
		w.Found.Destinations, w.Found.LogsDir = w.traffic.destinations.Uses(), out.LogsDir
		w.Found.MayManageTables, w.Found.callsInRequest = w.traffic.mayManageTables.Load(), w.callsInRequest()
		w.Found.HasRelayFinished = hasRelayFinished(out.History)
		w.Found.TLSSigns = diagnosis.FindTLSSigns(out.History)
		w.Found.FurtherUses, w.Found.HasFurtherMessage = w.FurtherUses(), w.traffic.further.hasMessage
	}
	if targetErr, ok := errors.AsType[*trial.TargetError](err); ok && ctx.Err() == nil {
		w.Found.Failure, w.Found.Attempts = new(symptom.Failure(targetErr, out.History)), append(w.Found.Attempts, targetErr.Attempts...)
		w.Found.FailedProgram = cmp.Or(targetErr.DatabaseOwner, string(history.ProgramOf(targetErr.Instance)))
		w.Found.HasConsumerFailedAtWork = len(w.traffic.deliveriesByProgram[w.Found.FailedProgram]) > 0
		if targetErr.LogPath != "" { // a migration fails before the trial has a folder
			w.Found.LogsDir = cmp.Or(out.LogsDir, filepath.Dir(targetErr.LogPath))
		}
		return w.Found, nil
	}
	if w.Found.WasStopped = errors.Is(err, ErrStopped); w.Found.WasStopped {
		err = nil
	}
	return w.Found, cmp.Or(ctx.Err(), err)
}

// Watcher holds the state of one call of [Observe]. Its exported methods are for [Options.Operate].
type Watcher struct {
	Options
	severalRequests
	Found   *Findings
	Live    *trial.Live
	traffic traffic
	// savedValues are the values from the answers to [Options.Setup], by the names that later requests use.
	savedValues map[string]string
	orderCount  int
	callTimes   []time.Duration
	// lastRedirect describes the answer to the last call, if that was a redirect.
	lastRedirect        string
	lastReply           Reply
	wasLastCallAnswered bool
	backlogEnd          backlogEnd
	// isTypedRefused is true while new values are tried for the very first order.
	isTypedRefused bool
	// hasRefusedGuess means that the app has refused a request that init had changed.
	hasRefusedGuess bool
	// commitDelay is how long after its answer the service commits an order.
	commitDelay time.Duration
	// AppStartTime is how long the app took to be ready.
	AppStartTime time.Duration
	// stuckSubscriptions have kept a message through a whole wait.
	stuckSubscriptions []string
	learning           outlook.Learning
	isPollMeasured     bool
	dotenvOpens        *fileopens.Counter
	beforeRestart      atomic.Pointer[func(hasWaited bool) bool]
	// delays waits for the goroutine that holds back the events of the watched orders.
	delays sync.WaitGroup
}

func (w *Watcher) observe(o wire.Observation) {
	if w.traffic.observe(o); w.OnTraffic != nil {
		w.OnTraffic(o)
	}
}

func (w *Watcher) watchUnlessStopped(ctx context.Context, live *trial.Live) error {
	w.Live = live
	w.traffic.withLock(func() { w.traffic.format.DecodeBody, w.traffic.elapsed = live.DecodeBody(), live.Elapsed })
	watching, stop := context.WithCancelCause(ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		if w.awaitReasonToRestart(watching) {
			stop(ErrStopped)
		}
	}()
	w.dotenvOpens = fileopens.Watch(live.Folders().FromOutside(w.DotenvPaths))
	err := w.watch(watching)
	w.FinishDotenvReaders()
	// A web framework may log its exception only after it has sent the answer.
	e, ok := errors.AsType[*target.TargetError](err)
	if isRefusedOrder := ok && e.Stage == target.StageOrder && e.Instance != ""; isRefusedOrder && wait.Sleep(watching, QuietTime) == nil {
		err = live.Instances.Get(faults.App.Instance(0)).NewError(e.Stage, e.What, e.Mend)
	}
	err = cmp.Or(context.Cause(watching), err)
	if e, ok := errors.AsType[*target.TargetError](err); ok && (e.Stage == target.StageOrder || e.Stage == target.StageSetup) {
		w.Found.Refusal = w.lastReply
	}
	stop(nil)
	<-stopped
	w.Found.Attempts, w.Found.ListeningPorts = live.Instances.Attempts(), live.Instances.Get(faults.App.Instance(0)).ListeningPorts()
	w.Found.MergedDatabases = w.mergedDatabases()
	w.noteFailedPublisher(err)
	w.noteOtherPort(err)
	w.noteMissingOwnTables(ctx)
	if tables, readErr := w.ReadTables(ctx); readErr == nil {
		w.traffic.withLock(func() {
			w.Found.HasReachedDatabase, w.Found.HasMissedTable = w.traffic.hasAppLoggedIn, w.traffic.missingTableError != ""
			w.traffic.missingTableError = unlessCreated(w.traffic.missingTableError, tables)
			// An app that checks its schema at the start asks the catalog, and gets no error from the database.
			hasEndedAtStart := w.orderCount == 0 && len(w.Found.ListeningPorts) == 0
			hasEndedWithoutTables := w.traffic.hasAppLoggedIn && len(tables) == 0 && hasEndedAtStart
			w.Found.LacksTables, w.Found.MissingTableError = w.traffic.missingTableError != "" || hasEndedWithoutTables, w.traffic.missingTableError
		})
	}
	return err
}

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
	for content := begin; w.ShouldStop != nil && wait.Sleep(ctx, PollInterval) == nil; {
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
	if brokers.Of(w.Target.Broker.Kind).HasStreams && len(w.traffic.published()) > 0 {
		return min(usual, max(startTime, 2*PollInterval))
	}
	return usual
}

func (w *Watcher) watch(ctx context.Context) error {
	if w.Operate != nil {
		return w.Operate(ctx, w)
	}
	if err := w.StartRoles(ctx, w.startRelayAndConsumers); err != nil {
		return err
	}
	err := w.Live.DB.SeparateSequences(ctx)
	if w.Live.BeginSchedule(); err != nil {
		return err
	}
	if w.List != nil {
		return w.SendList(ctx, func() {})
	}
	if w.Survey != nil {
		return w.surveyRoutes(ctx)
	}
	w.OnProgress("placing orders, to see which row holds them")
	defer w.takeRequests()
	defer w.delays.Wait()
	placing, endDelays := context.WithCancel(ctx)
	defer endDelays()
	for _, g := range w.Live.Guests() {
		w.delays.Go(w.Live.DelayFirstDelivery(placing, g))
	}
	orders, err := w.placeOrders(placing)
	if err != nil || w.EndsAtRows {
		return err
	}
	w.OnProgress(fmt.Sprintf("waiting for the orders' events, for at most %v", EventPatience))
	seen, err := w.awaitEventsOrRestart(ctx, orders)
	if endDelays(); err != nil {
		return err
	}
	return w.studyEvents(ctx, seen)
}

// studyEvents finds the roles, the operations and the keys of the manifest from what followed the first orders.
func (w *Watcher) studyEvents(ctx context.Context, seen infer.Seen) error {
	w.FinishDotenvReaders()
	w.measurePoll()
	if w.Target.Handlers != nil && w.Found.Handlers.AreKnown() {
		return w.watchOperationsOfHandlers(ctx, seen)
	}
	if w.Found.OrdersWithEvent == 0 {
		w.explainMissingEvents(seen)
		return nil
	}
	if w.noteRoles(seen); w.lacksDestination() || w.Found.LacksSubscription {
		return nil
	}
	if w.noteGuests(seen); w.Found.BlurredGuest != "" {
		key := w.Found.BlurredGuest
		delete(w.Found.EffectsByProgram, key)
		return w.InstanceOf(key).NewError(target.StageApplied, "does not show which of its work is that of "+key, "write "+key+".effects by hand")
	}
	seen, finishOperations, err := w.watchOperations(ctx, seen)
	if err != nil {
		return err
	}
	if seen.Repeat, err = w.provokeDuplicateIfNeeded(ctx, seen); err != nil {
		return err
	}
	if seen.AfterDuplicate, err = w.readOnceConsumersRest(ctx, seen.Orders); err != nil {
		return err
	}
	w.Found.Keys = seen.Infer(w.Found.Place.ID != "")
	if w.SeeksAPIDocument && w.Found.Place.Kind() == manifest.RequestHTTP { // it comes last, so that it disturbs nothing
		_ = w.findAPIDocument(ctx) // the list of routes is only a hint
	}
	w.Found.ServicesWithQueues = w.Live.Instances.ServicesWithQueues(ctx)
	w.inferDestinations(seen)
	finishOperations(seen)
	w.Found.IsComplete, w.Found.SharesSubscription = true, w.hasSharedSubscription(seen)
	if key := w.consumerWithoutEffects(); key != "" {
		fix := "look for an error in its log"
		if len(w.Consumers()) > 1 {
			fix += ", and for an inbox whose key lacks the consumer's name"
		}
		return w.InstanceOf(key).NewError(target.StageApplied, "committed no effect that all its events have",
			fix+"; if only some events have an effect, write "+key+".effects or state by hand, or leave out --consumer")
	}
	return nil
}

// StartRoles starts the app before the other roles, which may need the tables that it creates.
func (w *Watcher) StartRoles(ctx context.Context, startOthers func(context.Context) error) error {
	before, err := w.ReadTables(ctx)
	if err != nil {
		return err
	}
	begin := time.Now()
	err = w.startApp(ctx)
	if w.noteIfAppReadsDotenv(); err != nil {
		return err
	}
	w.AppStartTime = time.Since(begin)
	after, err := w.ReadTables(ctx)
	if err != nil {
		return err
	}
	w.traffic.forgetPolls()
	if w.isPresumedSchemaInDoubt() {
		return ErrStopped
	}
	if w.Found.HasCreatedTables = len(after) > len(before); w.Found.HasCreatedTables && w.KeepsSchema {
		w.Found.SchemaByApp = w.Live.KeepSchema(ctx, w.AppStartTime)
	}
	if err := startOthers(ctx); err != nil {
		return err
	}
	if err := w.passBacklog(ctx); err != nil {
		return err
	}
	return w.RunSetup(ctx)
}

// BuildAndObserve reports a failed build as a failed start.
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
	return Observe(ctx, s, o)
}

// hasRelayFinished reports whether the relay's process has exited with status 0.
func hasRelayFinished(h []history.Event) bool {
	success := history.Process{Instance: faults.Relay.Instance(0).String(), What: history.ProcessExited, Status: proc.State{Exited: true}.String()}
	return slices.ContainsFunc(h, func(e history.Event) bool { return e.Process != nil && *e.Process == success })
}
