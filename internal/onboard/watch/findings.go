package watch

import (
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/request/openapi"
	"github.com/outboxtest/outboxtest/internal/onboard/request/survey"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// FailIfConsumerMissesTable is for a recording, which waits for no effect. Such a consumer may stay alive and retry for ever.
func (f *Findings) FailIfConsumerMissesTable() {
	for _, key := range slices.Sorted(maps.Keys(f.Consumers)) {
		if f.Failure == nil && !f.WasStopped && f.Consumers[key].MissingTableError != "" {
			f.FailedProgram, f.Failure = key, &diagnosis.Failure{Step: diagnosis.Applied, What: key + " has asked for a table that its database lacks"}
		}
	}
}

// FailsOnEvents reports whether the program has crashed after a delivery, or has made its calls in vain.
func (f *Findings) FailsOnEvents(key string) bool {
	if f.FailedProgram != key || !f.HasConsumerFailedAtWork || f.SharesSubscription {
		return false
	}
	return !f.IsComplete || f.EffectsByProgram[key].AreCallsInVain
}

// Findings is what one start of a service has shown.
type Findings struct {
	// Subscribers are the roles that have received events without being consumers. blurredGuest is the key of a consumer whose
	// work could not be told from that of its host.
	Subscribers  []string
	BlurredGuest string
	// DotenvReaders are the keys of the programs that have opened a file of [Options.DotenvPaths].
	DotenvReaders []string

	infer.Keys
	// Place is the request with which the service takes one order after another, and PlaceWhy says how it was found.
	Place    manifest.Request
	PlaceWhy string
	// HasCommitted means that a request that was tried as Place has changed a row.
	HasCommitted bool
	// callsInRequest means that the app makes an HTTP call before it answers.
	callsInRequest bool
	// Sent is what has become of [Options.List].
	Sent sentList
	// PlaceSteps come before Place for each order.
	PlaceSteps []manifest.Request
	Operations Operations
	// APIDocumentPath is where the app serves its OpenAPI document, or "".
	APIDocumentPath string
	apiDocument     openapi.Document
	// Plan is nil unless the service has run far enough for [Options.Survey].
	Plan *survey.Plan
	// Setup is [Options.Setup] with the rules that save values.
	Setup []manifest.SetupStep
	// Poll is the time from poll to poll, or 0 if it was not steady. Delay is the time from the last order until the events were out.
	Poll, Delay time.Duration
	// HasCreatedTables means that the app created tables when it started. LacksTables means that the database gave a
	// role the MissingTableError, or that the app did not start on a database without tables.
	HasCreatedTables, LacksTables bool
	HasReachedDatabase            bool
	MissingTableError             string
	MayManageTables               bool
	// HasMissedTable is true even if that table was created later.
	HasMissedTable bool
	// SchemaByApp is what the app has created at its start. It is nil if a run has to start the app for that.
	SchemaByApp *target.SharedSchema
	// IsUnpolled means that the orders were committed, no event came, and nothing polled a table.
	IsUnpolled   bool
	Attempts     []isolate.Attempt
	Destinations brokerkey.Uses
	// Further has the keys of each destination after the first, and furtherUses the topics that were used there.
	Further     map[string]infer.Destination
	FurtherUses map[string]brokerkey.Uses
	// LikelyTopics do not exist, and the publisher may have missed one of them in the broker's list.
	LikelyTopics []string
	// ListeningPorts are the ports of an isolated app.
	ListeningPorts []int
	// Consumers has an entry for the key of each consumer program.
	Consumers       map[string]*ConsumerFindings
	MergedDatabases []target.MergedDatabase
	// FailedProgram is the key of the program that the Failure is about. It may be empty.
	FailedProgram string
	// OtherPort is where that program has listened in place of its own port, or 0.
	OtherPort int
	// Failure is why the watching ended early, or nil. WasStopped means that [Options.ShouldStop] ended it.
	Failure    *diagnosis.Failure
	WasStopped bool
	// Refusal is zero unless the Failure is about a request.
	Refusal Reply
	// LogsDir is the folder with the logs of the processes, until the service is started again. It may be empty.
	LogsDir string
	// IsComplete means that the watching has followed messages to its end, and LacksSubscription that [Options.TriedConsumer] has ended it.
	IsComplete, LacksSubscription bool
	// IsRelayOnlySubscriber means that the relay has received messages, and has neither polled nor published.
	IsRelayOnlySubscriber bool
	// HasConsumerRelayed means that a consumer has polled the outbox, and has published.
	HasConsumerRelayed                  bool
	HasRelayPublished, HasRelayReceived bool
	// HasConsumerPolled means that a consumer has looked for work in a table to which the app adds rows.
	HasConsumerPolled bool
	// HasSkippedForEffect means that [Options.MaySkipForEffect] was used.
	HasSkippedForEffect bool
	// PublisherPolls are the fingerprints of the statements by which it has looked for work in a table to which the app adds rows.
	PublisherPolls []uint32
	// IdleStatementsOfApp are those by which the app has found nothing in such a table, also at its start or during a request.
	IdleStatementsOfApp []uint32
	HasAppReceived      bool
	// SharesSubscription is the result of [Watcher.hasSharedSubscription].
	SharesSubscription bool
	// HasRelayFinished means that the relay has exited with status 0.
	HasRelayFinished bool
	// RefusedTLS holds the addresses at which a publisher that sent no message has begun a TLS handshake in vain.
	RefusedTLS []string
	TLSSigns   diagnosis.TLSSigns
	// HasPublisherFailedAtWork means that the publisher or one of its scheduled runs has ended with an error after an order.
	HasPublisherFailedAtWork bool
	// HasConsumerFailedAtWork means that the program that failed had got a message.
	HasConsumerFailedAtWork bool
	// HasFurtherMessage says for each further destination that was dialed whether it has got a message.
	HasFurtherMessage  map[string]bool
	ServicesWithQueues []string
}

// LacksEvents reports whether the service has kept running, and no event of its orders was found.
func (f *Findings) LacksEvents() bool {
	return f.Failure != nil && (f.Failure.Step == diagnosis.Event || f.Failure.Step == diagnosis.Understood)
}

// MayLackDestination reports whether a refused connection would explain the failure. A script usually exits with that error.
func (f *Findings) MayLackDestination() bool { return f.LacksEvents() || f.HasPublisherFailedAtWork }

// Reply is the status with which a request was answered.
type Reply struct {
	Status    int
	IsToSetup bool
}

// CallersOf returns the keys of the consumers whose effect is a call to the destination.
func (f *Findings) CallersOf(destination string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.EffectsByProgram)), func(key string) bool { return !f.EffectsByProgram[key].Footprint.Calls(destination) })
}

// MayLackFurtherDestination also covers a consumer that fails at its call.
func (f *Findings) MayLackFurtherDestination() bool {
	return f.MayLackDestination() || f.HasConsumerFailedAtWork
}
