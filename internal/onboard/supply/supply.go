// Package supply gives a [service.Service] what a start has lacked, such as a server, a table, a variable or a port.
package supply

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/hints"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/targets"
)

// Supplier remembers what a service has been given, so that nothing is tried twice.
type Supplier struct {
	svc *service.Service
	// StartsOver reports whether the caller will begin again with the image that has what a start has lacked. It may be nil.
	StartsOver func(Lack) bool

	hasSeenDatabase bool
	// untriedSchemasByConsumer has an entry once a consumer has lacked its tables.
	untriedSchemasByConsumer map[string][]hints.Schema
	failedStartCount         int
	firstFailure             failedStart
	destinations
}

// destinations says where the service has been allowed to send.
type destinations struct {
	hasSeenBroker, createsTopicsLate bool
	// Caches are the first connections to each port of a server that may be a cache.
	Caches []isolate.Attempt
	// triedProtocols has those whose greetings were not answered, by address.
	triedProtocols map[string][]isolate.Protocol
	// TriedKinds are the caches that init has taken for the destination.
	TriedKinds []brokers.Kind
	// triedAddrs are the addresses and the mocks that init has given a further destination.
	triedAddrs []string
}

// New returns a supplier that changes the service.
func New(svc *service.Service) *Supplier {
	return &Supplier{svc: svc, untriedSchemasByConsumer: map[string][]hints.Schema{}}
}

// OptionsFor returns what to watch in the next start.
func (sup *Supplier) OptionsFor(target targets.Target) watch.Options {
	return watch.Options{
		Target: target, Setup: sup.svc.Draft.Manifest.Setup, QuotedNames: sup.svc.QuotedNames, List: sup.svc.List, DotenvPaths: sup.svc.DotenvPaths(),
		ShouldStop: sup.ShouldRestart, NeedsOwnDatabase: sup.needsOwnDatabase, IsPortGuessed: sup.svc.Port == 0, TakePort: sup.takePortOfApp,
		ConfiguredTopics: sup.svc.Folder.Topics(),
		IsSchemaPresumed: sup.svc.IsSchemaPresumed, KeepsSchema: !sup.svc.IsGiven(service.Schema.Key()) || sup.svc.WatchesSchemaStep(),
		OnProgress: func(text string) { sup.svc.Tell(service.LabelStep, text) },
	}
}

// NoteFailure completes and shows the failure of a start. It returns [ErrStartOver] if the caller of init will use an image next.
func (sup *Supplier) NoteFailure(f *watch.Findings) error {
	sup.explainRefusedTLS(f)
	sup.svc.Tell(service.LabelFailure, f.Failure.What)
	if sup.shouldStartOver(f) {
		return ErrStartOver
	}
	return nil
}

// TakeServers puts into the draft how the service has used its database and its broker.
func (sup *Supplier) TakeServers(f *watch.Findings) {
	m, d := &sup.svc.Draft.Manifest, &sup.svc.Draft
	sup.TakeTopics(f.Destinations)
	if f.HasCreatedTables && len(m.Schema.Run) == 0 && !sup.svc.IsGiven(service.Schema.Key()) {
		m.Schema.ByApp = true
		d.Notes[service.Schema.Key()] = append(d.Notes[service.Schema.Key()], "The service created tables when it started.")
	}
	if i := slices.IndexFunc(f.Attempts, func(a isolate.Attempt) bool { return a.LedTo == isolate.LedToBroker }); i >= 0 {
		m.Broker.Kind = string(brokers.Of(m.Broker.Kind).Kind)
		d.Note(service.Broker.Key(), "The service spoke to %s at %s:%d.", brokers.Of(m.Broker.Kind).DisplayName, f.Attempts[i].Host, f.Attempts[i].Port)
	}
}
