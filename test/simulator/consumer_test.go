package simulator

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

const (
	// blockingReadTime is how long the consumer waits for a message in one read.
	blockingReadTime = 10 * time.Second
	pauseAfterError  = time.Second
)

type consumer struct {
	*thread
	db, broker, hook *conn
	reclaimAt        time.Duration
}

func runConsumer(t *thread) {
	c := &consumer{t, t.newConn(faults.Postgres), t.newConn(faults.Broker), t.newConn(faults.DestinationNamed(hookName)), t.serviceTime() + t.Redelivery}
	for {
		if !c.round() {
			t.sleep(pauseAfterError)
		}
	}
}

// round handles the next message, and reports whether nothing has failed.
func (c *consumer) round() bool {
	if !c.broker.connect() {
		return false
	}
	if !c.hasSubscriber {
		c.hasSubscriber, c.changed = true, c.changed|backlogLedger
	}
	if c.hasRedisStream() && c.Bug != NeverReclaims && c.serviceTime() >= c.reclaimAt {
		if i := slices.IndexFunc(c.stream, (*entry).isUnacked); i >= 0 {
			return c.handle(c.stream[i])
		}
		c.reclaimAt = c.serviceTime() + c.Redelivery
	}
	c.sleepUntil(func() bool { return slices.ContainsFunc(c.stream, c.isDeliverable) }, blockingReadTime)
	i := slices.IndexFunc(c.stream, c.isDeliverable)
	return i < 0 || c.handle(c.stream[i])
}

func (c *consumer) isDeliverable(e *entry) bool {
	if e.isUnacked() {
		return !c.hasRedisStream() && c.realTime() >= e.redeliverAt
	}
	return !e.isDelivered
}

func (c *consumer) handle(e *entry) bool {
	e.isDelivered, e.redeliverAt, c.changed = true, c.realTime()+c.Redelivery, c.changed|backlogLedger
	delivery := history.Wire{Label: "deliver", Order: e.Order, EventID: e.EventID, Position: e.Position, Consumer: consumerName}
	if !c.broker.send(history.WirePush, delivery, func() { c.addDelivery(e) }) {
		return false
	}
	if c.Bug == AcksBeforeEffect {
		return c.ack(e) && c.apply(e)
	}
	return c.applyWithRetries(e) && c.ack(e)
}

// applyWithRetries reports whether the consumer is done with the message.
func (c *consumer) applyWithRetries(e *entry) bool {
	for attempt, pause := 1, pauseAfterError; !c.applyUnlessKnown(e); attempt, pause = attempt+1, min(2*pause, c.RetryPause) {
		if givesUp := c.Bug == ConsumerGivesUp && attempt == c.Attempts; givesUp || c.RetryPause == 0 {
			return givesUp
		}
		c.sleep(pause)
	}
	return true
}

func (c *consumer) ack(e *entry) bool {
	return c.broker.send(history.WireOneWay, history.Wire{Label: "ack", Position: e.Position, Consumer: consumerName}, func() {
		e.isAcked, c.changed = true, c.changed|backlogLedger
	})
}

func (c *consumer) apply(e *entry) bool {
	if c.request != nil {
		return c.request.handle(c, e.item)
	}
	if c.Bug == MarksBeforeCall {
		isKnown := c.outputsOf(e).rows > 0
		return c.insertRow(e) && (isKnown || c.call(e))
	}
	if c.Outputs != OnlyRow && !c.call(e) {
		return false
	}
	return c.Outputs == OnlyCall || c.insertRow(e)
}

func (c *consumer) call(e *entry) bool {
	return c.hook.exchange(history.Wire{Label: "publish"}, func(reply *history.Wire) {
		c.outputsOf(e).calls++
		reply.Write, c.changed = true, c.changed|effectsLedger
	})
}

func (c *consumer) insertRow(e *entry) bool {
	return c.db.query(statement{label: "insert effects"}, func() int {
		if c.outputsOf(e).rows > 0 && c.Bug != NoDeduplication {
			return 0
		}
		c.outputsOf(e).rows++
		c.commit(effectsLedger, change(history.ChangeInsert, "effects", e.Order))
		return 1
	})
}
