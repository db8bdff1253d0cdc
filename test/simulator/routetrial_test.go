package simulator

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/targets"
)

// This file hands a route's raw rows and messages to the product, and writes its answers into the history.

const mailName, onlyCall = "smtp", "o1"

func (w *world) outputServer() faults.Server {
	if w.request != nil && w.request.IsMail {
		return faults.DestinationNamed(mailName)
	}
	return faults.Broker
}

func (c *conn) commitRaw(changed ledgerSet, rows ...outboxrow.Change) {
	c.changed |= changed
	commit := route.Commit{At: c.now - time.Microsecond, Instance: c.link.Instance.String(), Program: faults.Role(c.link.Role), Changes: rows}
	c.request.seen.Commits = append(c.request.seen.Commits, commit)
}

func (c *conn) publishRaw(it *item, m manifest.Message) bool {
	r, e := c.request, &entry{item: it, raw: route.Message{Message: m, Destination: route.Destination{Kind: c.Broker}, Program: faults.Role(c.link.Role)}}
	log := &c.stream
	if r.IsMail {
		log, e.raw.Destination = &c.mails, route.Destination{Name: mailName, Kind: brokers.SMTP}
	}
	if r.learned != nil {
		for _, read := range r.learned.Reader(e.raw.Destination, onlyCall)(m) {
			e.Message = history.Message{Order: read.Order, EventID: read.ID, Type: read.Type, Content: it.table + it.id}
		}
	}
	return c.exchange(history.Wire{Label: "publish", Route: m.Topic, Order: e.Order, EventID: e.EventID}, func(reply *history.Wire) {
		e.Position, e.raw.At, it.hasArrived = c.nextPosition(), c.now, true
		reply.Write, reply.Position = true, e.Position
		*log, r.seen.Sent = append(*log, e), append(r.seen.Sent, e.raw)
		c.changed |= ordersLedger | logLedger | backlogLedger
	})
}

func (c *consumer) addDelivery(e *entry) {
	if c.request == nil {
		return
	}
	got := e.raw
	got.Program, got.At = faults.Consumer, c.now
	c.request.seen.Delivered = append(c.request.seen.Delivered, got)
	c.deliveries = append(c.deliveries, footprint.Delivery{
		Event: footprint.Event{ID: e.EventID, Type: e.Type, OrderNames: []string{e.Order}}, At: c.now,
		EarlierFaults: int(count(c.faults, func(f *armedFault) bool { return f.hasFired })), EarlierBatchEnds: int(count(c.stream, func(e *entry) bool { return e.isAcked })),
	})
}

func (c *conn) addCall(m manifest.Message) {
	calls := append(c.request.seen.CallsByProgram[faults.Consumer], footprint.Call{At: c.now - time.Microsecond, Destination: hookName, Message: m, IsIdempotent: true})
	c.request.seen.CallsByProgram, c.changed = map[faults.Role][]footprint.Call{faults.Consumer: calls}, c.changed|effectsLedger
}

func (w *world) hasWork() bool {
	return slices.ContainsFunc(w.rows, func(row *outboxRow) bool { return !row.isSent }) || slices.ContainsFunc(w.stream, func(e *entry) bool { return !e.isAcked })
}

// useRoute takes the target that the route has made for itself.
func (w *world) useRoute(t targets.Target, head *history.Trial) {
	r := w.request
	w.HasPendingQuery = r.learned.CountsPending
	w.operation = &history.Operation{Name: history.OpPlace, Order: onlyCall, Query: t.Committed, Events: t.Operations[history.OpPlace].Events, MustCommit: true}
	head.OrderTable, head.Pending, head.LearnedOutbox = r.learned.First.Table, r.learned.CountsPending, r.learned.Outbox
	if head.Consumers = nil; len(r.learned.Effects) > 0 {
		head.Consumers, head.Footprints = []string{consumerName}, map[string]string{consumerName: r.learned.Effects[faults.Consumer].String()}
	}
	if len(manifest.CallersOf(t.Manifest, hookName)) > 0 {
		head.Called = []history.Destination{{Server: faults.DestinationNamed(hookName), Kind: brokers.HTTP}}
	}
	if r.IsMail {
		head.Destinations = []history.Destination{{Server: faults.Broker, Kind: w.Broker}, {Server: w.outputServer(), Kind: brokers.SMTP, Events: manifest.EventsDueAt(t.Manifest, mailName)}}
	}
}

func (w *world) attribute() *route.Attribution {
	r := w.request
	if r.attribution == nil || len(r.attribution.CallByCommit) != len(r.seen.Commits) {
		r.attribution = r.learned.Attribute(ledger.CallsIn(w.events), r.seen.Commits)
	}
	return r.attribution
}

func (w *world) readOfRoute(l ledgerSet) []history.Ledger {
	switch {
	case l == ordersLedger:
		w.orders = w.attribute().Ledger(ledger.CallsIn(w.events), len(w.request.seen.Sent) > 0)
	case l == pendingLedger:
		return []history.Ledger{{Name: history.LedgerPending, Pending: &w.attribute().Pending}}
	case l == effectsLedger:
		return []history.Ledger{{Name: history.LedgerApplied, Applied: w.countFootprint()}}
	case l == logLedger && w.request.IsMail:
		return []history.Ledger{w.read(l), {Name: history.LedgerOf(history.LedgerLog, w.outputServer()), Log: logOf(w.mails)}}
	}
	return []history.Ledger{w.read(l)}
}

func (w *world) countFootprint() (effects []history.Effect) {
	r := w.request
	record := footprint.Record{Deliveries: w.deliveries, Calls: r.seen.CallsByProgram[faults.Consumer], OrderTable: r.learned.First.Table}
	for _, c := range r.seen.Commits {
		record.Commits = append(record.Commits, footprint.Commit{At: c.At, IsOwn: c.Program == faults.Consumer, Changes: c.Changes})
	}
	for _, o := range footprint.Count(record, r.learned.Effects[faults.Consumer]) {
		if o.Times > 0 {
			effects = append(effects, history.Effect{EventID: o.EventID, Consumer: consumerName, Count: o.Times})
		}
	}
	return effects
}

// finishRoute fills in what a history says only at its end.
func (w *world) finishRoute() {
	for _, row := range w.orders {
		w.operation.NotDue = history.SplitTypes(row.NotDue)
	}
	a := w.attribute()
	for i, raw := range w.request.seen.Commits {
		c := history.Commit{Position: uint64(i + 1), At: raw.At, Call: a.CallByCommit[i]}
		for j, row := range raw.Changes {
			if token := a.CallByRow[i][j]; token == "" {
				c.Others = append(c.Others, row.Summary)
			} else {
				c.Rows = append(c.Rows, change(row.Kind, row.Table, token))
			}
		}
		w.commits = append(w.commits, c)
	}
}
