// Package recorder writes the history of a trial, with all events in one total order. It also keeps the
// outlook and [Deliveries] up to date, so that polling loops do not have to read the whole history.
package recorder

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
	"github.com/outboxtest/outboxtest/internal/wire/frame"
	"github.com/outboxtest/outboxtest/properties"
)

// Recorder holds the history of one trial. It is safe for concurrent use.
type Recorder struct {
	// IsOldRetry reports whether a message is a new one about the orders of a dump. The function may be nil.
	IsOldRetry func(manifest.Message) bool
	// StartTime is the time on [Recorder.Now] to which the times in the history are relative.
	StartTime time.Time
	// Deliveries shares the recorder's mutex, so it always agrees with the history.
	Deliveries *Deliveries
	// Guests must be set before the first [Recorder.Observe].
	Guests history.Guests
	// Destination is the first one.
	Destination

	further       map[faults.Server]*Destination
	countedEvents atomic.Pointer[manifest.EventReader] // nil if every message counts as a publish
	orderFinder   *manifest.OrderFinder

	clock targetClock

	// The compactor has a mutex of its own, so that the proxies do not wait while it compares large ledgers.
	compactorMu sync.Mutex
	compactor   history.Compactor

	mu              sync.Mutex
	events          []properties.Event
	wallClock       wallClock
	changed         chan struct{}
	nackObserver    broker.NackObserver // nil unless the stream has to know of nacks
	rereads         rereadTracker
	calls           []call
	oldEventsByWire map[*properties.Wire][]manifest.EventReading
	// callCountByExchange lets the search for an answer's calls end early.
	callCountByExchange map[callExchange]int
	// rejections are the calls that a mock has rejected, until a proxy sees that answer.
	rejections []rejection
	// typesByWire holds the types of the events that each message carries, if the manifest reads them.
	typesByWire map[*properties.Wire][]string
	// ledgerChangeCount is the number of events that may have changed a ledger.
	ledgerChangeCount int
	callCount         int
	// reachedLimit is the limit at which the recorder began to drop events, or 0. It then drops all later ones too.
	reachedLimit int
	throttle     throttle

	// The fold has a mutex of its own, so that the proxies do not wait for the rules.
	foldMu      sync.Mutex
	fold        *outlook.Fold
	foldedCount int
}

// New returns an empty recorder. The parameter reader finds the events in broker messages. The parameter orders
// finds the trial's orders in database rows.
func New(reader *manifest.EventReader, orders *manifest.OrderFinder, now func() time.Time) *Recorder {
	r := &Recorder{StartTime: now(), orderFinder: orders, changed: make(chan struct{}), rereads: rereadTracker{}, callCountByExchange: map[callExchange]int{}}
	r.clock.realNow, r.clock.stepped = now, make(chan struct{})
	r.typesByWire, r.oldEventsByWire = map[*properties.Wire][]string{}, map[*properties.Wire][]manifest.EventReading{}
	r.eventReader, r.further = reader, map[faults.Server]*Destination{}
	r.fold = outlook.New(r.findOrder)
	r.Deliveries = newDeliveries(&r.mu)
	return r
}

// ReportPublishesTo makes the recorder tell the stream the result of each publish, if the stream implements
// [broker.PublishObserver], each nack, if it implements [broker.NackObserver], and each declaration, if it implements
// [broker.DeclarationObserver]. Call this method before the first [Recorder.Observe], or from a call of the proxies.
func (r *Recorder) ReportPublishesTo(stream broker.Stream) {
	r.publishResults = newPublishResults(stream)
	r.nackObserver, _ = stream.(broker.NackObserver)
	r.declarationObserver, _ = stream.(broker.DeclarationObserver)
	r.keyValueStore, _ = stream.(broker.KeyValueStore)
}

func (d *Destination) reportDeclarations(list []frame.Destination) {
	for _, named := range list {
		if d.declarationObserver != nil && named.Use == frame.Declared {
			d.declarationObserver.ObserveDeclaration(named)
		}
	}
}

// Add appends an event to the history.
func (r *Recorder) Add(e properties.Event) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if e.Kind != properties.KindLedger {
		r.ledgerChangeCount++
	}
	r.append(e)
	if e.Process != nil && e.Process.What == history.ProcessStarted {
		if id, err := faults.ParseInstance(e.Process.Instance); err == nil {
			r.Deliveries.startCountByInstance[id]++
		}
	}
}

// append adds the event to the history. The caller must hold the mutex. The goroutines that wait for a change are
// woken even if the event is dropped.
func (r *Recorder) append(e properties.Event) {
	close(r.changed)
	r.changed = make(chan struct{})
	if e.Call != nil {
		r.callCount++
	}
	limit := history.MaxEventsWith(r.callCount)
	if isTraffic := e.Wire != nil || e.AppCall != nil; isTraffic && (r.reachedLimit > 0 || len(r.events) >= limit) {
		r.reachedLimit = cmp.Or(r.reachedLimit, limit)
		return
	}
	e.Seq, e.At = len(r.events)+1, r.wallClock.read(r.readClocks)
	r.events = append(r.events, e)
	r.throttle.charge(e.At, limit-len(r.events))
}

// ReachedLimit returns the number of events above which the recorder has dropped events, or 0 if it has dropped none.
func (r *Recorder) ReachedLimit() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.reachedLimit
}

// AddProblem records a reason why the trial cannot pass.
func (r *Recorder) AddProblem(text string) {
	r.Add(properties.Event{Kind: properties.KindProblem, Problem: text})
}

// AddLedger adds the current content of a ledger to the history. Of a large ledger it records only what is new. The
// caller must not change the reading's entries afterwards.
func (r *Recorder) AddLedger(reading properties.Ledger) {
	r.compactorMu.Lock()
	defer r.compactorMu.Unlock()
	reading = r.compactor.Compact(reading)
	r.Add(properties.Event{Kind: properties.KindLedger, Ledger: &reading})
}

// History returns all events so far. The caller must not append to the slice.
func (r *Recorder) History() []properties.Event {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.events
}

// Ask returns the answer to a question about the history so far. The parameter now is the time since the trial began.
func Ask[Answer any](r *Recorder, question func(f *outlook.Fold, now time.Duration) Answer) Answer {
	r.foldMu.Lock()
	defer r.foldMu.Unlock()
	for events := r.History(); r.foldedCount < len(events); r.foldedCount++ {
		r.fold.Observe(&events[r.foldedCount])
	}
	return question(r.fold, r.Elapsed())
}

// Elapsed returns the time since the trial began.
func (r *Recorder) Elapsed() time.Duration { return r.Now().Sub(r.StartTime) }

// findOrder returns the order that the value names, or "" if it names none or several.
func (r *Recorder) findOrder(value string) string {
	if orders := r.OrdersIn(value); len(orders) == 1 {
		return orders[0]
	}
	return ""
}

// Changed returns a channel that is closed at the next event.
func (r *Recorder) Changed() <-chan struct{} {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.changed
}

// PollUntil calls the function done after new events and at short intervals. It returns when that function returns
// true or an error.
func (r *Recorder) PollUntil(ctx context.Context, done func() (bool, error)) error {
	for {
		changed := r.Changed()
		if ok, err := done(); ok || err != nil {
			return err
		}
		if err := wait.UntilNextPoll(ctx, changed); err != nil {
			return err
		}
	}
}

// LedgerChangeCount returns the number of events so far that may have changed a ledger.
func (r *Recorder) LedgerChangeCount() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.ledgerChangeCount
}

// TimeSinceTrialStart converts a wall-clock time to the time since the start of the trial.
func (r *Recorder) TimeSinceTrialStart(wall time.Time) time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.wallClock.toHistoryTime(wall)
}

// Observe records what a proxy saw. It runs while [wire.Board] holds its mutex, so it must not call any method of
// wire.Board.
func (r *Recorder) Observe(o wire.Observation) {
	if o.Kind == wire.Noted {
		r.At(o.Link.Server).reportDeclarations(o.Event.Destinations)
		return
	}
	w, types := r.toWireEvent(o)
	oldEvents := r.oldEventsIn(o)
	// The proxies forward nothing until Observe returns, so the stream learns of a nack before its redelivery.
	// The stream asks its server at most once in a trial, on a connection that passes no proxy.
	if m := o.Event.Message; r.nackObserver != nil && label.KindOf(o.Event.Label) == label.KindNack && m != nil && m.Header["requeue"] != nil {
		r.nackObserver.ObserveNack()
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(types, func(name string) bool { return name != "" }) {
		r.typesByWire[w] = types
	}
	if len(oldEvents) > 0 {
		r.oldEventsByWire[w] = oldEvents
	}
	w.Again = r.rereads.isWorkReadAgain(o)
	if o.Link.Server.DestinationName() == "" {
		r.Deliveries.observe(o)
	}
	if !history.IsOfCalls(w) {
		r.At(o.Link.Server).publishResults.observe(o)
	}
	isCommit := o.Event.TransactionOutcome == history.EndedCommit && !o.Event.Idle
	isAtDestination := o.Link.Server.Base() == faults.Broker && o.Label != ""
	if isCommit || isAtDestination || o.Kind == properties.WireOneWay {
		r.ledgerChangeCount++
	}
	r.append(properties.Event{Kind: properties.KindWire, Wire: w})
}

// toWireEvent converts an observation to its form in the history. The content of a message or a replicated row is
// dropped, except for the orders and events that the content refers to.
func (r *Recorder) toWireEvent(o wire.Observation) (w *properties.Wire, eventTypes []string) {
	w = &properties.Wire{
		Link: o.Link.String(), Conn: o.ConnID, What: o.Kind, Exchange: o.ExchangeID, Label: o.Label, N: o.RequestNumber,
		Ended: o.Event.TransactionOutcome, Write: o.Event.ChangedRows, Error: o.Event.Error, Transaction: o.Event.BrokerTransactionID, Stored: o.Event.StoredMessageID,
		SQL: o.Event.Fingerprint, Rows: max(o.Event.Rows, 0), Batch: (*properties.Batch)(o.Event.Batch), Client: o.Event.Client,
		RefusedWith: o.Event.RefusedWith, Answers: o.Event.Answers, ImplicitTx: o.Event.IsTransactionImplicit, Locks: o.Event.LocksRows,
		Accesses: o.Transaction, TransactionTimeout: o.Event.TransactionTimeout,
	}
	w.Guest = r.Guests.OwnerOf(w.Link, label.Of(o.Label))
	if o.Kind == wire.Close {
		w.Notice = o.Event.ShutdownNotice
	}
	if m := o.Event.Message; m != nil && !history.IsOfCalls(w) {
		w.Position, w.Consumer, w.Tag = m.Sequence, m.Consumer, m.DeliveryTag
		if store := r.At(o.Link.Server).keyValueStore; store != nil {
			w.Bucket, w.TTL = store.BucketOf(m)
		}
		if kind := label.KindOf(o.Label); kind == label.KindPublish || kind.MayDeliver() {
			var events []properties.Carried
			events, eventTypes = r.At(o.Link.Server).eventsWithTypesIn(m)
			w.Carry(events)
		}
	}
	if m := o.Event.Message; m != nil && IsPublish(o) {
		digest := sha256.Sum256([]byte(o.Link.Server.DestinationName() + m.Subject + "\x00" + m.Key))
		w.Route = hex.EncodeToString(digest[:4])
	}
	if m := o.Event.Replication; m != nil {
		w.Slot, w.Unread, w.Position = m.Slot, m.UndecodableReason, m.WALPosition
		if m.RowText != "" {
			w.Orders = r.OrdersIn(m.RowText)
		}
	}
	return w, eventTypes
}

// IsPublish reports whether the observation is a publish on its way to the broker, and not the reply to one.
func IsPublish(o wire.Observation) bool {
	return label.KindOf(o.Label).IsPublish() && (o.Kind == properties.WireRequest || o.Kind == properties.WireOneWay)
}

// getOrCreateInnerMap returns the map that is stored under the key, and creates it first if there is none.
func getOrCreateInnerMap[Outer, Inner comparable, V any](m map[Outer]map[Inner]V, key Outer) map[Inner]V {
	if m[key] == nil {
		m[key] = map[Inner]V{}
	}
	return m[key]
}
