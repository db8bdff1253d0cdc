// Package supply is the second stage of init. It starts a [service.Service], gives it one thing that the start has lacked, such as a
// server, a table, a variable or a port, and starts it again.
package supply

import (
	"context"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/targets"
)

// MaxStarts limits how often a service is started before its other processes are tried.
const MaxStarts = 14

// Supplier remembers what a service has been given, so that nothing is tried twice.
type Supplier struct {
	*service.Service
	// StartsOver reports whether the caller will begin again with the image that has what a start has lacked. It may be nil.
	StartsOver func(Lack) bool
	HasStarted bool

	hasSeenDatabase bool
	// untriedSchemasByConsumer has an entry once a consumer has lacked its tables.
	untriedSchemasByConsumer map[string][]hints.Schema
	failedStartCount         int
	firstFailure             failedStart
	destinations

	// isFork is explained at [Supplier.Fork], and TriedConsumer is [watch.Options.TriedConsumer].
	isFork        bool
	TriedConsumer string
	// slowConsumer is the tried consumer for whose effect the clock must not skip.
	slowConsumer string
	// blurredStarts counts the starts that could not tell a guest's work from the relay's.
	blurredStarts int
}

// destinations says where the service has been allowed to send.
type destinations struct {
	hasSeenBroker, createsTopicsLate bool
	// Caches are the first connections to each port of a server that may be a cache.
	Caches []isolate.Attempt
	// triedProtocols has those whose greetings were not answered, by address.
	triedProtocols map[string][]isolate.Protocol
	// TriedKinds are the final destinations and the caches that init has changed to.
	TriedKinds []brokers.Kind
	// triedAddrs are the addresses and the mocks that init has given a further destination, and triedMocks those that it made the first.
	triedAddrs, triedMocks []string
	// droppedAddrs are those of triedAddrs that have lost their destination, because no event had reached the first.
	droppedAddrs      []string
	hasRetriedDropped bool
	// IsTLSOnTrial means that TLS is offered only because a further destination may need it.
	IsTLSOnTrial bool
}

// New returns a supplier that changes the service.
func New(svc *service.Service) *Supplier {
	return &Supplier{Service: svc, untriedSchemasByConsumer: map[string][]hints.Schema{}}
}

// Starter starts the service once, and watches it.
type Starter func(context.Context, watch.Options) (*watch.Findings, error)

// StarterOn returns the starter for real starts.
func StarterOn(s *session.Session) Starter {
	return func(ctx context.Context, o watch.Options) (*watch.Findings, error) {
		return watch.BuildAndObserve(ctx, s, o)
	}
}

// StartUntilSettled returns the findings of the first start after which there is nothing more to supply.
func (sup *Supplier) StartUntilSettled(ctx context.Context, start Starter, limit int) (*watch.Findings, error) {
	return sup.StartAndRevise(ctx, start, sup.Revise, limit)
}

// reviser changes the draft after a start. It returns why the service is started again, or "".
type reviser func(context.Context, *watch.Findings) (why string, err error)

// StartAndRevise starts the service until revise has nothing more to change, and returns the last findings.
func (sup *Supplier) StartAndRevise(ctx context.Context, start Starter, revise reviser, limit int) (*watch.Findings, error) {
	for count := 1; ; count++ {
		target, err := sup.Target()
		if err != nil {
			return nil, err
		}
		sup.Tell(service.LabelStep, "starting the service, with "+sup.Database().DisplayName+" and "+brokers.Of(target.Broker.Kind).DisplayName)
		found, err := start(ctx, sup.OptionsFor(target))
		if err != nil {
			return nil, err
		}
		if found.Failure != nil {
			sup.explainRefusedTLS(found)
			sup.Tell(service.LabelFailure, found.Failure.What)
		}
		if sup.shouldStartOver(found) {
			return nil, ErrStartOver
		}
		why := ""
		if lacksDocument := found.Plan != nil && found.APIDocumentPath == ""; count < limit && !lacksDocument {
			why, err = revise(ctx, found)
		}
		if why == "" && err == nil && found.Plan != nil {
			why, err = sup.takePlan(ctx, found)
		}
		if why == "" || err != nil {
			return found, err
		}
		sup.Tell(service.LabelRetry, why)
	}
}

// OptionsFor returns what to watch in the next start.
func (sup *Supplier) OptionsFor(target targets.Target) watch.Options {
	m := sup.Draft.Manifest
	o := watch.Options{
		Target: target, Setup: m.Setup, QuotedNames: sup.QuotedNames, MayChangeRequest: true, Survey: sup.SurveyOptions(), SeeksAPIDocument: true, List: sup.List, DotenvPaths: sup.DotenvPaths(),
		OrderRule: m.Event.Order, IDRule: m.Event.ID, // only the user has set them so far
		ShouldStop: sup.ShouldRestart, NeedsOwnDatabase: sup.needsOwnDatabase, IsPortGuessed: sup.Port == 0, TakePort: sup.takePortOfApp, MayBeCache: sup.IsCacheOnTrial(),
		MayAddTopics: !sup.IsGiven(service.Topic.Key()), ConfiguredTopics: sup.Folder.Topics(), DestinationsInTLS: sup.destinationsInTLS,
		TriedConsumer: sup.TriedConsumer, IsSchemaPresumed: sup.IsSchemaPresumed, KeepsSchema: !sup.IsGiven(service.Schema.Key()) || sup.WatchesSchemaStep(),
		MaySkipForEffect: sup.TriedConsumer != "" && sup.TriedConsumer != sup.slowConsumer,
		OnProgress:       func(text string) { sup.Tell(service.LabelStep, text) },
		LacksDestination: func(attempts []isolate.Attempt) bool { return len(sup.furtherAttempts(attempts)) > 0 },
		OtherDestination: func(attempts []isolate.Attempt, f *watch.Findings) brokers.Kind {
			kind, _ := sup.finalDestination(attempts, f)
			return kind
		},
	}
	if len(sup.Requests) > 1 {
		o.Requests, _ = sup.RequestsToApp()
	}
	if isRelayTried := sup.isFork && sup.TriedConsumer == ""; isRelayTried || len(sup.UntriedRelays) > 0 && !sup.IsGiven(service.Relay.Key()) {
		o.UnpolledPatience = watch.UsualPollTime
	}
	return o
}

// TakeServers puts into the draft how the service has used its database and its broker.
func (sup *Supplier) TakeServers(f *watch.Findings) {
	m, d := &sup.Draft.Manifest, &sup.Draft
	if sup.TakeTopics(f.Destinations); f.HasCreatedTables && len(m.Schema.Run) == 0 && !sup.IsGiven(service.Schema.Key()) {
		m.Schema.ByApp = true
		d.Notes[service.Schema.Key()] = append(d.Notes[service.Schema.Key()], "The service created tables when it started.")
	}
	if i := slices.IndexFunc(f.Attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker }); i >= 0 {
		m.Broker.Kind = string(brokers.Of(m.Broker.Kind).Kind)
		d.Note(service.Broker.Key(), "The service spoke to %s at %s:%d.", brokers.Of(m.Broker.Kind).DisplayName, f.Attempts[i].Host, f.Attempts[i].Port)
	}
}

// Fork returns a copy that can adapt to one more process. It asks nothing, and keeps the app and the relay.
func (sup *Supplier) Fork() *Supplier {
	c := new(*sup)
	c.Service = sup.Clone()
	c.isFork, c.UntriedRelays, c.Ask = true, nil, func(context.Context, service.Part) error { return nil }
	c.untriedSchemasByConsumer = maps.Clone(sup.untriedSchemasByConsumer)
	return c
}

// Adopt replaces the draft by a fork that has worked.
func (sup *Supplier) Adopt(fork *Supplier) {
	svc := sup.Service // the other stages hold this pointer
	fork.isFork, fork.TriedConsumer, fork.Ask = false, "", sup.Ask
	*svc, *sup = *fork.Service, *fork
	sup.Service = svc
}
