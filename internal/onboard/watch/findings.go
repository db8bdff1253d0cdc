package watch

import (
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/openapi"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/survey"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// Findings is what one start of a service has shown.
type Findings struct {
	// subscribers are the roles that have received events without being consumers. blurredGuest is the key of a consumer whose
	// work could not be told from that of its host.
	subscribers  []string
	blurredGuest string
	// dotenvReaders are the keys of the programs that have opened a file of [Options.dotenvPaths].
	dotenvReaders []string

	infer.Keys
	// Place is the request with which the service takes one order after another, and PlaceWhy says how it was found.
	Place    manifest.Request
	PlaceWhy string
	// hasCommitted means that a request that was tried as Place has changed a row.
	hasCommitted bool
	// callsInRequest means that the app makes an HTTP call before it answers.
	callsInRequest bool
	// sent is what has become of [Options.list].
	sent sentList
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
	mayManageTables               bool
	// hasMissedTable is true even if that table was created later.
	hasMissedTable bool
	// SchemaByApp is what the app has created at its start. It is nil if a run has to start the app for that.
	SchemaByApp *target.SharedSchema
	// IsUnpolled means that the orders were committed, no event came, and nothing polled a table.
	IsUnpolled   bool
	Attempts     []isolate.Attempt
	Destinations brokerkey.Uses
	// Further has the keys of each destination after the first, and furtherUses the topics that were used there.
	Further     map[string]infer.Destination
	furtherUses map[string]*brokerkey.Collector
	// LikelyTopics do not exist, and the publisher may have missed one of them in the broker's list.
	LikelyTopics []string
	// ListeningPorts are the ports of an isolated app.
	ListeningPorts []int
	// Consumers has an entry for the key of each consumer program.
	Consumers       map[string]*ConsumerFindings
	MergedDatabases []target.MergedDatabase
	// FailedProgram is the key of the program that the Failure is about. It may be empty.
	FailedProgram string
	// otherPort is where that program has listened in place of its own port, or 0.
	otherPort int
	// Failure is why the watching ended early, or nil. WasStopped means that [Options.ShouldStop] ended it.
	Failure    *diagnosis.Failure
	WasStopped bool
	// Refusal is zero unless the Failure is about a request.
	Refusal Reply
	// LogsDir is the folder with the logs of the processes, until the service is started again. It may be empty.
	LogsDir string
	// isComplete means that the watching has followed messages to its end, and lacksSubscription that [Options.TriedConsumer] has ended it.
	isComplete, lacksSubscription bool
	// isRelayOnlySubscriber means that the relay has received messages, and has neither polled nor published.
	isRelayOnlySubscriber bool
	// hasConsumerRelayed means that a consumer has polled the outbox, and has published.
	hasConsumerRelayed                  bool
	hasRelayPublished, hasRelayReceived bool
	// hasConsumerPolled means that a consumer has looked for work in a table to which the app adds rows.
	hasConsumerPolled bool
	// hasSkippedForEffect means that [Options.MaySkipForEffect] was used.
	hasSkippedForEffect bool
	// publisherPolls are the fingerprints of the statements by which it has looked for work in a table to which the app adds rows.
	publisherPolls []uint32
	// idleStatementsOfApp are those by which the app has found nothing in such a table, also at its start or during a request.
	idleStatementsOfApp []uint32
	hasAppReceived      bool
	// sharesSubscription is the result of [watcher.hasSharedSubscription].
	sharesSubscription bool
	// hasRelayFinished means that the relay has exited with status 0.
	hasRelayFinished bool
	// refusedTLS holds the addresses at which a publisher that sent no message has begun a TLS handshake in vain.
	refusedTLS []string
	tlsSigns   diagnosis.TLSSigns
	// hasPublisherFailedAtWork means that the publisher or one of its scheduled runs has ended with an error after an order.
	hasPublisherFailedAtWork bool
	// hasConsumerFailedAtWork means that the program that failed had got a message.
	hasConsumerFailedAtWork bool
	// hasFurtherMessage says for each further destination that was dialed whether it has got a message.
	hasFurtherMessage  map[string]bool
	servicesWithQueues []string
}

// lacksEvents reports whether the service has kept running, and no event of its orders was found.
func (f *Findings) lacksEvents() bool {
	return f.Failure != nil && (f.Failure.Step == diagnosis.Event || f.Failure.Step == diagnosis.Understood)
}

// mayLackDestination reports whether a refused connection would explain the failure. A script usually exits with that error.
func (f *Findings) mayLackDestination() bool { return f.lacksEvents() || f.hasPublisherFailedAtWork }

// Reply is the status with which a request was answered.
type Reply struct {
	Status    int
	IsToSetup bool
}
