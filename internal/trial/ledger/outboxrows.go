package ledger

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// maxMismatches limits the mismatches of one history. A relay that alters one event usually alters all.
const maxMismatches = 20

// storedEvent is an event of the broker's log with the body and the headers of its message.
type storedEvent struct {
	history.Message
	// token names the order or the call that the event belongs to. It is set when all rows have been read.
	token string
	body  []byte
	// encodedBody is the body as it was published, if the manifest has a format.
	encodedBody []byte
	header      map[string][]string
}

// outboxRows holds the changes to the outbox's tables, in the order of the commits.
type outboxRows struct {
	transactions [][]outboxrow.Change
	// writtenWithOrder holds, for each order, the rows that the order's own commit added to the outbox.
	writtenWithOrder map[string][]outboxrow.Change
	// isOrdersTable means that there is no outbox table, and that the events are made from the orders' own rows.
	isOrdersTable bool
}

// findOutboxRows takes from the transactions the changes to the outbox.
func findOutboxRows(transactions [][]outboxrow.Change, view *history.View, pendingQuery string) outboxRows {
	added := rowsAddedWithOrders(transactions)
	sampleByTable := map[string]outboxrow.Change{}
	for _, call := range view.Calls {
		for _, c := range added[call.Call.Order] {
			sampleByTable[c.Table] = c
		}
	}
	hints := eventpath.Hints{PendingQuery: pendingQuery, HoldsDocuments: func(table string) bool { return sampleByTable[table].ParseRow().HasDocument() }}
	tables := eventpath.OutboxOf(view, hints).Among(slices.Collect(maps.Keys(sampleByTable)))
	isForeign := func(c outboxrow.Change) bool { return !slices.Contains(tables, c.Table) }
	for order := range added {
		added[order] = slices.DeleteFunc(added[order], isForeign)
	}
	for i := range transactions {
		transactions[i] = slices.DeleteFunc(transactions[i], isForeign)
	}
	return outboxRows{transactions, added, view.Trial.OrderTable != "" && slices.Contains(tables, view.Trial.OrderTable)}
}

// rowsAddedWithOrders returns the rows of each order's first commit.
func rowsAddedWithOrders(transactions [][]outboxrow.Change) map[string][]outboxrow.Change {
	added := map[string][]outboxrow.Change{}
	for _, changes := range transactions {
		named := map[string]bool{}
		for _, c := range changes {
			for _, order := range c.Orders {
				named[order] = added[order] == nil
			}
		}
		together := slices.Collect(maps.Keys(named))
		for _, c := range changes {
			for _, order := range outboxrow.Owners(c.Orders, together) {
				if named[order] && c.Adds() {
					added[order] = append(added[order], c)
				}
			}
		}
	}
	return added
}

// effectTables returns [history.Ledger.EffectTables].
func (r *Reader) effectTables(commits []history.Commit) (tables []string) {
	var texts []string
	for _, q := range r.Applied {
		texts = append(texts, q.SQL)
	}
	for _, c := range r.Footprints {
		for _, e := range c.Footprint.All() {
			if e.Verb != manifest.CallOut { // its path may have the name of a table
				texts = append(texts, e.String())
			}
		}
	}
	text, isSeen := strings.Join(texts, " "), map[string]bool{}
	for _, c := range commits {
		for _, row := range slices.Concat(c.Rows, c.Others) {
			if !isSeen[row.Table] && history.NamesTable(text, row.TableInSQL()) {
				tables = append(tables, row.Table)
			}
			isSeen[row.Table] = true
		}
	}
	return tables
}

// compareWith compares each event with its order's rows, and adds the result to the reading.
func (o outboxRows) compareWith(events []storedEvent, hasSchema bool, view *history.View, reading *history.Ledger) {
	versionsByOrder, idsByOrder := o.versionsByOrder(), map[string]map[string]bool{}
	for _, e := range events {
		if order := e.token; idsByOrder[order] == nil {
			idsByOrder[order] = map[string]bool{e.EventID: true}
		} else {
			idsByOrder[order][e.EventID] = true
		}
	}
	hasTimeMoved := slices.ContainsFunc(view.Probes, func(e *history.Event) bool { return len(e.Probe.Columns) > 0 }) ||
		slices.ContainsFunc(view.Faults, func(f history.FaultRecord) bool { return f.Kind == faults.Elapse })
	for _, e := range firstOfEachMessage(events) {
		order := e.token
		_, parent := manifest.SplitToken(order)
		versions := versionsByOrder[order]
		if len(versions) == 0 || view.IsProbeOrder(order) || len(reading.Mismatches) == maxMismatches {
			continue
		}
		rows := make([]outboxrow.Row, len(versions))
		for i, c := range versions {
			rows[i] = c.ParseRow()
		}
		// A later event of the order may come from a row that does not name the order. And code that makes an event from
		// the order's own row is free to convert its values.
		isFromRows := len(idsByOrder[order]) == 1 && len(versions[len(versions)-1].Orders) > 0 && !o.isOrdersTable
		mismatch, hasCommonKey := outboxrow.Compare(rows, outboxrow.Event{
			Body: string(e.body), EncodedBody: e.encodedBody, HasSchema: hasSchema,
			ID: e.EventID, OrderNames: []string{parent, e.Order}, IsFromRows: isFromRows, HasTimeMoved: hasTimeMoved,
		})
		if hasCommonKey {
			reading.Compared++
		}
		if mismatch != nil {
			mismatch.Order, mismatch.EventID, mismatch.Table = order, e.EventID, versions[0].Table
			reading.Mismatches = append(reading.Mismatches, *mismatch)
			delete(versionsByOrder, order) // one is enough for an order
		}
	}
}

// firstOfEachMessage returns the first few events of each message. A comparison parses the whole message, so comparing
// all events of a bundle would take time in proportion to the square of its size.
func firstOfEachMessage(events []storedEvent) (first []storedEvent) {
	const perMessage = 5
	count := 0
	for i, e := range events {
		if i == 0 || !bytes.Equal(e.body, events[i-1].body) {
			count = 0
		}
		if count++; count <= perMessage {
			first = append(first, e)
		}
	}
	return first
}

// versionsByOrder returns the rows that were written with each order, and then all later rows that name it. A trigger or
// the relay may change a row before it is published.
func (o outboxRows) versionsByOrder() map[string][]outboxrow.Change {
	versions := map[string][]outboxrow.Change{}
	for order, rows := range o.writtenWithOrder {
		versions[order] = slices.DeleteFunc(slices.Clone(rows), func(c outboxrow.Change) bool { return len(c.Orders) > 0 })
	}
	const maxVersions = 50 // a relay may update a row at each of its attempts
	for _, changes := range o.transactions {
		for _, c := range changes {
			for _, order := range c.Orders {
				if c.Adds() || c.Kind == history.ChangeUpdate && len(versions[order]) < maxVersions {
					versions[order] = append(versions[order], c)
				}
			}
		}
	}
	return versions
}

// findStaleEvent looks only after a lag. A sender that has repeated its event with the new value has repaired it.
func (c *CommitLog) findStaleEvent(events []storedEvent, view *history.View) []history.Mismatch {
	if c.Route == nil || !slices.ContainsFunc(view.Faults, func(f history.FaultRecord) bool { return f.Kind == faults.Lag }) {
		return nil
	}
	hasLater := map[string]bool{}
	for _, e := range slices.Backward(events) {
		mismatch, isStale := c.Route.Route.StaleValueIn(manifest.Message{Header: e.header, Body: e.body}, e.Type)
		if isStale && !hasLater[e.Type] {
			mismatch.Order, mismatch.EventID = e.token, e.EventID
			return []history.Mismatch{mismatch}
		}
		hasLater[e.Type] = true
	}
	return nil
}
