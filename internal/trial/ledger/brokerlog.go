package ledger

import (
	"context"
	"fmt"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/properties"
)

// This file reads what a destination has got, and what it still holds.

func (r *Reader) readBrokerLog(ctx context.Context) error {
	if r.Handlers != nil {
		count := r.handlerLog.queryEffects
		if r.effects.ofHandlers != nil {
			count = r.effects.countEffectsOfHandlers
		}
		effects, err := count(ctx)
		if err == nil {
			r.LastSnapshot.BrokerLog, err = r.handlerLog.entriesOf(effects)
		}
		return err
	}
	l := &r.LastSnapshot
	log, err := r.Stream.Log(ctx, max(l.lastBrokerLogPosition, r.logStart)+1)
	if err != nil {
		return fmt.Errorf("read the %s's log: %w", r.Noun, err)
	}
	l.lastBrokerLogPosition, l.HasOpenBrokerTransaction = log.LastSequence, log.IsIncomplete
	l.messagesLostByBroker += len(log.MissingSequences)
	for _, m := range r.withoutCalls(log.Messages) {
		r.addMessage(m)
		if len(l.BrokerLog) > maxRows {
			return &target.TargetError{Stage: target.StageLog, What: fmt.Sprintf("%s more than %d events of one trial", r.Noun.LogHolds(), maxRows)}
		}
	}
	for _, m := range log.Unroutable {
		if decoded := r.decode(m); !r.isFromSetup(decoded) {
			l.unroutableEvents = append(l.unroutableEvents, r.eventsIn(m, decoded)...)
		}
	}
	return nil
}

// addMessage puts the events of a stored message into the snapshot.
func (r *Reader) addMessage(m broker.Message) {
	l := &r.LastSnapshot
	decoded := r.decode(m)
	if r.isFromSetup(decoded) {
		r.ignoreEffectsOf(decoded)
		return
	}
	m.Data = decoded.Body
	r.Notes.AddStoredMessage(m)
	events := r.eventsIn(m, decoded)
	l.overlooked = append(l.overlooked, r.overlookedIn(m, decoded)...)
	if len(events) == 0 {
		l.nonEventMessageCount++
		r.noteExcludedType(decoded)
	} else if len(events) == 1 && events[0].Unread == "" {
		events[0].Content, events[0].ContentWithoutID = contentHash(m), contentHashWithoutID(m, events[0].EventID)
	}
	for _, e := range events {
		if r.finalEvents != nil && e.Order != "" {
			r.finalEvents = append(r.finalEvents, storedEvent{Message: e, body: m.Data, encodedBody: decoded.EncodedBody, header: m.Header})
		}
	}
	l.BrokerLog = append(l.BrokerLog, events...)
}

func (r *Reader) eventsIn(m broker.Message, decoded manifest.Message) (events []properties.Message) {
	for part, e := range r.EventReader.Events(decoded) {
		events = append(events, r.toLogEntry(m, part, e))
	}
	return events
}

// IgnoreScheduledJobs must precede the trial's first request, for which no job can wait yet.
func (r *Reader) IgnoreScheduledJobs(ctx context.Context) error {
	stream, schedulesJobs := r.Stream.(broker.JobScheduler)
	if !schedulesJobs {
		return nil
	}
	_, err := r.Uptime.TryUse(ctx, stream.IgnoreScheduledJobs, faults.Broker)
	return err
}

func (r *Reader) readBacklog(ctx context.Context) error {
	l, deliveries := &r.LastSnapshot, r.Recorder.Deliveries
	if stream, ok := r.Stream.(broker.RetryTopicObserver); ok {
		stream.ObserveRetryTopics(deliveries.TopicsPublishedByConsumers())
	}
	consumers, err := r.Stream.Consumers(ctx)
	if err != nil {
		return fmt.Errorf("read what the %s still holds: %w", r.Noun, err)
	}
	l.Backlog, l.RedeliveredMessageCount, l.LongestDeliveryDelay = nil, 0, max(l.LongestDeliveryDelay, deliveries.LongestRetryDelay())
	for _, c := range consumers {
		if r.isOfRoute() && c.Name == r.BuiltinConsumerQueue { // nobody reads it
			continue
		}
		skipped := int64(deliveries.CountSkippedMessages(c))
		b := properties.Backlog{Consumer: c.Name, Pending: int64(c.Pending) - skipped, Unacked: int64(c.AckPending), PassedOver: skipped}
		b.Abandoned = deliveries.IsConsumerAbandoned(c, consumers) || r.setup.hasAbandoned(c, consumers)
		b.Untimed = b.Holds() && c.IsUntimed && c.Name != r.BuiltinConsumerQueue
		l.Backlog = append(l.Backlog, b)
		if !b.Abandoned {
			l.RedeliveredMessageCount += c.Redelivered
		}
		l.LongestDeliveryDelay, l.LongestRedeliveryBackoff = max(l.LongestDeliveryDelay, c.MaxRetryDelay), max(l.LongestRedeliveryBackoff, c.RedeliveryAckWait)
	}
	l.LongestAckTimeout = max(broker.LongestAckWait(consumers), min(l.LongestRedeliveryBackoff, outlook.LongestRealWait))
	r.Notes.AddAckWait(l.LongestAckTimeout)
	return nil
}
