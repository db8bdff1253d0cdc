package story

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// consumerChecks holds the checks for bugs in how a consumer handles the event of the violation.
type consumerChecks struct {
	hopChecks
	// name is the consumer's name in the manifest. It is empty if the violation is not about one consumer.
	name, eventID string
	// standIn is [history.Effect.StandIn].
	standIn faults.Role
	// effectCount is how often the consumer applied the event.
	effectCount int
	// deliveries lists the deliveries of the event to this consumer. possibleDeliveries lists the deliveries to a
	// consumer name that is not in the manifest.
	deliveries, possibleDeliveries history.Exchanges
	// isHandedOver means that deliveries has a later message, to which the consumer has handed the work.
	isHandedOver bool
}

func newConsumerChecks(t *orderTrace, v properties.Violation) consumerChecks {
	standIn := history.FinalEffect(t.whole, v.EventID, v.Consumer).StandIn
	if program := t.view.Trial.ProgramWith(v.Consumer); program != faults.Consumer {
		t = t.withoutOtherConsumers(program, standIn)
	}
	c := consumerChecks{
		hopChecks: newHopChecks(t, faults.Consumer), name: v.Consumer, eventID: v.EventID, standIn: standIn,
		effectCount: history.CountEffects(t.ledgers.effects, v.EventID, v.Consumer),
	}
	for _, x := range t.exchanges {
		switch {
		case x.SentKind() != label.KindDeliver || x.Arrival() == nil || x.Message().EventID != c.eventID || !x.MentionsOrder(t.order):
		case c.hasBrokerName(x.Message().Consumer) && x.ArrivedFrom(faults.Consumer):
			c.deliveries = append(c.deliveries, x)
		case c.name != "" && !slices.Contains(t.view.Trial.Consumers, x.Message().Consumer):
			c.possibleDeliveries = append(c.possibleDeliveries, x)
		}
	}
	c.lacksOutput = c.name != "" && c.effectCount == 0
	if ack := c.followHandOvers(); ack != nil && !c.isInInboxAt(ack) {
		c.seen.Settlement = stepsOf(eventpath.Acknowledgement, ack)
	}
	c.seen.Input = stepsOf(eventpath.Delivery, c.deliveries...)
	return c
}

// hasBrokerName reports whether name is the broker's name for this consumer. If its program has only one consumer,
// or one request serves all of them, every name matches.
func (c consumerChecks) hasBrokerName(name string) bool {
	trial := c.trace.view.Trial
	return name == c.name || c.name != "" && trial.CallsConsumer() || slices.Equal(trial.ConsumersOf(trial.ProgramWith(c.name)), []string{c.name})
}

// isAck reports whether the exchange acknowledges one of the deliveries.
func (c consumerChecks) isAck(x *history.Exchange, deliveries history.Exchanges) bool {
	return x.SentKind() == label.KindAck && deliveries.Any(func(d *history.Exchange) bool { return c.refersTo(x, d) })
}

// refersTo reports whether the consumer's message x is about the delivery d. A Kafka client fetches messages and
// commits offsets on different connections. It sends the name of its consumer group only with a commit.
func (c consumerChecks) refersTo(x, d *history.Exchange) bool {
	sameTag := d.Message().Tag != 0 && x.Message().Tag == d.Message().Tag && (x.Conn == d.Conn || d.Message().Consumer == "" && c.hasBrokerName(x.Message().Consumer))
	samePosition := d.Message().Position != 0 && x.Message().Position == d.Message().Position && x.Message().Consumer == d.Message().Consumer
	return x.SentAt() > d.SentAt() && (sameTag || samePosition)
}

func (c consumerChecks) mayBeAck(x *history.Exchange) bool {
	return c.isAck(x, c.deliveries) || c.isAck(x, c.possibleDeliveries)
}

func (c consumerChecks) lastDelivery() *history.Exchange { return c.deliveries[len(c.deliveries)-1] }

// appliedAgainAfterRedelivery reports whether the consumer applied the event again after a redelivery. If the consumer's
// commits name the order, one of these commits must come after the redelivery. Otherwise a consumer with an inbox
// table may have applied the event twice before the redelivery.
func (c consumerChecks) appliedAgainAfterRedelivery() bool {
	if c.effectCount < 2 || len(c.deliveries) < 2 {
		return false
	}
	own := slices.DeleteFunc(slices.Clone(c.trace.orderCommits), func(commit history.Transaction) bool {
		name := consumerOf(commit)
		return !commit.CommittedBy.ArrivedFrom(faults.Consumer) || name != "" && name != c.name
	})
	return len(own) == 0 || slices.ContainsFunc(own, func(commit history.Transaction) bool { return commit.At > c.deliveries[1].SentAt() })
}

// unequalCopies returns nil unless each effect may come from a message of its own, these messages differ, and the
// manifest's event.id does not show whether they differ in the event's own id.
func (c consumerChecks) unequalCopies() *history.UnequalCopies {
	t := c.trace
	list := t.whole.LatestReading(history.LedgerCommits).UnequalCopies
	i := slices.IndexFunc(list, func(u history.UnequalCopies) bool { return u.Order == t.order && u.EventID == c.eventID })
	if _, messages := t.ledgers.eventIDs(t.order); i < 0 || !c.appliedAgainAfterRedelivery() || c.effectCount > messages {
		return nil
	}
	return &list[i]
}

// storedIDsOfCopies returns the ids that the consumer took from the copies of the event. It returns nil unless the
// consumer wrote a different id for each effect to one column.
func (c consumerChecks) storedIDsOfCopies() []history.StoredID {
	copies := c.unequalCopies()
	if copies == nil {
		return nil
	}
	idsByColumn := map[string][]history.StoredID{}
	for _, id := range copies.StoredIDs {
		isOwn := c.trace.anyCommit(func(commit history.Transaction) bool {
			return commit.Position == id.Commit && commit.CommittedBy.ArrivedFrom(faults.Consumer) && cmp.Or(consumerOf(commit), c.name) == c.name
		})
		known := idsByColumn[id.Column]
		if !isOwn || slices.ContainsFunc(known, func(other history.StoredID) bool { return other.Value == id.Value }) {
			continue
		}
		if idsByColumn[id.Column] = append(known, id); len(known)+1 == c.effectCount {
			return idsByColumn[id.Column]
		}
	}
	return nil
}

// copiesSentence says in which id the copies of the event differ. It returns "" if that is not known.
func (c consumerChecks) copiesSentence() string {
	ids := c.storedIDsOfCopies()
	if ids == nil {
		return ""
	}
	return fmt.Sprintf("The copies have different ids: the consumer stored %s and %s in %s.", ids[0].Value, ids[1].Value, ids[0].Column)
}

// deletedDedupRecord reports whether the consumer inserted into a table after the event's first delivery, and then
// deleted from that table before it handled the last delivery. The message may already have been waiting in the client
// during the delete. Such a delete counts if a later transaction inserted into the table again.
func (c consumerChecks) deletedDedupRecord() bool {
	added, deleted := map[string]bool{}, map[string]bool{}
	return c.appliedAgainAfterRedelivery() && c.trace.anyCommit(func(commit history.Transaction) bool {
		return commit.CommittedBy.ArrivedFrom(faults.Consumer) && commit.At > c.deliveries[0].SentAt() &&
			slices.ContainsFunc(commit.Changes(), func(r history.Changed) bool {
				if r.Adds() {
					added[r.Table] = true
					return deleted[r.Table]
				}
				deletesRecord := added[r.Table] && r.Kind == history.ChangeDelete
				deleted[r.Table] = deleted[r.Table] || deletesRecord && !addsRowTo(commit, r.Table)
				return deletesRecord && commit.At < c.lastDelivery().SentAt()
			})
	})
}

// wasRemovedByBroker reports whether the broker once listed the consumer and no longer does, although the process that
// had subscribed is still running.
func (c consumerChecks) wasRemovedByBroker() bool {
	v := c.trace.view
	isOwn := func(b history.Backlog) bool { return c.hasBrokerName(b.Consumer) }
	if !c.lacksOutput || slices.ContainsFunc(v.LatestReading(history.LedgerBroker).Broker, isOwn) {
		return false
	}
	var listed, gone *history.Event
	for _, e := range v.Readings(history.LedgerBroker) {
		if slices.ContainsFunc(e.Ledger.Broker, isOwn) {
			listed, gone = e, nil
		} else {
			gone = cmp.Or(gone, e)
		}
	}
	// A broker also removes a temporary consumer when the harness stops the processes at the end of the trial.
	return listed != nil && gone != nil && (!gone.Ledger.Final || c.trace.cameInTheEnd) && slices.ContainsFunc(v.ProcessRuns, func(run history.ProcessRun) bool {
		return history.GuestsOf(c.trace.view.Trial).Runs(run.Instance, faults.Consumer) && run.Started.Seq < listed.Seq && (run.Ended == nil || run.Ended.At >= c.trace.drainEndedAt)
	})
}

func (c consumerChecks) firstAck() *history.Exchange {
	return c.trace.exchanges.First(func(x *history.Exchange) bool { return c.isAck(x, c.deliveries) && x.Arrival() != nil })
}

// isInInboxAt reports whether the consumer may have stored the event, to apply it later. One that acknowledges first applies its events
// later too, but it has stored nothing by then.
func (c consumerChecks) isInInboxAt(ack *history.Exchange) bool {
	baseline := c.trace.view.Trial.Baseline
	return baseline != nil && baseline.Later > 0 && c.trace.anyCommit(func(commit history.Transaction) bool {
		return commit.CommittedBy.ArrivedFrom(faults.Consumer) && commit.At > c.deliveries[0].SentAt() && commit.At < ack.SentAt()
	})
}

// anyQueryAfterDelivery reports whether a consumer sent Postgres a request that meets the condition, after the last delivery.
func (c consumerChecks) anyQueryAfterDelivery(condition func(*history.Exchange) bool) bool {
	return c.trace.exchanges.Any(func(x *history.Exchange) bool {
		return x.ArrivedFrom(faults.Consumer) && x.Server() == faults.Postgres && x.SentAt() > c.lastDelivery().SentAt() && condition(x)
	})
}

// foundDedupRecord reports whether an insert after the last delivery conflicted with an existing row.
func (c consumerChecks) foundDedupRecord() bool {
	return c.anyQueryAfterDelivery(func(x *history.Exchange) bool {
		return x.InsertsNothing() || x.IsStatement(label.KindInsert) && x.ErrorMeans(databases.DuplicateKey)
	})
}

// sharesDedupRecord reports whether the consumer skipped its only delivery as a duplicate, and another consumer applied the event.
func (c consumerChecks) sharesDedupRecord() bool {
	hasSkipped := c.settledWithoutOutput() && len(c.deliveries) == 1 && c.foundDedupRecord()
	return hasSkipped && c.firstFault == nil &&
		slices.ContainsFunc(c.trace.ledgers.effects, func(e history.Effect) bool { return e.EventID == c.eventID && e.Count > 0 })
}

// wroteDedupRecordBeforeEffect reports whether the consumer committed its deduplication record without the effect, and
// later skipped the event as a duplicate. The record is recognized as a single row that names no order, committed
// between the first delivery and the fault.
func (c consumerChecks) wroteDedupRecordBeforeEffect() bool {
	return c.lostOutputToFault() && c.foundDedupRecord() && c.trace.anyCommit(func(commit history.Transaction) bool {
		isOfFirstAttempt := commit.CommittedBy.ArrivedFrom(faults.Consumer) && commit.At > c.deliveries[0].SentAt() && commit.At <= c.firstFault.At
		return isOfFirstAttempt && len(commit.Rows) == 0 && len(commit.Others) == 1
	})
}

// ackedBeforeEffect reports whether the consumer acknowledged the event without applying it. If the event was
// delivered several times, Postgres must also have returned an error after the last delivery.
func (c consumerChecks) ackedBeforeEffect() bool {
	if !c.lostOutputToFault() || c.foundDedupRecord() {
		return false
	}
	return len(c.deliveries) == 1 || c.anyQueryAfterDelivery((*history.Exchange).Refused)
}

// receiverChecks holds the checks for a consumer that the destination calls. An event that such a consumer does not accept
// is missing from the log, although the publisher may be without fault.
type receiverChecks struct{ trace *orderTrace }

func (r receiverChecks) causeRules(database string) []causeRule {
	const lost = properties.NoLostEvent
	return []causeRule{
		{lost, r.inCrashLoop, crashLoopCause()},
		{lost, r.waitsOnSilentLink, noTimeoutCause()},
		{lost, r.keepsRefusing, Cause{"receiver-keeps-refusing", "The sender keeps trying, and the consumer accepts no attempt although every fault is over.",
			"Let the consumer replace a broken connection to " + database + ", and answer a duplicate with a 2xx. The consumer's log shows its error."}},
	}
}

func (r receiverChecks) inCrashLoop() bool {
	return r.trace.view.Trial.CallsConsumer() && r.trace.inCrashLoop(faults.Consumer)
}

// waitsOnSilentLink reports whether the consumer got the event, and has left it unanswered since its link went silent.
func (r receiverChecks) waitsOnSilentLink() bool {
	t := r.trace
	return t.view.Trial.CallsConsumer() && t.waitsOnSilentLink(faults.Consumer) && t.exchanges.Any(func(delivery *history.Exchange) bool {
		return delivery.SentKind() == label.KindDeliver && delivery.MentionsOrder(t.order) &&
			!t.exchanges.Any(func(x *history.Exchange) bool { return x.Conn == delivery.Conn && x.SentKind().SettlesDelivery() })
	})
}

// keepsRefusing reports whether the sender tried several times after the last fault, until late in the wait, and got an
// error that the harness had not injected each time.
func (r receiverChecks) keepsRefusing() bool {
	const minAttempts = 2
	t := r.trace
	if !t.view.Trial.CallsConsumer() {
		return false
	}
	calmSince := 0
	for _, e := range t.view.Events {
		if e.Fault != nil || e.Process != nil && e.Process.What == history.ProcessReady {
			calmSince = e.Seq
		}
	}
	answered := slices.DeleteFunc(slices.Clone(t.publishes), func(x *history.Exchange) bool { return x.First.Seq < calmSince || x.Answer == nil })
	return len(answered) >= minAttempts && !t.ledgers.nothingPending() && answered[len(answered)-1].SentAt() > t.secondHalfOfWait() &&
		!answered.Any(func(x *history.Exchange) bool { return !x.Refused() || x.Answer.Wire.RefusedWith != "" })
}
