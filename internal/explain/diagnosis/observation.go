package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/targets"
)

// observation is everything that a fault-free trial showed about its first order. Its methods check the steps.
type observation struct {
	// view has only the first destination, and wholeHistory has all.
	view         *history.View
	wholeHistory []history.Event
	facts        Facts
	manifest     targets.Manifest
	noun         brokers.Noun
	servers      servers
	traffic      traffic
	ledgers      ledgers
	order        string
	// call is the history event of the request for the order, and answer is the event of the app's answer. Each is
	// nil until it happens.
	call, answer *history.Event
}

func observe(h []history.Event, f Facts) *observation {
	v, order := history.NewView(history.At(h, faults.Broker)), ""
	if len(v.Trial.Orders) > 0 {
		order = v.Trial.Orders[0]
	}
	names := servers{brokers.Of(f.Manifest.Broker.Kind).Noun, databases.Of(cmp.Or(v.Trial.Database, databases.Kind(f.Manifest.Database.Kind)))}
	return &observation{v, h, f, f.Manifest, names.broker, names, newTraffic(h), readLedgers(v), order, v.Call(order), v.Answer(order)}
}

// allEventsPublished reports whether the relays are idle, and the broker's log has as many messages as there are committed orders.
func (o *observation) allEventsPublished() bool {
	// The log may have been read after the orders, and then has the event of a later order in the place of a lost one.
	isLogAhead := slices.ContainsFunc(o.ledgers.brokerLog, func(m history.Message) bool {
		return m.Order != o.order && o.view.Call(m.Order) != nil && !slices.ContainsFunc(o.ledgers.committedRows, func(r history.Row) bool { return r.Order == m.Order })
	})
	return o.facts.AreRelaysIdle && !isLogAhead && o.ledgers.messageCount() >= len(o.ledgers.committedRows)
}

// ledgers holds what the harness read from the database and the broker. For each ledger, it keeps the result that
// helps the diagnosis most.
type ledgers struct {
	// committedRows is the result of the manifest's committed query.
	committedRows        []history.Row
	hasCommittedQueryRun bool
	// brokerLog holds the events at the broker. ignoredMessageCount is the number of messages that the manifest's
	// event.when excludes.
	brokerLog           []history.Message
	ignoredMessageCount int
	effects             []history.Effect
	// bypassingConnections describes the connections that did not go through a proxy.
	bypassingConnections []string
}

func readLedgers(v *history.View) ledgers {
	l := ledgers{effects: v.LatestReading(history.LedgerApplied).Applied}
	rows, logs := v.Readings(history.LedgerCommitted), v.Readings(history.LedgerLog)
	l.hasCommittedQueryRun = len(rows) > 0
	for len(rows) > 0 && len(rows[len(rows)-1].Ledger.Committed) == 0 { // a row counts even if the target deletes it later
		rows = rows[:len(rows)-1]
	}
	l.committedRows = history.MergeReadings(rows).Committed
	usedCount, eventCount, mostMessages := 0, 0, 0
	for i, e := range logs {
		r := e.Ledger
		if !r.Partial {
			eventCount = 0
		}
		if eventCount += len(r.Log); r.Final || eventCount+r.Other >= mostMessages {
			usedCount, mostMessages = i+1, eventCount+r.Other
		}
	}
	log := history.MergeReadings(logs[:usedCount])
	l.brokerLog, l.ignoredMessageCount = log.Log, log.Other
	for _, e := range v.Readings(history.LedgerBackends) {
		l.bypassingConnections = append(l.bypassingConnections, e.Ledger.Bypassed...)
	}
	return l
}

// messageCount counts the messages in the broker's log. One message may hold several events.
func (l ledgers) messageCount() int {
	positions := map[uint64]bool{}
	for _, m := range l.brokerLog {
		positions[m.Position] = true
	}
	return len(positions) + l.ignoredMessageCount
}

// isRowID reports whether a value is the id of the order's row.
func (l ledgers) isRowID(order, value string) bool {
	return value != "" && slices.Contains(l.committedRows, history.Row{Order: order, ID: value})
}

func (l ledgers) isInLog(eventID string) bool {
	return eventID != "" && slices.ContainsFunc(l.brokerLog, func(m history.Message) bool { return m.EventID == eventID })
}

// hasApplied reports whether a consumer applied an event of the broker's log.
func (l ledgers) hasApplied(consumer string) bool {
	return slices.ContainsFunc(l.effects, func(e history.Effect) bool { return e.Consumer == consumer && e.Count > 0 && l.isInLog(e.EventID) })
}

// rowEvidence shows the first rows that the committed query returned.
func (l ledgers) rowEvidence(query string) []string {
	return formatFirstItems(l.committedRows, "committed returned no row: "+truncate(query), func(row history.Row) string {
		if row.ID != "" {
			row.Order += " | " + row.ID
		}
		return "committed returned: " + truncate(row.Order)
	})
}

// effectEvidence shows the first rows that the applied query returned.
func (l ledgers) effectEvidence() []string {
	return formatFirstItems(l.effects, "applied returned no row", func(e history.Effect) string {
		return "applied returned: " + truncate(fmt.Sprintf("%s | %s | %d", e.EventID, e.Consumer, e.Count))
	})
}

// bypassNote returns a clause that names the connections which bypassed the proxies, or "" if there are none. Keep
// the words "past the proxies", because the table of third-party targets searches results for them.
func (l ledgers) bypassNote() string {
	if len(l.bypassingConnections) == 0 {
		return ""
	}
	return "; some connections went past the proxies: " + strings.Join(l.bypassingConnections, ", ")
}
