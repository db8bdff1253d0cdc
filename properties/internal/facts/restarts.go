package facts

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

// Restarts tells what the servers have lost in their restarts. Its descriptions name the server that is to blame, and
// the target's setting if that was the reason.
type Restarts struct {
	view       *history.View
	traffic    *Traffic
	log        *Log
	deliveries Deliveries
}

func (r Restarts) readings() []*history.Event {
	return filter(r.view.Readings(history.LedgerRestart), func(e *history.Event) bool { return e.Ledger.Restart != nil })
}

// describeFirst describes the first loss that matches, or returns "".
func (r Restarts) describeFirst(matches func(loss.Loss) bool) string {
	for _, e := range r.readings() {
		if i := slices.IndexFunc(e.Ledger.Restart.Losses, matches); i >= 0 {
			return r.describeLoss(e.Ledger.Restart.Losses[i])
		}
	}
	return ""
}

// DescribeDatabaseLoss describes what PostgreSQL has lost after committing it, or returns "".
func (r Restarts) DescribeDatabaseLoss() string {
	return r.describeFirst(func(l loss.Loss) bool { return l.Kind == loss.Commits || l.Kind == loss.Rows })
}

// DescribeSweepingLoss describes a loss that can explain any violation, or returns "". No role can be expected to get
// over the loss of committed rows, or of a queue that the broker had promised to keep.
func (r Restarts) DescribeSweepingLoss() string {
	return cmp.Or(r.DescribeDatabaseLoss(), r.describeFirst(func(l loss.Loss) bool { return l.Kind == loss.Queue && !l.IsBySetting }))
}

// DescribeStreamLoss describes the loss of the stream that holds the broker's log, or returns "".
func (r Restarts) DescribeStreamLoss() string {
	return r.describeFirst(func(l loss.Loss) bool { return l.Kind == loss.Stream })
}

// DescribeLossFromQueue describes the loss that has kept an event from a consumer, or returns "". It concerns a broker
// without a log, whose queue can lose a message that the harness's own log still shows.
func (r Restarts) DescribeLossFromQueue(eventID, consumer string) string {
	entries := r.log.EntriesWithID(eventID)
	if len(entries) == 0 {
		return ""
	}
	publishedSeq := entries[0].FirstReading.Seq
	if publishes := filter(r.traffic.CarriersOfEvent(eventID), (*history.Exchange).IsPublish); len(publishes) > 0 {
		publishedSeq = min(publishedSeq, publishes[0].First.Seq)
	}
	mayBeOwn := func(queue string) bool { return r.deliveries.mayBeBrokerNameOfConsumer(queue, consumer) }
	for _, reading := range r.readings() {
		restart, wasPublished := reading.Ledger.Restart, publishedSeq < reading.Seq
		if len(restart.FilledQueues)+len(restart.Losses) == 0 || r.hasReachedConsumer(eventID, consumer, reading.Seq) {
			continue
		}
		for _, l := range restart.Losses {
			wasQueued := wasPublished && slices.Contains(restart.FilledQueues, l.Name)
			// A queue that is gone also misses what is published until its consumer is back. If the consumer does not come
			// back, that is its own fault.
			wasMissed := !wasPublished && l.Kind == loss.Queue && publishedSeq < r.resubscriptionSeq(reading.Seq, l.Name)
			if (wasQueued || wasMissed) && mayBeOwn(l.Name) {
				return r.describeLoss(l)
			}
		}
		mayStillWait := slices.ContainsFunc(r.view.LatestReading(history.LedgerBroker).Broker, func(b history.Backlog) bool { return b.Holds() && mayBeOwn(b.Consumer) })
		if wasPublished && slices.ContainsFunc(restart.FilledQueues, mayBeOwn) && !mayStillWait {
			return r.describeLoss(loss.Loss{Kind: loss.Messages})
		}
	}
	return ""
}

// hasReachedConsumer reports whether the consumer got the event after a restart, or had settled it before.
func (r Restarts) hasReachedConsumer(eventID, consumer string, restartSeq int) bool {
	for _, x := range r.traffic.CarriersOfEvent(eventID) {
		delivery := cmp.Or(x.Push, x.Reply) // the reply to a get is a delivery too
		if delivery == nil || x.IsPublish() || x.Role() != faults.Consumer || !r.deliveries.mayBeBrokerNameOfConsumer(delivery.Wire.Consumer, consumer) {
			continue
		}
		if delivery.Seq > restartSeq || slices.ContainsFunc(r.traffic.Exchanges, func(ack *history.Exchange) bool {
			return ack.Conn == x.Conn && ack.OneWay != nil && ack.Kind == label.KindAck && ack.OneWay.Wire.Tag == delivery.Wire.Tag
		}) {
			return true
		}
	}
	return false
}

// resubscriptionSeq returns when a consumer has read from the lost queue again, or from a queue that may have taken its
// place. It returns 0 if no consumer did so before a probe restarted the consumers.
func (r Restarts) resubscriptionSeq(restartSeq int, queue string) (seq int) {
	probeSeq := math.MaxInt
	for _, e := range slices.Backward(r.view.Probes) {
		if e.Probe.Kind == history.ProbeRestart && history.HopOf(r.view.Trial, e.Probe.Role).Role == faults.Consumer {
			probeSeq = e.Seq
		}
	}
	for _, e := range r.view.Readings(history.LedgerBroker) {
		isListed := slices.ContainsFunc(e.Ledger.Broker, func(b history.Backlog) bool {
			return b.Consumer == queue || !slices.Contains(r.view.Trial.Consumers, queue) && !r.wasListedBefore(b.Consumer, restartSeq)
		})
		if isListed && e.Seq > restartSeq && e.Seq < probeSeq {
			return e.Seq
		}
	}
	return 0
}

func (r Restarts) wasListedBefore(queue string, seq int) bool {
	return slices.ContainsFunc(r.view.Readings(history.LedgerBroker), func(e *history.Event) bool {
		return e.Seq < seq && slices.ContainsFunc(e.Ledger.Broker, func(b history.Backlog) bool { return b.Consumer == queue })
	})
}

// describeLoss names no stream and no queue, because a generated name differs in every trial.
func (r Restarts) describeLoss(l loss.Loss) string {
	switch {
	case l.Kind == loss.Commits:
		return "the setting synchronous_commit = off: PostgreSQL lost committed transactions in its crash (leave it on for orders, outbox rows and effects)"
	case l.Kind == loss.Rows:
		return fmt.Sprintf("the unlogged table %s: PostgreSQL emptied it after its crash (make it an ordinary table)", l.Name)
	case !l.IsBySetting && l.Kind == loss.Messages:
		return r.view.Noun.The() + ": it lost queued messages in its restart"
	case !l.IsBySetting:
		return fmt.Sprintf("the %s: it lost a durable %s in its restart", r.view.Noun, l.Kind)
	case l.Kind == loss.Stream:
		return fmt.Sprintf("the stream's memory storage: the %s lost the stream in its restart (give it file storage)", r.view.Noun)
	case l.Kind == loss.Queue:
		return fmt.Sprintf("a queue that is not durable: the %s lost it in its restart (declare it durable, and neither exclusive nor auto-delete)", r.view.Noun)
	}
	return fmt.Sprintf("transient messages: the %s lost them in its restart (publish them as persistent, with delivery mode 2)", r.view.Noun)
}
