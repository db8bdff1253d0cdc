package facts

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
)

// batchEntry is a publish that is part of a JetStream batch. The answer to the publish confirms
// nothing by itself: the broker reports on many messages of a batch at once.
type batchEntry struct {
	history.Batch
	// report is the first event in which the broker says that it has stored or refused the message.
	report *history.Event
	// duplicateOf is an earlier publish with the same key. A fast batch drops such a message, and
	// still counts it among the confirmed ones.
	duplicateOf *Exchange
}

// confirmation returns the event in which the broker confirmed that it has stored the message, or nil.
func (b *batchEntry) confirmation() *history.Event {
	if b == nil || b.report == nil || b.report.Wire.Error != "" || b.duplicateOf != nil {
		return nil
	}
	return b.report
}

// originalInBatch returns the earlier publish of which a batch took this one for a duplicate.
// It returns nil if this publish may be a retry. A retry is ruled out if both publishes used one
// connection, and either belong to one batch or the first was confirmed before the second was sent.
func (x *Exchange) originalInBatch() *Exchange {
	if x.batch == nil || x.batch.duplicateOf == nil {
		return nil
	}
	first := x.batch.duplicateOf
	if first.conn != x.conn || first.batch.ID != x.batch.ID && first.batch.report.Seq > x.First.Seq {
		return nil
	}
	return first
}

// batchTracker follows batches by their ids, because a batch may continue on a new connection.
type batchTracker struct {
	unconfirmed map[string][]*Exchange // by batch id: the publishes without a report so far
	storedByKey map[string]*Exchange   // the first publish that was stored with each key
}

// add takes the next wire event of the history, with its exchange.
func (t *batchTracker) add(x *Exchange, e *history.Event) {
	switch batch := e.Wire.Batch; {
	case batch == nil:
	case e == x.Request || e == x.OneWay:
		if batch.First == 1 {
			delete(t.unconfirmed, batch.ID) // a client may use an id again
		}
		x.batch = &batchEntry{Batch: *batch}
		t.unconfirmed[batch.ID] = append(t.unconfirmed[batch.ID], x)
	case e == x.Answer || !x.IsPublish() && e == x.First:
		t.unconfirmed[batch.ID] = slices.DeleteFunc(t.unconfirmed[batch.ID], func(publish *Exchange) bool { return t.applyReport(publish, e) })
	}
}

// applyReport records the broker's report on the publish, and returns false if the report does not cover it.
func (t *batchTracker) applyReport(publish *Exchange, report *history.Event) bool {
	entry, covered := publish.batch, report.Wire.Batch
	if entry.First < covered.First || entry.First > covered.Last {
		return false
	}
	entry.report = report
	if entry.Key != "" && report.Wire.Error == "" {
		if entry.duplicateOf = t.storedByKey[entry.Key]; entry.duplicateOf == nil {
			t.storedByKey[entry.Key] = publish
		}
	}
	return true
}

// batchNotes say why the broker did not store the order's publishes that were part of a batch.
func (p Publishes) batchNotes(order string) (notes []string) {
	for _, x := range p.traffic.Exchanges {
		entry := x.batch
		if entry == nil || !x.HasOrder(order) || entry.confirmation() != nil {
			continue
		}
		why := "never confirmed the batch up to that message: an earlier reply guarantees nothing"
		if entry.duplicateOf != nil {
			why = "dropped it as a duplicate of " + entry.duplicateOf.Name() + ", which has the same Nats-Msg-Id"
		} else if entry.report != nil {
			why = "refused it: " + entry.report.Wire.Error
		}
		notes = append(notes, fmt.Sprintf("%s was message %d of a batch, and the broker %s", x.Name(), entry.First, why))
	}
	return notes
}
