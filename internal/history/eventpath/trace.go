package eventpath

import (
	"math"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// trace is what happened from the call for one order until the next call.
type trace struct {
	order     string
	view      *history.View
	exchanges history.Exchanges
	// commits holds only the transactions that went through a proxy.
	commits []history.Transaction
	// publish is the order's first publish at any time, or the first write of an effect if there is no broker. It may be nil.
	publish *history.Exchange
}

const endOfTime = time.Duration(math.MaxInt64)

func newTrace(v *history.View, callIndex int) *trace {
	call, end := v.Calls[callIndex], endOfTime
	if callIndex+1 < len(v.Calls) {
		end = v.Calls[callIndex+1].At
	}
	t := traceBetween(v, call.Call.Order, call.At, end)
	if v.Trial.HasHandlers() && call.Call.Op == history.OpPlace {
		t.publish = t.exchanges.First(v.FindEffectWrites().IsWrite)
	} else {
		t.publish = v.ExchangesAsSent().First(t.mayBeFirstPublish)
	}
	return t
}

// traceBetween returns a trace without its publish.
func traceBetween(v *history.View, order string, begin, end time.Duration) *trace {
	t := &trace{order: order, view: v}
	for _, x := range v.ExchangesAsSent() {
		if x.Arrival() != nil && x.SentAt() >= begin && x.SentAt() < end {
			t.exchanges = append(t.exchanges, x)
		}
	}
	for _, tx := range v.Commits() {
		if tx.CommittedBy.Request != nil && tx.At >= begin && tx.At < end {
			t.commits = append(t.commits, tx)
		}
	}
	return t
}

func (t *trace) isPublishedBy(x *history.Exchange) bool {
	return x.Role() != faults.Consumer && t.mayBeFirstPublish(x)
}

// mayBeFirstPublish counts a consumer's publish too. If that comes before any other, its process is also the relay.
func (t *trace) mayBeFirstPublish(x *history.Exchange) bool {
	return x.SentKind() == label.KindPublish && x.Arrival() != nil && t.isCarriedBy(x)
}

func (t *trace) isRelayedByConsumer() bool {
	return t.publish != nil && t.publish.Role() == faults.Consumer
}

func (t *trace) isCarriedBy(x *history.Exchange) bool {
	return slices.ContainsFunc(x.CarriedEvents, func(c history.Carried) bool { return c.Order == t.order })
}

// trail returns the trail of a published order, without its entries.
func (t *trace) trail() Trail {
	return Trail{Order: t.order, Publisher: t.publish.Role(), PublishedAt: int64(t.publish.Sent().Seq)}
}

// entryOf takes the place in the history for the time, because the server's clock and the harness's may differ a little.
func entryOf(tx history.Transaction) Entry {
	if tx.CommittedBy.Request == nil {
		return Entry{Commit: tx.Commit, Place: -1}
	}
	return Entry{Commit: tx.Commit, By: tx.CommittedBy.Role(), Place: int64(seqOf(tx))}
}

func entriesOf(commits []history.Transaction) (entries []Entry) {
	for _, tx := range commits {
		entries = append(entries, entryOf(tx))
	}
	return entries
}

func (t *trace) owns(tx history.Transaction, r history.Changed) bool {
	return owns(t.order, tx.Commit, r)
}

func (t *trace) isAfterPublish(tx history.Transaction) bool {
	return t.trail().isAfterPublish(entryOf(tx))
}

func (t *trace) mayBeMark(tx history.Transaction) bool { return t.trail().MayBeMark(entryOf(tx)) }
