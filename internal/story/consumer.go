package story

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/properties"
)

// uniqueViolation is PostgreSQL's error code for a duplicate key.
const uniqueViolation = "23505"

// consumerChecks recognize bugs in how the violation's consumer handles the violation's event.
type consumerChecks struct {
	t *trace
	// name is empty if the violation is not about one consumer.
	name, eventID string
	// effects is how often the consumer applied the event.
	effects int
	// fault is the first fault on a consumer's process, or nil.
	fault *history.Event
	// deliveries of the event went to this consumer. possibleDeliveries went to a name that the manifest does not have.
	deliveries, possibleDeliveries exchangeList
}

func newConsumerChecks(t *trace, v properties.Violation) consumerChecks {
	c := consumerChecks{
		t: t, name: v.Consumer, eventID: v.EventID,
		effects: history.CountEffects(t.ledgers.applied, v.EventID, v.Consumer), fault: t.firstFault(faults.Consumer),
	}
	for _, x := range t.exchanges {
		switch {
		case x.sentLabel != label.Deliver || x.Arrival() == nil || x.sent.EventID != c.eventID || !x.names(t.order):
		case c.hasBrokerName(x.sent.Consumer) && x.ArrivedFrom(faults.Consumer):
			c.deliveries = append(c.deliveries, x)
		case c.name != "" && !slices.Contains(t.view.Trial.Consumers, x.sent.Consumer):
			c.possibleDeliveries = append(c.possibleDeliveries, x)
		}
	}
	return c
}

// hasBrokerName reports whether the broker means this consumer by a name. A target's only consumer may have any name there.
func (c consumerChecks) hasBrokerName(name string) bool {
	return name == c.name || slices.Equal(c.t.view.Trial.Consumers, []string{c.name})
}

// isAck reports whether the exchange acknowledges one of the deliveries.
// Kafka's clients commit and fetch on different connections, and name their group only when they commit.
func (c consumerChecks) isAck(x exchange, deliveries exchangeList) bool {
	return x.sentLabel == label.Ack && deliveries.any(func(d exchange) bool {
		sameTag := d.sent.Tag != 0 && x.sent.Tag == d.sent.Tag && (x.Conn == d.Conn || d.sent.Consumer == "" && c.hasBrokerName(x.sent.Consumer))
		samePosition := d.sent.Position != 0 && x.sent.Position == d.sent.Position && x.sent.Consumer == d.sent.Consumer
		return x.at > d.at && (sameTag || samePosition)
	})
}

func (c consumerChecks) mayBeAck(x exchange) bool {
	return c.isAck(x, c.deliveries) || c.isAck(x, c.possibleDeliveries)
}

func (c consumerChecks) lastDelivery() exchange { return c.deliveries[len(c.deliveries)-1] }

func (c consumerChecks) lacksEffect() bool { return c.name != "" && c.effects == 0 }

func (c consumerChecks) inCrashLoop() bool {
	return c.lacksEffect() && c.t.inCrashLoop(faults.Consumer)
}

func (c consumerChecks) waitsOnSilentLink() bool {
	return c.lacksEffect() && c.t.waitsOnSilentLink(faults.Consumer)
}

// appliedRedelivery reports whether the consumer applied the event again after a redelivery. If its commits name the order,
// one must follow the redelivery: a consumer that works from an inbox table may have applied the event twice before.
func (c consumerChecks) appliedRedelivery() bool {
	if c.effects < 2 || len(c.deliveries) < 2 {
		return false
	}
	own := slices.DeleteFunc(slices.Clone(c.t.orderCommits), func(commit history.Transaction) bool {
		name := consumerOf(commit)
		return !commit.By.ArrivedFrom(faults.Consumer) || name != "" && name != c.name
	})
	return len(own) == 0 || slices.ContainsFunc(own, func(commit history.Transaction) bool { return commit.At > c.deliveries[1].at })
}

// deletedDedupRecord reports whether the consumer added to a table and then deleted from it, between the deliveries.
func (c consumerChecks) deletedDedupRecord() bool {
	added := map[string]bool{}
	return c.appliedRedelivery() && c.t.anyCommit(func(commit history.Transaction) bool {
		return commit.By.ArrivedFrom(faults.Consumer) && commit.At > c.deliveries[0].at && commit.At < c.lastDelivery().at &&
			slices.ContainsFunc(commit.Changes(), func(r history.Changed) bool {
				added[r.Table] = added[r.Table] || r.Adds()
				return added[r.Table] && r.Kind == history.ChangeDelete
			})
	})
}

// ackedWithoutEffect reports whether the consumer acknowledged the event and did not apply it.
// A consumer that applies events later from an inbox table does not count.
func (c consumerChecks) ackedWithoutEffect() bool {
	baseline := c.t.view.Trial.Baseline
	return c.effects == 0 && (baseline == nil || baseline.Later == 0) &&
		c.t.exchanges.any(func(x exchange) bool { return c.isAck(x, c.deliveries) && x.Arrival() != nil })
}

// anyQueryAfterDelivery reports whether a consumer sent Postgres a request that meets the condition, after the last delivery.
func (c consumerChecks) anyQueryAfterDelivery(condition func(exchange) bool) bool {
	return c.t.exchanges.any(func(x exchange) bool {
		return x.ArrivedFrom(faults.Consumer) && x.Server() == faults.Postgres && x.at > c.lastDelivery().at && condition(x)
	})
}

// foundDedupRecord reports whether an insert after the last delivery conflicted with an existing row.
func (c consumerChecks) foundDedupRecord() bool {
	return c.anyQueryAfterDelivery(func(x exchange) bool {
		return x.insertsNothing() || x.isStatement(label.Insert) && x.Refused() && strings.Contains(x.Answer.Wire.Error, uniqueViolation)
	})
}

// sharesDedupRecord reports whether the consumer skipped its only delivery as a duplicate, and another consumer applied the event.
func (c consumerChecks) sharesDedupRecord() bool {
	return c.ackedWithoutEffect() && len(c.deliveries) == 1 && c.fault == nil && c.foundDedupRecord() &&
		slices.ContainsFunc(c.t.ledgers.applied, func(e history.Effect) bool { return e.EventID == c.eventID && e.Count > 0 })
}

// recordedBeforeEffect reports whether the consumer committed a single row that names no order, between the
// first delivery and the fault, and then skipped the event as a duplicate.
func (c consumerChecks) recordedBeforeEffect() bool {
	return c.fault != nil && c.ackedWithoutEffect() && c.foundDedupRecord() && c.t.anyCommit(func(commit history.Transaction) bool {
		return commit.By.ArrivedFrom(faults.Consumer) && commit.At > c.deliveries[0].at && commit.At <= c.fault.At && len(commit.Rows) == 0 && len(commit.Others) == 1
	})
}

// ackedBeforeEffect reports whether the consumer acknowledged its only delivery, or its last one after an error from Postgres.
func (c consumerChecks) ackedBeforeEffect() bool {
	return c.fault != nil && c.ackedWithoutEffect() && !c.foundDedupRecord() &&
		(len(c.deliveries) == 1 || c.anyQueryAfterDelivery(exchange.Refused))
}
