package watch

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/survey"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// Findings is what one start of a service has shown.
type Findings struct {
	// Failure is why the start has ended early, or nil. WasStopped means that [Options.ShouldStop] has ended it.
	Failure    *diagnosis.Failure
	WasStopped bool
	// FailedProgram is the key of the program that the Failure is about. It may be empty.
	FailedProgram string
	// HasNeverRun means that this program could not even be started, as when it is not installed.
	HasNeverRun bool
	// OtherPort is where that program has listened in place of its own port, or 0.
	OtherPort int
	// Refusal is zero unless the Failure is about a request.
	Refusal Reply
	// LogsDir is the folder with the logs of the processes, until the service is started again. It may be empty.
	LogsDir string

	// Setup is [Options.Setup] with the rules that save values.
	Setup []manifest.SetupStep
	// Sent is what has become of the list of [Watcher.SendList].
	Sent SentList
	// Plan is set by [Watcher.Survey]. APIDocumentPath is where it has found the OpenAPI document, or "".
	Plan            *survey.Plan
	APIDocumentPath string

	// HasCreatedTables means that the app created tables when it started. LacksTables means that the database gave a
	// role the MissingTableError, or that the app did not start on a database without tables.
	HasCreatedTables, LacksTables bool
	HasReachedDatabase            bool
	MissingTableError             string
	MayManageTables               bool
	// HasMissedTable is true even if that table was created later.
	HasMissedTable bool
	// SchemaByApp is what the app has created at its start. It is nil if a run has to start the app for that.
	SchemaByApp     *target.SharedSchema
	MergedDatabases []target.MergedDatabase

	Attempts []isolate.Attempt
	// Destinations has the topics that were used at the first destination, and FurtherUses those at the others.
	Destinations brokerkey.Uses
	FurtherUses  map[string]brokerkey.Uses
	// RefusedTLS holds the addresses at which the publisher has begun a TLS handshake in vain.
	RefusedTLS []string
	TLSSigns   diagnosis.TLSSigns
	// LikelyTopics do not exist, and a publisher that has sent nothing may have missed one of them in the broker's list.
	LikelyTopics       []string
	ServicesWithQueues []string

	// Consumers has an entry for the key of each consumer program.
	Consumers map[string]*ConsumerFindings
	// DotenvReaders are the keys of the programs that have opened a file of [Options.DotenvPaths].
	DotenvReaders []string
	// HasRelayFinished means that the relay has exited with status 0.
	HasRelayFinished bool
	// HasPublisherFailedAtWork means that the publisher or one of its scheduled runs has ended with an error after a request.
	HasPublisherFailedAtWork bool
}

// Reply is the status with which a request was answered.
type Reply struct {
	Status    int
	IsToSetup bool
}

// FailIfConsumerMissesTable is needed because such a consumer may stay alive and retry for ever.
func (f *Findings) FailIfConsumerMissesTable() {
	for _, key := range slices.Sorted(maps.Keys(f.Consumers)) {
		if f.Failure == nil && !f.WasStopped && f.Consumers[key].MissingTableError != "" {
			f.FailedProgram, f.Failure = key, &diagnosis.Failure{Step: diagnosis.Applied, What: key + " has asked for a table that its database lacks"}
		}
	}
}
