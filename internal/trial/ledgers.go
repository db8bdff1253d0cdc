package trial

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/manifest"
	"github.com/outboxtest/outboxtest/internal/stack/broker"
	"github.com/outboxtest/outboxtest/properties"
)

// maxRows bounds what is read of a ledger: a query that returns more is not
// the query of a trial with a handful of orders.
const maxRows = 100_000

// ledgers reads the three ledgers of a trial on direct connections, and
// records a reading when it says something new.
type ledgers struct {
	t *trial

	committed []properties.Row
	log       []properties.Message
	lastSeq   uint64
	missing   int
	other     int // messages that are no events
	// open: a transaction of the broker's may hide messages of the log until it ends.
	open bool
	// unroutable are the events that the broker had no queue for.
	unroutable []properties.Message
	applied    []properties.Effect
	pending    *int64
	backlog    []properties.Backlog
	// redelivered counts the messages that consumers were given more than once and
	// have not acknowledged.
	redelivered int
	ackWait     time.Duration
	backoff     time.Duration // the longest step that a message has come to
	// delay is the longest for which the broker kept something back that it then sends by itself.
	delay    time.Duration
	recorded map[string]bool
	// effects and at are the recorder's count and the time of the last reading.
	effects int
	at      time.Time
	stirred time.Time // when that count last changed
	orders  *orders
	// each is how many event ids an order has; 0 where one is enough.
	each int
	// known are the rows' own ids, from every reading.
	known rowIDs
}

func newLedgers(t *trial) *ledgers {
	placed, aborted := t.scenario.Orders()
	return &ledgers{t: t, recorded: map[string]bool{}, orders: newOrders(slices.Concat(placed, aborted)), known: rowIDs{}}
}

// refresh takes a reading if the wire showed anything that may have changed a
// ledger since the last one, or if that is a while ago: not everything that
// happens is seen on a link. The longer nothing has happened, the longer is that while: many
// trials at once wait for a lease to run out.
func (l *ledgers) refresh(ctx context.Context) error {
	const staleLeast, staleMost = 50 * time.Millisecond, 500 * time.Millisecond
	effects := l.t.rec.effectsSoFar()
	if effects != l.effects {
		l.stirred = time.Now()
	} else if time.Since(l.at) < min(max(staleLeast, time.Since(l.stirred)/4), staleMost) {
		return nil
	}
	if err := l.readNow(ctx); err != nil {
		return err
	}
	l.effects, l.at = effects, time.Now()
	return nil
}

// readNow takes a reading whatever the wire has shown, and records what is new in it.
func (l *ledgers) readNow(ctx context.Context) error {
	if err := l.read(ctx); err != nil {
		return err
	}
	l.record(false)
	return nil
}

// lull waits until another reading is worth its cost: for a gap in what the wire shows, since a reading in
// the middle of an event's way ends no wait, and for longer where nothing has happened for long.
func (l *ledgers) lull(ctx context.Context) error {
	const gap, most = 4 * time.Millisecond, 40 * time.Millisecond
	seen := l.t.rec.effectsSoFar()
	if seen == l.effects {
		return sleep(ctx, min(time.Since(l.stirred)/8, most))
	}
	for range most / gap {
		if err := sleep(ctx, gap); err != nil || l.t.rec.effectsSoFar() == seen {
			return err
		}
		seen = l.t.rec.effectsSoFar()
	}
	return nil
}

// read takes a reading of everything. A pending of 0 counts only when it is read
// before and after the log.
func (l *ledgers) read(ctx context.Context) error {
	before, err := l.readPending(ctx)
	if err := l.t.look.postpone(err); err != nil {
		return err
	}
	if err := l.readCommitted(ctx); err != nil {
		return err
	}
	if err := l.readLog(ctx); err != nil {
		return err
	}
	if err := l.t.look.postpone(l.readApplied(ctx)); err != nil {
		return err
	}
	if err := l.readBacklog(ctx); err != nil {
		return err
	}
	if l.pending = before; before == nil || *before > 0 {
		return nil
	}
	after, err := l.readPending(ctx)
	if err := l.t.look.postpone(err); err != nil {
		return err
	}
	if after != nil && *before != *after {
		after = nil
	}
	l.pending = after
	return nil
}

func (l *ledgers) readCommitted(ctx context.Context) error {
	rows, err := l.committedRows(ctx)
	if err != nil {
		return err
	}
	l.committed = rows
	for _, row := range rows {
		l.known.note(row.ID, row.Order)
	}
	return nil
}

// committedRows returns the rows of the committed query, those of the trial's
// orders by their tokens. It may be called beside any other reading.
func (l *ledgers) committedRows(ctx context.Context) (list []properties.Row, err error) {
	q := query{StageCommitted, l.t.job.Target.Committed, 1, 2, "the order's token and optionally the row's own id"}
	err = q.each(ctx, l.t.db.Conn(), func(values []any) error {
		token, err := l.orders.find(text(values[0]))
		if err != nil {
			return &TargetError{Stage: StageCommitted, What: "the first column of the committed query: " + err.Error()}
		}
		row := properties.Row{Order: cmp.Or(token, text(values[0]))}
		if len(values) == 2 {
			row.ID = text(values[1])
		}
		list = append(list, row)
		return nil
	})
	return list, err
}

func hasOrder(rows []properties.Row, order string) bool {
	return slices.ContainsFunc(rows, func(r properties.Row) bool { return r.Order == order })
}

func (l *ledgers) readLog(ctx context.Context) error {
	log, err := l.t.stream.Log(ctx, l.lastSeq+1)
	if err != nil {
		return fmt.Errorf("read the broker's log: %w", err)
	}
	l.lastSeq, l.open = log.Last, log.Open
	l.missing += len(log.Gone)
	for _, m := range log.Messages {
		l.t.rec.look.stored(m)
		events := l.t.rec.read.Events(manifest.Message{Topic: m.Topic, Key: m.Key, Header: m.Header, Body: m.Data})
		if len(events) == 0 {
			l.other++
		}
		for part, e := range events {
			l.log = append(l.log, l.logged(m, part, e))
		}
		if last := len(l.log) - 1; len(events) == 1 && l.log[last].Unread == "" {
			l.log[last].Content = contentOf(m)
		}
		if len(l.log) > maxRows {
			return &TargetError{Stage: StageLog, What: fmt.Sprintf("the broker's log holds more than %d events of one trial", maxRows)}
		}
	}
	for _, m := range log.Unroutable {
		for part, e := range l.t.rec.read.Events(manifest.Message{Topic: m.Topic, Key: m.Key, Header: m.Header, Body: m.Data}) {
			l.unroutable = append(l.unroutable, l.logged(m, part, e))
		}
	}
	return nil
}

// readWhole takes a reading with the broker's log from its beginning: the other
// readings go on from the last one, and would not notice what the broker has
// lost since.
func (l *ledgers) readWhole(ctx context.Context) error {
	l.log, l.unroutable, l.lastSeq, l.missing, l.other = nil, nil, 0, 0, 0
	return l.read(ctx)
}

func (l *ledgers) readApplied(ctx context.Context) error {
	q := query{StageApplied, l.t.job.appliedQuery(), 3, 3, "event id, consumer and the number of effects"}
	l.applied = nil
	return q.each(ctx, l.t.db.Conn(), func(values []any) error {
		n, ok := number(values[2])
		if !ok {
			return &TargetError{Stage: StageApplied, What: fmt.Sprintf("the applied query's third column is %v, no number of effects", values[2])}
		}
		l.applied = append(l.applied, properties.Effect{EventID: text(values[0]), Consumer: text(values[1]), Count: int(n)})
		return nil
	})
}

func (l *ledgers) readPending(ctx context.Context) (*int64, error) {
	query := l.t.job.Target.Pending
	if query == "" {
		return nil, nil
	}
	var value any
	if err := l.t.db.Conn().QueryRow(ctx, query).Scan(&value); err != nil {
		return nil, &TargetError{Stage: StagePending, What: "the pending query fails: " + err.Error(), Mend: "it returns one number"}
	}
	n, ok := number(value)
	if !ok {
		return nil, &TargetError{Stage: StagePending, What: fmt.Sprintf("the pending query returns %v, not a number", value)}
	}
	return &n, nil
}

func (l *ledgers) readBacklog(ctx context.Context) error {
	l.t.rec.tellParked(l.t.stream)
	consumers, err := l.t.stream.Consumers(ctx)
	if err != nil {
		return fmt.Errorf("read what the broker still holds: %w", err)
	}
	l.backlog, l.redelivered, l.delay = nil, 0, max(l.delay, l.t.rec.putOff())
	for _, c := range consumers {
		over := int64(l.t.rec.passedOver(c))
		b := properties.Backlog{Consumer: c.Name, Pending: int64(c.Pending) - over, Unacked: int64(c.AckPending), PassedOver: over, Abandoned: l.t.rec.abandoned(c, consumers)}
		l.backlog = append(l.backlog, b)
		if !b.Abandoned {
			l.redelivered += c.Redelivered
		}
		l.delay = max(l.delay, c.Delay)
		l.backoff = max(l.backoff, c.Backoff)
	}
	l.ackWait = max(broker.LongestAckWait(consumers), min(l.backoff, delayMost))
	l.t.rec.look.acknowledges(l.ackWait)
	return nil
}

// record adds the readings to the history: all of them when final, otherwise
// those whose content has not been recorded before.
func (l *ledgers) record(final bool) {
	l.put(properties.Ledger{Name: properties.LedgerCommitted, Final: final, Committed: slices.Clone(l.committed)})
	l.put(properties.Ledger{Name: properties.LedgerLog, Final: final, Log: slices.Clone(l.log), Missing: l.missing, Other: l.other, Open: l.open, Unroutable: slices.Clone(l.unroutable)})
	l.put(properties.Ledger{Name: properties.LedgerApplied, Final: final, Applied: slices.Clone(l.applied)})
	l.put(properties.Ledger{Name: properties.LedgerBroker, Final: final, Broker: slices.Clone(l.backlog)})
	if l.pending != nil {
		l.put(properties.Ledger{Name: properties.LedgerPending, Final: final, Pending: l.pending})
	}
}

func (l *ledgers) put(reading properties.Ledger) {
	if !reading.Final {
		key := fmt.Sprint(reading.Name, reading.Committed, reading.Log, reading.Applied, reading.Broker, reading.Unroutable)
		if reading.Pending != nil {
			key += fmt.Sprint(*reading.Pending)
		}
		if l.recorded[key] {
			return
		}
		l.recorded[key] = true
	}
	l.t.rec.ledger(reading)
}
