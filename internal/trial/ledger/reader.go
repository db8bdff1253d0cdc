// Package ledger reads the evidence of a trial directly from the servers, without proxies. The evidence is the
// committed orders, the broker's log, the consumers' effects, and the transactions in PostgreSQL's write-ahead
// log.
package ledger

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/uptime"
	"github.com/outboxtest/outboxtest/properties"
)

// Config holds the settings and dependencies of a [Reader].
type Config struct {
	DB     database.Database
	Stream broker.Stream
	Noun   brokers.Noun
	// These are the manifest's queries. PendingQuery may be empty.
	CommittedQuery, PendingQuery string
	Applied                      []*AppliedQuery
	Footprints                   []*ConsumerFootprint
	// OldRows is nil if the schema brings no rows. StuckCount of them stay pending.
	OldRows    *OldRows
	StuckCount int64
	// IsBeforeHistory is true in the phase that waits for the events of the setup and of the old rows.
	IsBeforeHistory bool
	// GivesUpQuery is the manifest's limits.gives-up, and may be empty.
	GivesUpQuery string
	// BuiltinConsumerQueue is read by a process on the real clock. It may be empty.
	BuiltinConsumerQueue string
	// DeadLetterQueues is the manifest's limits.dead-letters.
	DeadLetterQueues []string
	State            StateReader
	// Consumers are the names of the consumers whose effects are judged.
	Consumers   []string
	EventReader *manifest.EventReader
	OrderFinder *manifest.OrderFinder
	// Handlers is set only for a target without a broker. Their effects are then read in place of the broker's log.
	Handlers *manifest.Handlers
	// Operations is nil in a trial that only places orders.
	Operations *Operations
	// Names is nil unless the app's answers name the orders. Commits is needed only with Names, Operations or Footprints.
	Names    *RowNames
	Commits  *CommitLog
	Recorder *recorder.Recorder
	Notes    *notes.Collector
	Uptime   *uptime.Servers
}

// Reader reads the ledgers. It adds a ledger's content to the history whenever that content is new. Only
// [Reader.CommittedRows], [Reader.PendingCount] and [Reader.RecordControl] may be called concurrently with other methods.
type Reader struct {
	Config
	// logStart is the position of the last message that belongs to an earlier trial on the same stream.
	logStart uint64
	// LastSnapshot is the content of the ledgers when they were last read.
	LastSnapshot Snapshot

	// further has a reader for the log of each destination after the first.
	further     []*Reader
	destination faults.Server

	setup              setupTraces
	orders             *orderIndex
	orderByRowID       orderByRowID // includes the rows from all earlier reads
	lastRecordedByName map[string]properties.Ledger
	rowCache           rowCache[properties.Row]
	givenUpCache       rowCache[string]
	operationCache     rowCache[string]
	handlerLog         handlerLog
	effects            *effectCounter
	pace               pace
	// isRefreshing is true during a reading by [Reader.Refresh], on which no probe rests.
	isRefreshing bool
	// brokerAbsenceCount is how often the broker had been away when its log was last read.
	brokerAbsenceCount int
	// finalEvents holds the readable events of the final reading with their bodies. It is nil before that reading.
	finalEvents []storedEvent
	// excludedTypes are the types of the messages that event.when has left out of the final reading.
	excludedTypes []string
}

// NewReader returns a reader that has read nothing yet.
func NewReader(c Config) *Reader {
	orders := newOrderIndex(c.OrderFinder)
	r := &Reader{
		Config: c, destination: faults.Broker, orders: orders, pace: pace{recorder: c.Recorder},
		handlerLog: handlerLog{config: c, orders: orders}, orderByRowID: orderByRowID{}, lastRecordedByName: map[string]properties.Ledger{},
	}
	r.effects = &effectCounter{Config: &r.Config, orders: r, deliveries: newDeliveryLog(c.Recorder), ofHandlers: newFootprintOfHandlers(c)}
	return r
}

// ReadNow reads the ledgers even if the proxies saw no change, and records the ledgers that have new content. It
// reads nothing while a server is away.
func (r *Reader) ReadNow(ctx context.Context) error {
	_, err := r.Uptime.TryUse(ctx, func(ctx context.Context) error {
		// A restarted broker may have lost messages, and may use their positions again.
		if count := r.Uptime.CountAbsences(faults.Broker); count != r.brokerAbsenceCount {
			r.brokerAbsenceCount = count
			r.LastSnapshot.forgetBrokerLog()
		}
		return r.readAndRecord(ctx, false)
	})
	return err
}

// ReadFinal reads and records the ledgers for the last time in a trial. It reads the broker's log from the
// beginning. Earlier reads only fetch new messages, so they do not notice when the broker loses an old message.
func (r *Reader) ReadFinal(ctx context.Context) error {
	r.LastSnapshot.forgetBrokerLog()
	r.finalEvents = []storedEvent{}
	return r.readAndRecord(ctx, true)
}

// readAndRecord reads the ledgers. If final is true, it records every ledger. Otherwise it records only the
// ledgers that have new content.
func (r *Reader) readAndRecord(ctx context.Context, final bool) error {
	if err := r.readAllLedgers(ctx); err != nil {
		return err
	}
	if err := r.readDeadLetters(ctx, final); err != nil {
		return err
	}
	for _, l := range append(r.LastSnapshot.toHistoryLedgers(), r.takeFurtherLedgers()...) {
		if l.Final = final; final || r.isNewContent(l) {
			r.Recorder.AddLedger(l)
		}
	}
	r.LastSnapshot.overlooked = nil
	return nil
}

// isNewContent reports whether the ledger differs from its previous reading, and remembers the content.
func (r *Reader) isNewContent(l properties.Ledger) bool {
	previous, known := r.lastRecordedByName[l.Name]
	r.lastRecordedByName[l.Name] = l
	if !known || !slices.Equal(previous.Committed, l.Committed) || !slices.Equal(previous.Log, l.Log) || !slices.Equal(previous.Applied, l.Applied) {
		return true
	}
	l.Committed, l.Log, l.Applied = previous.Committed, previous.Log, previous.Applied // reflection would be slow on these long lists
	return !reflect.DeepEqual(previous, l)
}

// readAllLedgers reads all ledgers. A result of 0 from the manifest's `pending` query is valid only if the query
// returns 0 both before and after the other ledgers are read.
func (r *Reader) readAllLedgers(ctx context.Context) error {
	before, err := r.PendingCount(ctx)
	if err != nil {
		return err
	}
	// The state comes after the backlog, so that it includes what the consumers did with each message that has left it.
	for _, read := range []func(context.Context) error{r.source().beginReading, r.readCommittedOrders, r.readGivenUpOrders, r.readEvents, r.readAppliedEffects, r.readBacklog, r.readState} {
		if err := read(ctx); err != nil {
			return err
		}
	}
	// The count of a route comes with its commits, which are read before its events.
	if r.LastSnapshot.PendingCount = before; before == nil || *before > 0 && !r.isOfRoute() {
		return nil
	}
	r.LastSnapshot.PendingCount, err = r.PendingCount(ctx)
	return err
}

func (r *Reader) isFinalReading() bool { return r.finalEvents != nil }

func (r *Reader) isRoutineReading() bool { return r.isRefreshing }

func (r *Reader) committedCalls(ctx context.Context) (map[string]bool, error) {
	err := r.readCommittedOrders(ctx)
	isCommitted := map[string]bool{}
	for _, row := range r.LastSnapshot.CommittedRows {
		isCommitted[row.Order] = true
	}
	return isCommitted, err
}

func (r *Reader) readCommittedOrders(ctx context.Context) error {
	rows, err := r.CommittedRows(ctx)
	if err != nil {
		return err
	}
	r.LastSnapshot.CommittedRows = rows
	for _, row := range rows {
		if _, isKnown := r.orderByRowID[row.ID]; !isKnown && row.ID != "" {
			r.orders.rowIDs.Store(row.ID, true)
		}
		r.orderByRowID.add(row.ID, row.Order)
	}
	return nil
}

// CommittedRows runs the manifest's `committed` query. In the result, each order of the trial is identified by its
// token, such as "o1".
func (r *Reader) CommittedRows(ctx context.Context) (Rows, error) {
	rows, err := r.source().committed(ctx)
	if err == nil && r.Names != nil {
		rows, err = r.nameRows(ctx, rows)
	}
	if err != nil || r.Operations == nil {
		return rows, err
	}
	return r.addOperationRows(ctx, rows)
}

func (r *Reader) readState(ctx context.Context) (err error) {
	r.LastSnapshot.State, err = r.State.Read(ctx)
	if r.isFinalReading() && r.OldRows != nil && r.OldRows.HasOrders {
		err = cmp.Or(err, r.State.checkOldDifference(r.LastSnapshot.State))
	}
	return r.Notes.CollectErrorInDryRun(err)
}

func (r *Reader) readAppliedEffects(ctx context.Context) error {
	if len(r.Applied)+len(r.Footprints) == 0 {
		return nil
	}
	effects, err := r.effects.queryEffects(ctx)
	logged, logErr := r.effects.countFootprints(ctx)
	r.LastSnapshot.AppliedEffects = append(r.setup.withoutEffects(effects, r.LastSnapshot.BrokerLog), logged...)
	return r.Notes.CollectErrorInDryRun(cmp.Or(err, logErr))
}
