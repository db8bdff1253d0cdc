// Package watch learns a service's manifest by running the service. [Observe] starts it once, places a few orders, and
// looks at its rows, its answers and its messages. [Init] repeats that until the service has what it needs to run.
package watch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/fileopens"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/sweep/symptom"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/targets"
)

// These durations limit how long a service is watched. They decide no verdict: what is not seen in time is marked.
const (
	eventPatience, quietTime = outlook.FirstEventTime, outlook.RestTime
	// usualPollTime is longer than the usual poll intervals of five and ten seconds.
	usualPollTime = 12 * time.Second
	pollInterval  = 100 * time.Millisecond
)

// Options says what to watch.
type Options struct {
	// Target needs no queries and no event rules.
	Target targets.Target
	// Setup are steps that come before the first order. They may use values of earlier answers that no rule saves yet.
	Setup []manifest.SetupStep
	// Requests begin with those of the target's app.place. They are set only if the user gave several.
	Requests []GivenRequest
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
	Survey *SurveyOptions
	// IsPortGuessed means that the app need not come to listen on its port once it listens on another.
	IsPortGuessed bool
	// TriedConsumer is the key of a program that may be no consumer, or "". The watching ends early if it does not subscribe.
	TriedConsumer string
	// MaySkipForEffect lets the clock skip the whole wait for its effect.
	MaySkipForEffect bool
	// IsSchemaPresumed ends the watching if the service may create tables itself. KeepsSchema asks for [Findings.SchemaByApp].
	IsSchemaPresumed, KeepsSchema bool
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
	// list is sent once, in place of any order.
	list []manifest.Request
	// dotenvPaths are the files of variables that the programs may read by themselves.
	dotenvPaths []string
	// recorder is set if the service gets only routes.
	recorder *Recorder
}

var errStopped = errors.New("the service has to start again")

// Observe starts the target once and watches it. What the target does wrong is a [Findings.Failure], and no error.
func Observe(ctx context.Context, s *session.Session, o Options) (*Findings, error) {
	if o.OnProgress == nil {
		o.OnProgress = func(string) {}
	}
	w := &watcher{Options: o, found: &Findings{}, traffic: traffic{uses: map[tableUse][]uint32{}, messageLimit: maxMessages * max(1, len(o.Requests), len(o.Target.Operations))}}
	w.found.Consumers, w.traffic.missingTableErrorByOwner = map[string]*ConsumerFindings{}, map[string]string{}
	w.traffic.deliveriesByProgram = map[string][]infer.Delivery{}
	for _, c := range w.consumers() {
		if w.found.Consumers[c.Key] = new(ConsumerFindings); c.Database != nil {
			w.traffic.missingTableErrorByOwner[c.Key] = ""
		}
	}
	var out trial.Outcome
	job, err := s.NewJob(ctx, o.Target)
	if err == nil {
		out, err = job.RunLive(ctx, w.observe, w.watchUnlessStopped)
		w.found.Destinations, w.found.LogsDir = w.traffic.destinations.Uses(), out.LogsDir
		w.found.mayManageTables, w.found.callsInRequest = w.traffic.mayManageTables.Load(), w.callsInRequest()
		w.found.hasRelayFinished = hasRelayFinished(out.History)
		w.found.tlsSigns = diagnosis.FindTLSSigns(out.History)
		w.found.furtherUses, w.found.hasFurtherMessage = w.traffic.further.usesByName, w.traffic.further.hasMessage
	}
	if targetErr, ok := errors.AsType[*trial.TargetError](err); ok && ctx.Err() == nil {
		w.found.Failure, w.found.Attempts = new(symptom.Failure(targetErr, out.History)), append(w.found.Attempts, targetErr.Attempts...)
		w.found.FailedProgram = cmp.Or(targetErr.DatabaseOwner, string(history.ProgramOf(targetErr.Instance)))
		w.found.hasConsumerFailedAtWork = len(w.traffic.deliveriesByProgram[w.found.FailedProgram]) > 0
		if targetErr.LogPath != "" { // a migration fails before the trial has a folder
			w.found.LogsDir = cmp.Or(out.LogsDir, filepath.Dir(targetErr.LogPath))
		}
		return w.found, nil
	}
	if w.found.WasStopped = errors.Is(err, errStopped); w.found.WasStopped {
		err = nil
	}
	return w.found, cmp.Or(ctx.Err(), err)
}

// watcher holds the state of one call of [Observe].
type watcher struct {
	Options
	severalRequests
	found   *Findings
	live    *trial.Live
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
	// appStartTime is how long the app took to be ready.
	appStartTime time.Duration
	// stuckSubscriptions have kept a message through a whole wait.
	stuckSubscriptions []string
	learning           outlook.Learning
	isPollMeasured     bool
	dotenvOpens        *fileopens.Counter
	// delays waits for the goroutine that holds back the events of the watched orders.
	delays sync.WaitGroup
}

func (w *watcher) observe(o wire.Observation) {
	if w.traffic.observe(o); w.recorder != nil {
		w.recorder.last.seen.observe(o)
	}
}

func (w *watcher) watchUnlessStopped(ctx context.Context, live *trial.Live) error {
	w.live = live
	w.traffic.withLock(func() { w.traffic.format.DecodeBody, w.traffic.elapsed = live.DecodeBody(), live.Elapsed })
	watching, stop := context.WithCancelCause(ctx)
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		if w.awaitReasonToRestart(watching) {
			stop(errStopped)
		}
	}()
	w.dotenvOpens = fileopens.Watch(w.dotenvPaths)
	err := w.watch(watching)
	w.finishDotenvReaders()
	// A web framework may log its exception only after it has sent the answer.
	if e, ok := errors.AsType[*target.TargetError](err); ok && e.Stage == target.StageOrder && e.Instance != "" && wait.Sleep(watching, quietTime) == nil {
		err = live.Instances.Get(faults.App.Instance(0)).NewError(e.Stage, e.What, e.Mend)
	}
	err = cmp.Or(context.Cause(watching), err)
	if e, ok := errors.AsType[*target.TargetError](err); ok && (e.Stage == target.StageOrder || e.Stage == target.StageSetup) {
		w.found.Refusal = w.lastReply
	}
	stop(nil)
	<-stopped
	w.found.Attempts, w.found.ListeningPorts = live.Instances.Attempts(), live.Instances.Get(faults.App.Instance(0)).ListeningPorts()
	w.found.MergedDatabases = w.mergedDatabases()
	w.noteFailedPublisher(err)
	w.noteOtherPort(err)
	w.noteMissingOwnTables(ctx)
	if tables, readErr := w.readTables(ctx); readErr == nil {
		w.traffic.withLock(func() {
			w.found.HasReachedDatabase, w.found.hasMissedTable = w.traffic.hasAppLoggedIn, w.traffic.missingTableError != ""
			w.traffic.missingTableError = unlessCreated(w.traffic.missingTableError, tables)
			// An app that checks its schema at the start asks the catalog, and gets no error from the database.
			hasEndedWithoutTables := w.traffic.hasAppLoggedIn && len(tables) == 0 && w.orderCount == 0 && len(w.found.ListeningPorts) == 0
			w.found.LacksTables, w.found.MissingTableError = w.traffic.missingTableError != "" || hasEndedWithoutTables, w.traffic.missingTableError
		})
	}
	return err
}

// awaitReasonToRestart returns false when the context ends.
func (w *watcher) awaitReasonToRestart(ctx context.Context) bool {
	begin := time.Now()
	for content := begin; w.ShouldStop != nil && wait.Sleep(ctx, pollInterval) == nil; {
		if w.isPresumedSchemaInDoubt() {
			return true
		}
		if !w.ShouldStop(w.live.Instances.Attempts(), w.traffic.destinations.Uses()) && !slices.ContainsFunc(w.mergedDatabases(), w.NeedsOwnDatabase) {
			content = time.Now()
		} else if time.Since(content) > w.timeToCreateTopic(content.Sub(begin)) {
			return true
		}
	}
	return false
}

// timeToCreateTopic is how long a service gets to create what it has missed. The next start shows it if a stream was added in haste,
// so that wait need not cost more than a start.
func (w *watcher) timeToCreateTopic(startTime time.Duration) time.Duration {
	const usual = 2 * time.Second
	if brokers.Of(w.Target.Broker.Kind).HasStreams && len(w.traffic.published()) > 0 {
		return min(usual, max(startTime, 2*pollInterval))
	}
	return usual
}

func (w *watcher) watch(ctx context.Context) error {
	if w.recorder != nil {
		return w.offerToOwner(ctx, w.recorder)
	}
	if err := w.startRoles(ctx, w.startRelayAndConsumers); err != nil {
		return err
	}
	err := w.live.DB.SeparateSequences(ctx)
	if w.live.BeginSchedule(); err != nil {
		return err
	}
	if w.list != nil {
		return w.sendList(ctx, func() {})
	}
	if w.Survey != nil {
		return w.surveyRoutes(ctx)
	}
	w.OnProgress("placing orders, to see which row holds them")
	defer w.takeRequests()
	defer w.delays.Wait()
	placing, endDelays := context.WithCancel(ctx)
	defer endDelays()
	for _, g := range w.live.Guests() {
		w.delays.Go(w.live.DelayFirstDelivery(placing, g))
	}
	orders, err := w.placeOrders(placing)
	if err != nil || w.EndsAtRows {
		return err
	}
	w.OnProgress(fmt.Sprintf("waiting for the orders' events, for at most %v", eventPatience))
	seen, err := w.awaitEventsOrRestart(ctx, orders)
	if endDelays(); err != nil {
		return err
	}
	w.finishDotenvReaders()
	w.measurePoll()
	if w.Target.Handlers != nil && w.found.Handlers.AreKnown() {
		return w.watchOperationsOfHandlers(ctx, seen)
	}
	if w.found.OrdersWithEvent == 0 {
		w.explainMissingEvents(seen)
		return nil
	}
	if w.noteRoles(seen); w.lacksDestination() || w.found.lacksSubscription {
		return nil
	}
	if w.noteGuests(seen); w.found.blurredGuest != "" {
		key := w.found.blurredGuest
		delete(w.found.EffectsByProgram, key)
		return w.instanceOf(key).NewError(target.StageApplied, "does not show which of its work is that of "+key, "write "+key+".effects by hand")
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
	w.found.Keys = seen.Infer(w.found.Place.ID != "")
	if w.SeeksAPIDocument && w.found.Place.Kind() == manifest.RequestHTTP { // it comes last, so that it disturbs nothing
		_ = w.findAPIDocument(ctx) // the list of routes is only a hint
	}
	w.found.servicesWithQueues = w.live.Instances.ServicesWithQueues(ctx)
	w.inferDestinations(seen)
	finishOperations(seen)
	w.found.isComplete, w.found.sharesSubscription = true, w.hasSharedSubscription(seen)
	if key := w.consumerWithoutEffects(); key != "" {
		fix := "look for an error in its log"
		if len(w.consumers()) > 1 {
			fix += ", and for an inbox whose key lacks the consumer's name"
		}
		return w.instanceOf(key).NewError(target.StageApplied, "committed no effect that all its events have",
			fix+"; if only some events have an effect, write "+key+".effects or state by hand, or leave out --consumer")
	}
	return nil
}

// startRoles starts the app before the other roles, which may need the tables that it creates.
func (w *watcher) startRoles(ctx context.Context, startOthers func(context.Context) error) error {
	before, err := w.readTables(ctx)
	if err != nil {
		return err
	}
	begin := time.Now()
	err = w.startApp(ctx)
	if w.noteIfAppReadsDotenv(); err != nil {
		return err
	}
	w.appStartTime = time.Since(begin)
	after, err := w.readTables(ctx)
	if err != nil {
		return err
	}
	w.traffic.forgetPolls()
	if w.isPresumedSchemaInDoubt() {
		return errStopped
	}
	if w.found.HasCreatedTables = len(after) > len(before); w.found.HasCreatedTables && w.KeepsSchema {
		w.found.SchemaByApp = w.live.KeepSchema(ctx, w.appStartTime)
	}
	if err := startOthers(ctx); err != nil {
		return err
	}
	if err := w.passBacklog(ctx); err != nil {
		return err
	}
	return w.runSetup(ctx)
}
