package watch

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/draft"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/survey"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/targets"
)

// maxStarts limits how often [Init.Watch] starts a service before it tries the other processes.
const maxStarts = 14

// Init builds the manifest of one service from what the user says and from what the service does.
type Init struct {
	// Draft is the manifest so far.
	Draft  draft.Draft
	Folder hints.Folder
	// Plan is what the routes of an OpenAPI document have shown. It is zero if the requests come from elsewhere.
	Plan survey.Plan
	// Secrets grows by each secret that init comes across.
	Secrets *secret.Set
	// Tell shows a line of progress. Ask asks the user for a part and calls [Init.Set], or does nothing if nobody can answer.
	Tell func(label, text string)
	Ask  func(context.Context, Part) error
	// StartsOver reports whether the caller will begin again with the image that has what a start has lacked. It may be nil.
	StartsOver func(Lack) bool

	dir      string
	isGiven  map[draft.Key]bool
	foundEnv map[string]variable
	// givenEnvByKey holds the variables of --env by the key of their program. Those for all programs have the empty key.
	givenEnvByKey  map[string]map[string]variable
	dotenvUseByKey map[string]dotenvUse
	// givenSchemasByProcess holds the texts of --schema for the processes that may become consumers.
	givenSchemasByProcess map[string][]string
	// givenSettings are those of --env-file.
	givenSettings []hints.Setting
	// appAddressEnv holds the variables that lead the consumers to the app, if there is no isolation.
	appAddressEnv map[string]variable
	// ownEnvByRole holds the variables that stand before a role's command.
	ownEnvByRole      map[string]map[string]string
	port              int // the port in the user's request, or 0
	requests          []GivenRequest
	survey            SurveyOptions
	createsTopicsLate bool
	// list has the requests that are to become routes, and then the draft has no order. withOrder is the draft before it lost its order.
	list       []manifest.Request
	withOrder  *Init
	hasStarted bool
	// hasTriedOrder keeps the requests from going back and forth between an order and routes.
	hasTriedOrder bool
	// blurredStarts counts the starts that could not tell a guest's work from the relay's.
	blurredStarts    int
	rebuilds         []rebuild
	hasRebuildFailed bool
	untriedSchemas   []hints.Schema
	// untriedSchemasByConsumer has an entry once a consumer has lacked its tables.
	untriedSchemasByConsumer       map[string][]hints.Schema
	leftOutMigrations              []string
	untriedRelays                  []hints.Proposal
	hasSeenBroker, hasSeenDatabase bool
	quotedNames                    []string // see [Options.QuotedNames]
	// caches are the first connections to each port of a server that may be a cache.
	caches []isolate.Attempt
	// triedKinds are the final destinations and the caches that init has changed to.
	triedKinds []brokers.Kind
	// triedAddrs are the addresses and the mocks that init has given a further destination, and triedMocks those that it made the first.
	triedAddrs, triedMocks []string
	// droppedAddrs are those of triedAddrs that have lost their destination, because no event had reached the first.
	droppedAddrs      []string
	hasRetriedDropped bool
	// isTLSOnTrial means that TLS is offered only because a further destination may need it.
	isTLSOnTrial bool

	// These fields hold what the draft has from the folder. Each is zero if the user has given that part.
	proposedStart, proposedRelay hints.Proposal
	proposedSchema               hints.Schema
	schemaBuildsByConsumer       map[string][]manifest.Command
	proposedConsumers            map[string]hints.Proposal
	sweepers                     []hints.Proposal
	// usesExample means that the user's own commands get the variables of .env.example too.
	usesExample      bool
	presumed         presumed
	failedStartCount int
	firstFailure     failedStart
	// needsSchemaStep means that the app may work only if an earlier start has created its tables.
	needsSchemaStep bool

	// isFork is explained at [Init.fork], and triedConsumer is [Options.TriedConsumer].
	isFork        bool
	triedConsumer string
	// slowConsumer is the tried consumer for whose effect the clock must not skip.
	slowConsumer string
	// whyLeftOutByName says how each process has failed as a consumer.
	whyLeftOutByName map[string]string
	// ruledOutSweepers are the keys of the dropped consumers, except those that polled a table of the orders and subscribed to nothing.
	ruledOutSweepers []string
}

// NewInit reads the hints in the service's folder. It starts nothing.
func NewInit(ctx context.Context, dir, name string) (*Init, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	folder, err := hints.Read(ctx, dir)
	return &Init{
		Draft:  draft.Draft{Manifest: manifest.Manifest{Name: name, Relay: manifest.Relay{InApp: true}}, Notes: map[draft.Key][]string{}},
		Folder: folder, Secrets: &secret.Set{}, dir: dir, untriedSchemas: folder.Schemas, schemaBuildsByConsumer: map[string][]manifest.Command{},
		isGiven: map[draft.Key]bool{}, foundEnv: map[string]variable{}, ownEnvByRole: map[string]map[string]string{},
		givenEnvByKey: map[string]map[string]variable{}, appAddressEnv: map[string]variable{}, untriedSchemasByConsumer: map[string][]hints.Schema{},
		proposedConsumers: map[string]hints.Proposal{}, whyLeftOutByName: map[string]string{}, dotenvUseByKey: map[string]dotenvUse{},
		givenSchemasByProcess: map[string][]string{},
	}, err
}

// Prepare decides how the service reaches its servers. Call it after the user's parts are set.
func (in *Init) Prepare(isolates bool) {
	m := &in.Draft.Manifest
	if m.Broker.Kind == "" && in.Folder.Broker != "" {
		m.Broker.Kind = string(in.Folder.Broker)
		in.Draft.Note(Broker.Key(), "%s names this broker.", in.Folder.BrokerSource)
	}
	in.guessSetupRecipients(isolates)
	m.Isolate = isolates
	if in.fitToApp(); isolates {
		in.Draft.Note("isolate", "Each process has a network of its own, in which its usual addresses lead to the trial's servers and nothing else can be reached.")
	} else {
		in.addAddressVariables()
		if manifest.HasOwnConsumer(*m) {
			in.leadConsumersToApp()
		}
		port := strconv.Itoa(in.appPort())
		for i, word := range m.App.Start {
			if word == port || strings.HasSuffix(word, ":"+port) || strings.HasSuffix(word, "="+port) {
				m.App.Start[i] = strings.TrimSuffix(word, port) + "{{.Port}}"
			}
		}
	}
	in.applyEnv()
}

// Watch starts the service until it has seen an order become an event, or has nothing more to try. It puts what it saw
// into the draft. The error is [targets.Problems] if what the user gave makes no valid manifest.
// It ends early once [Init.HasList] is true.
func (in *Init) Watch(ctx context.Context, s *session.Session) (*Findings, error) {
	if !in.hasStarted {
		in.presumeAddresses()
		in.presumeSchema()
	}
	return in.watchWith(ctx, starterOn(s))
}

// starter starts the service once, and watches it.
type starter func(context.Context, Options) (*Findings, error)

func starterOn(s *session.Session) starter {
	return func(ctx context.Context, o Options) (*Findings, error) { return buildAndObserve(ctx, s, o) }
}

func (in *Init) watchWith(ctx context.Context, start starter) (*Findings, error) {
	found, err := in.startUntilSettled(ctx, start, maxStarts)
	if in.hasStarted = true; in.HasList() {
		return found, err
	}
	in.presumed = presumed{} // the failure of a further process says nothing against it
	if err == nil {
		found, err = in.findRelay(ctx, start, found)
	}
	for _, find := range []func(context.Context, starter, *Findings) (*Findings, error){in.findConsumers, in.findSweepers, in.findGuests} {
		if err == nil && found.isComplete && found.Failure == nil {
			found, err = find(ctx, start, found)
		}
	}
	if err == nil && in.mayHaveOnlyRoutes(found) {
		in.giveUpOrder(found)
		return found, nil
	}
	if err == nil && found.isComplete {
		err = in.tryLeftovers(ctx, start, found)
	}
	if found != nil {
		in.take(found)
	}
	return found, err
}

// startUntilSettled returns the findings of the first start after which there is nothing more to supply.
func (in *Init) startUntilSettled(ctx context.Context, start starter, limit int) (*Findings, error) {
	return in.startAndRevise(ctx, start, in.revise, limit)
}

// reviser changes the draft after a start. It returns why the service is started again, or "".
type reviser func(context.Context, *Findings) (why string, err error)

func (in *Init) startAndRevise(ctx context.Context, start starter, revise reviser, limit int) (*Findings, error) {
	for count := 1; ; count++ {
		target, err := in.Target()
		if err != nil {
			return nil, err
		}
		in.Tell(LabelStep, "starting the service, with "+in.Database().DisplayName+" and "+brokers.Of(target.Broker.Kind).DisplayName)
		found, err := start(ctx, in.optionsFor(target))
		if err != nil {
			return nil, err
		}
		if found.Failure != nil {
			in.explainRefusedTLS(found)
			in.Tell(LabelFailure, found.Failure.What)
		}
		if in.shouldStartOver(found) {
			return nil, ErrStartOver
		}
		why := ""
		if lacksDocument := found.Plan != nil && found.APIDocumentPath == ""; count < limit && !lacksDocument {
			why, err = revise(ctx, found)
		}
		if why == "" && err == nil && found.Plan != nil {
			why, err = in.takePlan(ctx, found)
		}
		if why == "" || err != nil {
			return found, err
		}
		in.Tell(LabelRetry, why)
	}
}

func (in *Init) optionsFor(target targets.Target) Options {
	m := in.Draft.Manifest
	o := Options{
		Target: target, Setup: m.Setup, QuotedNames: in.quotedNames, MayChangeRequest: true, Survey: in.surveyOptions(), SeeksAPIDocument: true, list: in.list, dotenvPaths: in.dotenvPaths(),
		OrderRule: m.Event.Order, IDRule: m.Event.ID, // only the user has set them so far
		ShouldStop: in.shouldRestart, NeedsOwnDatabase: in.needsOwnDatabase, IsPortGuessed: in.port == 0, MayBeCache: in.isCacheOnTrial(),
		MayAddTopics: !in.isGiven[Topic.Key()], ConfiguredTopics: in.Folder.Topics(), DestinationsInTLS: in.destinationsInTLS,
		TriedConsumer: in.triedConsumer, IsSchemaPresumed: in.presumed.schema, KeepsSchema: !in.isGiven[Schema.Key()] || in.watchesSchemaStep(),
		MaySkipForEffect: in.triedConsumer != "" && in.triedConsumer != in.slowConsumer,
		OnProgress:       func(text string) { in.Tell(LabelStep, text) },
		LacksDestination: func(attempts []isolate.Attempt) bool { return len(in.furtherAttempts(attempts)) > 0 },
		OtherDestination: func(attempts []isolate.Attempt, f *Findings) brokers.Kind {
			kind, _ := in.finalDestination(attempts, f)
			return kind
		},
	}
	if len(in.requests) > 1 {
		o.Requests, _ = in.requestsToApp()
	}
	if isRelayTried := in.isFork && in.triedConsumer == ""; isRelayTried || len(in.untriedRelays) > 0 && !in.isGiven[Relay.Key()] {
		o.UnpolledPatience = usualPollTime
	}
	return o
}

// Target returns the draft as a target that can be watched. The keys that watching will find get stand-ins, which a live
// trial does not use.
func (in *Init) Target() (targets.Target, error) {
	in.applyEnv()
	d := draft.Draft{Manifest: in.Draft.Manifest}
	m := &d.Manifest
	addStandIns(m)
	if m.Setup, m.Operations = nil, nil; len(m.App.Place) > 0 || !in.hasOrder() {
		m.App.Place = []manifest.Request{{HTTP: "POST /{{.Order}}"}}
	}
	t, err := manifest.Parse("the manifest", d.Render(""), manifest.Folder(in.dir), nil)
	if t.Dir = in.dir; in.hasOrder() {
		t.App.Place = in.Draft.Manifest.App.Place
	}
	manifest.ChangeConsumers(&t.Manifest, func(_ string, c *manifest.Consumer) { // its first start is the one to watch
		if c.Ready.Subscribed = false; c.Database != nil {
			c.Database.Schema.ByConsumer = false
		}
	})
	if in.watchesSchemaStep() {
		t.Schema.ByApp = false
	}
	in.shareSecrets(&t)
	return t, err
}

// takeServers puts into the draft how the service has used its database and its broker.
func (in *Init) takeServers(f *Findings) {
	m, d := &in.Draft.Manifest, &in.Draft
	if in.takeBroker(f); f.HasCreatedTables && len(m.Schema.Run) == 0 && !in.isGiven[Schema.Key()] {
		m.Schema.ByApp = true
		d.Notes[Schema.Key()] = append(d.Notes[Schema.Key()], "The service created tables when it started.")
	}
	if i := slices.IndexFunc(f.Attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker }); i >= 0 {
		m.Broker.Kind = string(brokers.Of(m.Broker.Kind).Kind)
		d.Note(Broker.Key(), "The service spoke to %s at %s:%d.", brokers.Of(m.Broker.Kind).DisplayName, f.Attempts[i].Host, f.Attempts[i].Port)
	}
}

// take puts the findings into the draft.
func (in *Init) take(f *Findings) {
	m, d := &in.Draft.Manifest, &in.Draft
	if in.takeServers(f); f.PlaceWhy != "" {
		m.App.Place = append(f.PlaceSteps, f.Place)
		d.Note(Request.Key(), "%s", f.PlaceWhy)
	}
	if f.Setup != nil {
		m.Setup = f.Setup
	}
	if m.Relay.InApp && f.OrdersWithEvent > 0 {
		d.Note(Relay.Key(), "The service's own process published the events.")
	}
	if in.destination().IsAbsent {
		m.Handlers = f.handlers()
		d.Note(HandlersKey, "%s", f.Handlers.Why)
	}
	for _, k := range f.keysOf(m) {
		if !in.isGiven[k.name] && k.found.Why != "" {
			*k.value = k.found.Value
			d.Note(k.name, "%s", k.found.Why)
		}
	}
	if d.ProposedAlarm = f.Alarm; f.Pending.Value == "" { // the later operations may have refuted that query
		d.ProposedAlarm = ""
	}
	in.takeOperations(f)
	in.takeDestinations(f)
	in.takeConsumers(f)
	if m.Relay.Every > 0 {
		return // the harness has chosen the times of the polls
	}
	if f.Poll > 0 {
		d.Note("drain", "The relay polled every %v. To promise a deadline, write drain: {polls: 3, seconds: %.0f}", f.Poll.Round(10*time.Millisecond), max(2, 3*f.Poll.Seconds()))
	} else if f.OrdersWithEvent > 0 {
		d.Note("drain", "No steady time from poll to poll was seen. The events were out %v after their orders.", f.Delay.Round(pollInterval))
	}
}

// HandlersKey is the key for the handlers' effects. No flag gives it.
const HandlersKey draft.Key = "handlers.effects"

// foundKey joins a key of a manifest and what was seen for it.
type foundKey struct {
	name  draft.Key
	value *string
	found infer.Key
}

func (f *Findings) keysOf(m *manifest.Manifest) []foundKey {
	keys := []foundKey{{Committed.Key(), &m.Committed, f.Committed}, {Pending.Key(), &m.Pending, f.Pending}}
	if m.Handlers != nil {
		return keys
	}
	return append(keys, []foundKey{
		{"event.each", &m.Event.Each, f.Each}, {EventOrder.Key(), &m.Event.Order, f.Order}, {EventID.Key(), &m.Event.ID, f.ID}, {"event.when", &m.Event.When, f.When},
		{"event.row", &m.Event.Row, f.Row}, {"event.type", &m.Event.Type, cmp.Or(f.Operations.Type, f.Type)}, {"event.sequence", &m.Event.Sequence, f.Operations.Sequence},
	}...)
}

// Difference is a key for which the service showed another value than a manifest has.
type Difference struct {
	Key   draft.Key
	Value string
}

// Differences lists the keys that were seen with another value than the manifest has.
func (f *Findings) Differences(m manifest.Manifest) (list []Difference) {
	for _, k := range f.keysOf(&m) {
		if k.found.Value != "" && k.found.Value != *k.value {
			list = append(list, Difference{k.name, k.found.Value})
		}
	}
	for _, c := range manifest.ConsumersOf(m) {
		if effects := f.EffectsByProgram[c.Key]; effects.AreKnown() {
			list = append(list, Difference{effectsKey(c.Key), effects.Footprint.String()})
		}
	}
	if m.Handlers != nil && f.Handlers.AreKnown() {
		list = append(list, Difference{HandlersKey, draft.OneLine(f.handlers().Effects)})
	}
	return list
}

func (f *Findings) handlers() *manifest.Handlers {
	lineByName, _ := infer.NameHandlers(f.Handlers.Footprint)
	return &manifest.Handlers{Effects: lineByName}
}

// Finish completes the draft for writing, and marks what it lacks. It returns the keys without which no run can start.
func (in *Init) Finish() (missing []draft.Key) {
	m, d := &in.Draft.Manifest, &in.Draft
	in.applyEnv()
	in.noteLeftOutMigrations()
	in.listNotStarted()
	in.listLeftOutServices()
	d.Missing = map[draft.Key]string{}
	mark := func(key draft.Key, isMissing bool, what string) {
		if isMissing {
			missing, d.Missing[key] = append(missing, key), what
		}
	}
	mark(Start.Key(), len(m.App.Start)+len(m.App.SQL) == 0, "the command that starts the service, such as [./service]")
	if manifest.HasOnlyRoutes(*m) {
		return missing
	}
	if in.HasList() {
		mark(requestsKey, true, "the requests that lead to an event, such as {send: {http: POST /orders}}")
		return missing
	}
	mark(Request.Key(), in.lacksRequests(), `the request that places an order, such as {http: POST /orders, body: '{"ref":"{{.Order}}"}'}`)
	mark(Committed.Key(), m.Committed == "", "the query for the committed orders, such as SELECT ref, id FROM orders")
	hasHandlers := in.destination().IsAbsent
	mark(HandlersKey, hasHandlers && (m.Handlers == nil || len(m.Handlers.Effects) == 0), "what each handler commits, such as {invoice: insert invoices}")
	mark(EventOrder.Key(), !hasHandlers && m.Event.Order == "", "where an event names its order, such as body:$.order")
	mark(EventID.Key(), !hasHandlers && m.Event.ID == "", "where an event has its id, such as header:Event-Id")
	for _, c := range manifest.ConsumersOf(*m) {
		mark(effectsKey(c.Key), len(manifest.FootprintOf(c.Consumer)) == 0, "what the consumer commits for an event, such as [insert invoices]; or else the key applied or state")
	}
	return missing
}
