package history

import (
	"slices"
)

// BatchEntry is a publish that is part of a JetStream batch. The answer to the publish confirms
// nothing by itself: the broker reports on many messages of a batch at once.
type BatchEntry struct {
	Batch
	// Report is the first event in which the broker says that it has stored or refused the message.
	Report *Event
	// DuplicateOf is an earlier publish with the same deduplication key. In a JetStream fast batch, the broker
	// drops the duplicate but still counts it as confirmed.
	DuplicateOf *Exchange
}

// Confirmation returns the event in which the broker confirmed that it has stored the message, or nil.
func (b *BatchEntry) Confirmation() *Event {
	if b == nil || b.Report == nil || b.Report.Wire.Error != "" || b.DuplicateOf != nil {
		return nil
	}
	return b.Report
}

// EarlierPublishWithSameKey returns the earlier publish if the broker dropped x from a batch as a duplicate of that publish.
// It returns nil if x may be a retry. A publish on another connection may always be a retry. On the same
// connection, x is not a retry if both publishes are in one batch, or if the broker confirmed the earlier publish
// before x was sent.
func (x *Exchange) EarlierPublishWithSameKey() *Exchange {
	if x.Batch == nil || x.Batch.DuplicateOf == nil {
		return nil
	}
	first := x.Batch.DuplicateOf
	if first.Conn != x.Conn || first.Batch.ID != x.Batch.ID && first.Batch.Report.Seq > x.First.Seq {
		return nil
	}
	return first
}

// batchTracker follows batches by their ids, because a batch may continue on a new connection.
type batchTracker struct {
	unconfirmedByBatchID    map[string][]*Exchange // the publishes that the broker has not reported on yet
	storedPublishByDedupKey map[string]*Exchange   // the first publish that was stored with each key
}

// add updates the batches with the next wire event of the history.
func (t *batchTracker) add(x *Exchange, e *Event) {
	switch batch := e.Wire.Batch; {
	case batch == nil:
	case e == x.Request || e == x.OneWay:
		if batch.First == 1 {
			delete(t.unconfirmedByBatchID, batch.ID) // a client may use an id again
		}
		x.Batch = &BatchEntry{Batch: *batch}
		t.unconfirmedByBatchID[batch.ID] = append(t.unconfirmedByBatchID[batch.ID], x)
	case e == x.Answer || !x.IsPublish() && e == x.First:
		t.unconfirmedByBatchID[batch.ID] = slices.DeleteFunc(t.unconfirmedByBatchID[batch.ID], func(publish *Exchange) bool { return t.applyReport(publish, e) })
	}
}

// applyReport stores the broker's report in the batch entry of the publish. It returns false if the report is
// about other messages.
func (t *batchTracker) applyReport(publish *Exchange, report *Event) bool {
	entry, covered := publish.Batch, report.Wire.Batch
	if entry.First < covered.First || entry.First > covered.Last {
		return false
	}
	entry.Report = report
	if entry.Key != "" && report.Wire.Error == "" {
		if entry.DuplicateOf = t.storedPublishByDedupKey[entry.Key]; entry.DuplicateOf == nil {
			t.storedPublishByDedupKey[entry.Key] = publish
		}
	}
	return true
}
