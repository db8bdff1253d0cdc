// Package ledger reads the evidence of a trial directly from the servers, without proxies. The evidence is the
// committed orders, the broker's log, the consumers' effects, and the transactions in PostgreSQL's write-ahead
// log.
package ledger

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/internal/stack/postgres"
	"github.com/outboxtest/outboxtest/internal/trial/notes"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/wait"
	"github.com/outboxtest/outboxtest/properties"
)

// MaxBrokerDelay is the longest time that a trial waits for a delayed redelivery.
const MaxBrokerDelay = 5 * time.Minute

// Config is what a [Reader] needs.
type Config struct {
	DB     *postgres.Database
	Stream broker.Stream
	// These are the manifest's queries. PendingQuery may be empty.
	CommittedQuery, AppliedQuery, PendingQuery string
	// Consumers are the names of the consumers whose effects are judged.
	Consumers []string
	Events    *manifest.EventReader
	Orders    *manifest.OrderFinder
	// EventsPerOrder is how many different event ids each order must have. The value 0 means that one event per
	// order is enough.
	EventsPerOrder int
	Recorder       *recorder.Recorder
	Notes          *notes.Collector
}

// Reader reads the ledgers. It adds a ledger's content to the history whenever that content is new. Only
// [Reader.CommittedRows] may be called concurrently with other methods.
type Reader struct {
	Config
	// Last is the content of the ledgers when they were last read.
	Last Reading

	orders   *orderIndex
	rowIDs   rowIDs          // from all readings so far
	recorded map[string]bool // the content of each recorded reading
	// changes is the recorder's count of ledger changes when the ledgers were last read. lastReadAt is the time of
	// that read.
	changes int
	readAt  time.Time
	// changedAt is when the recorder's count of ledger changes last increased.
	changedAt time.Time
}

// NewReader returns a reader that has read nothing yet.
func NewReader(c Config) *Reader {
	return &Reader{Config: c, orders: newOrderIndex(c.Orders), rowIDs: rowIDs{}, recorded: map[string]bool{}}
}

// Refresh reads the ledgers again if the proxies saw something that may have changed a ledger. It also reads them
// if the last result is old, because not every change goes through a proxy. While nothing happens, Refresh reads
// less and less often. This saves load when many trials wait for a lease to expire at the same time.
func (r *Reader) Refresh(ctx context.Context) error {
	const minAge, maxAge = 50 * time.Millisecond, 500 * time.Millisecond
	changes := r.Recorder.LedgerChanges()
	if changes != r.changes {
		r.changedAt = time.Now()
	} else if time.Since(r.readAt) < min(max(minAge, time.Since(r.changedAt)/4), maxAge) {
		return nil
	}
	if err := r.ReadNow(ctx); err != nil {
		return err
	}
	r.changes, r.readAt = changes, time.Now()
	return nil
}

// ReadNow reads the ledgers even if the proxies saw no change, and records the ledgers that have new content.
func (r *Reader) ReadNow(ctx context.Context) error { return r.readAndRecord(ctx, false) }

// ReadFinal reads and records the ledgers for the last time in a trial. It reads the broker's log from the
// beginning. Earlier reads only fetch new messages, so they do not notice when the broker loses an old message.
func (r *Reader) ReadFinal(ctx context.Context) error {
	l := &r.Last
	l.Log, l.unroutable, l.lastPosition, l.lostByBroker, l.nonEvents = nil, nil, 0, 0, 0
	return r.readAndRecord(ctx, true)
}

// Throttle delays the next read of the ledgers, to reduce the load. It waits for a pause in the traffic, because
// the outbox cannot be drained while an event is in flight. The delay is longer if nothing has happened for a long
// time.
func (r *Reader) Throttle(ctx context.Context) error {
	const gap, maxWait = 4 * time.Millisecond, 40 * time.Millisecond
	seen := r.Recorder.LedgerChanges()
	if seen == r.changes {
		return wait.Sleep(ctx, min(time.Since(r.changedAt)/8, maxWait))
	}
	for range maxWait / gap {
		if err := wait.Sleep(ctx, gap); err != nil || r.Recorder.LedgerChanges() == seen {
			return err
		}
		seen = r.Recorder.LedgerChanges()
	}
	return nil
}

// readAndRecord reads the ledgers. If final is true, it records every ledger. Otherwise it records only the
// ledgers that have new content.
func (r *Reader) readAndRecord(ctx context.Context, final bool) error {
	if err := r.read(ctx); err != nil {
		return err
	}
	for _, l := range r.Last.ledgers() {
		if l.Final = final; final || r.isNew(l) {
			r.Recorder.AddLedger(l)
		}
	}
	return nil
}

// isNew reports whether the ledger's content has not been seen before, and remembers the content.
func (r *Reader) isNew(l properties.Ledger) bool {
	key := fmt.Sprint(l.Name, l.Committed, l.Log, l.Applied, l.Broker, l.Unroutable)
	if l.Pending != nil {
		key += fmt.Sprint(*l.Pending)
	}
	known := r.recorded[key]
	r.recorded[key] = true
	return !known
}

// read reads all ledgers. A result of 0 from the manifest's `pending` query is valid only if the query returns 0
// both before and after the other ledgers are read.
func (r *Reader) read(ctx context.Context) error {
	before, err := r.readPending(ctx)
	if err != nil {
		return err
	}
	for _, read := range []func(context.Context) error{r.readCommitted, r.readLog, r.readApplied, r.readBacklog} {
		if err := read(ctx); err != nil {
			return err
		}
	}
	if r.Last.Pending = before; before == nil || *before > 0 {
		return nil
	}
	after, err := r.readPending(ctx)
	if after != nil && *before != *after {
		after = nil
	}
	r.Last.Pending = after
	return err
}

func (r *Reader) readCommitted(ctx context.Context) error {
	rows, err := r.CommittedRows(ctx)
	if err != nil {
		return err
	}
	r.Last.Committed = rows
	for _, row := range rows {
		r.rowIDs.add(row.ID, row.Order)
	}
	return nil
}

// CommittedRows runs the manifest's `committed` query. In the result, each order of the trial is identified by its
// token, such as "o1".
func (r *Reader) CommittedRows(ctx context.Context) (rows Rows, err error) {
	q := query{target.StageCommitted, r.CommittedQuery, 1, 2, "the order's token and optionally the row's own id"}
	err = q.forEachRow(ctx, r.DB.Conn(), func(values []any) error {
		token, err := r.orders.find(asText(values[0]))
		if err != nil {
			return &target.TargetError{Stage: target.StageCommitted, What: "the first column of the committed query: " + err.Error()}
		}
		row := properties.Row{Order: cmp.Or(token, asText(values[0]))}
		if len(values) == 2 {
			row.ID = asText(values[1])
		}
		rows = append(rows, row)
		return nil
	})
	return rows, err
}

func (r *Reader) readLog(ctx context.Context) error {
	l := &r.Last
	log, err := r.Stream.Log(ctx, l.lastPosition+1)
	if err != nil {
		return fmt.Errorf("read the broker's log: %w", err)
	}
	l.lastPosition, l.OpenTransaction = log.Last, log.Incomplete
	l.lostByBroker += len(log.Missing)
	for _, m := range log.Messages {
		r.Notes.AddStored(m)
		events := r.eventsIn(m)
		if len(events) == 0 {
			l.nonEvents++
		} else if len(events) == 1 && events[0].Unread == "" {
			events[0].Content = contentHash(m)
		}
		if l.Log = append(l.Log, events...); len(l.Log) > maxRows {
			return &target.TargetError{Stage: target.StageLog, What: fmt.Sprintf("the broker's log holds more than %d events of one trial", maxRows)}
		}
	}
	for _, m := range log.Unroutable {
		l.unroutable = append(l.unroutable, r.eventsIn(m)...)
	}
	return nil
}

func (r *Reader) eventsIn(m broker.Message) (events []properties.Message) {
	for part, e := range r.Events.Events(manifest.Message{Topic: m.Topic, Key: m.Key, Header: m.Header, Body: m.Data}) {
		events = append(events, r.logEntry(m, part, e))
	}
	return events
}

func (r *Reader) readApplied(ctx context.Context) error {
	q := query{target.StageApplied, r.AppliedQuery, 3, 3, "event id, consumer and the number of effects"}
	r.Last.Applied = nil
	return r.Notes.Postpone(q.forEachRow(ctx, r.DB.Conn(), func(values []any) error {
		n, ok := asCount(values[2])
		if !ok {
			return &target.TargetError{Stage: target.StageApplied, What: fmt.Sprintf("the applied query's third column is %v, which is not a number of effects", values[2])}
		}
		r.Last.Applied = append(r.Last.Applied, properties.Effect{EventID: asText(values[0]), Consumer: asText(values[1]), Count: int(n)})
		return nil
	}))
}

func (r *Reader) readPending(ctx context.Context) (*int64, error) {
	if r.PendingQuery == "" {
		return nil, nil
	}
	var value any
	if err := r.DB.Conn().QueryRow(ctx, r.PendingQuery).Scan(&value); err != nil {
		return nil, r.Notes.Postpone(&target.TargetError{Stage: target.StagePending, What: "the pending query fails: " + err.Error(), Mend: "it returns one number"})
	}
	n, ok := asCount(value)
	if !ok {
		return nil, r.Notes.Postpone(&target.TargetError{Stage: target.StagePending, What: fmt.Sprintf("the pending query returns %v, not a number", value)})
	}
	return &n, nil
}

func (r *Reader) readBacklog(ctx context.Context) error {
	l, deliveries := &r.Last, r.Recorder.Deliveries
	if stream, ok := r.Stream.(broker.RetryTopicObserver); ok {
		stream.ObserveRetryTopics(deliveries.ConsumerTopics())
	}
	consumers, err := r.Stream.Consumers(ctx)
	if err != nil {
		return fmt.Errorf("read what the broker still holds: %w", err)
	}
	l.Backlog, l.Redelivered, l.Delay = nil, 0, max(l.Delay, deliveries.LongestRetryDelay())
	for _, c := range consumers {
		skipped := int64(deliveries.CountSkipped(c))
		b := properties.Backlog{Consumer: c.Name, Pending: int64(c.Pending) - skipped, Unacked: int64(c.AckPending), PassedOver: skipped, Abandoned: deliveries.IsAbandoned(c, consumers)}
		l.Backlog = append(l.Backlog, b)
		if !b.Abandoned {
			l.Redelivered += c.Redelivered
		}
		l.Delay, l.Backoff = max(l.Delay, c.Delay), max(l.Backoff, c.Backoff)
	}
	l.AckWait = max(broker.LongestAckWait(consumers), min(l.Backoff, MaxBrokerDelay))
	r.Notes.AddAckWait(l.AckWait)
	return nil
}
