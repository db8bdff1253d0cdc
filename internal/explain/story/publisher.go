package story

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// publisherChecks holds the checks for bugs in the role that publishes, which is the relay or the app.
type publisherChecks struct {
	hopChecks
	// outboxTables are the tables that may hold the order's event.
	outboxTables []string
	// outboxRowUpdates are the role's commits that updated or deleted the order's outbox row. lastUpdate is the last of them.
	outboxRowUpdates []history.Transaction
	lastUpdate       history.Transaction
}

func newPublisherChecks(t *orderTrace) publisherChecks {
	p := publisherChecks{hopChecks: newHopChecks(t, history.ProducerOf(t.view.Trial))}
	outbox := eventpath.OutboxOf(t.view, eventpath.Hints{Tables: t.hop.tables})
	p.outboxTables = outbox.PossibleTables(t.orderCommit)
	holdsEvent := func(table string) bool { // without a path, the mark may also be in the order's own row
		return slices.Contains(outbox.Known(), table) || len(outbox.Known()) == 0 && addsRowTo(t.orderCommit, table)
	}
	// In a table without a key, the Postgres WAL does not say which order a deleted row belonged to. Assume that the row
	// was this order's if there is no other order, or if no row is pending.
	ownsDeletedRows := len(t.ledgers.isCommitted) == 1 || t.ledgers.nothingPending()
	updatesRow := func(r history.Changed) bool {
		own := slices.Contains(r.Orders, t.order) || slices.Contains(r.AddedWith, t.order) || r.Kind == history.ChangeDelete && r.Orders == nil && r.AddedWith == nil && ownsDeletedRows
		return own && !r.Adds() && holdsEvent(r.Table)
	}
	for _, c := range t.view.Commits() {
		// The moved time lets a cleanup delete the rows of a dump, and those that are marked as sent.
		isAfterProbe := len(t.view.Probes) > 0 && c.At > t.view.Probes[0].At
		ownsDeletedRows = ownsDeletedRows && !isAfterProbe
		if c.At <= t.orderCommit.At || !c.CommittedBy.ArrivedFrom(p.role) || !slices.ContainsFunc(c.Changes(), updatesRow) {
			continue
		}
		if isCleanup := isAfterProbe && deletesRows(c) && p.hasMarkedRowBy(t.view.Probes[0].At); !isCleanup {
			p.outboxRowUpdates, p.lastUpdate = append(p.outboxRowUpdates, c), c
		}
	}
	if p.seen.Outputs = stepsOf(eventpath.Publish, t.publishes...); p.isLastUpdateMark() {
		p.seen.Settlement = stepsOf(eventpath.Mark, p.lastUpdate.CommittedBy)
	}
	return p
}

// isLastUpdateMark reports whether the publisher has marked the row as sent, or deleted it.
func (p publisherChecks) isLastUpdateMark() bool {
	if len(p.outboxRowUpdates) == 0 || p.trace.hop.owesRow { // the mark is about another destination
		return false
	}
	isRowDone := p.trace.ledgers.nothingPending() || deletesRows(p.lastUpdate)
	return isRowDone || p.hasMarkedBesidePendingRows() || p.hasOnlyTakenRowAsUsual()
}

// hasOnlyTakenRowAsUsual reports whether the relay of a route, which writes nothing after its publish, has taken the row before the fault.
// No count of pending rows says so if the row is also that of the business.
func (p publisherChecks) hasOnlyTakenRowAsUsual() bool {
	t := p.trace
	writesNothingLater := t.view.Trial.Route != "" && p.learned.Kind == history.RelayHop && len(p.learned.Marks) == 0
	isBeforeFault := len(t.faults) > 0 && p.lastUpdate.At <= t.faults[0].At
	mayBeLost := t.ledgers.pendingCount == nil && !t.cameInTheEnd
	return writesNothingLater && isBeforeFault && mayBeLost
}

// hasMarkedBesidePendingRows reports whether the row has got the hop's usual mark, while other rows are still pending. The same statement
// with other values may record a failure, so the pending query must also count fewer rows than there are missing events.
func (p publisherChecks) hasMarkedBesidePendingRows() bool {
	l, missingCount := p.trace.ledgers, int64(0)
	for order, isCommitted := range l.isCommitted {
		if isCommitted && !l.hasEvent(order) {
			missingCount++
		}
	}
	return l.pendingCount != nil && *l.pendingCount < missingCount && slices.Contains(p.learned.Marks, p.lastOutboxWriteOf(p.lastUpdate))
}

func deletesRows(tx history.Transaction) bool {
	return slices.ContainsFunc(tx.Changes(), func(c history.Changed) bool { return c.Kind == history.ChangeDelete })
}

// hasMarkedRowBy reports whether the row's last update so far came before the time, and has left nothing pending.
func (p publisherChecks) hasMarkedRowBy(at time.Duration) bool {
	count, wasRead := p.trace.pendingCountAt(at)
	wasUpdated := len(p.outboxRowUpdates) > 0 && p.lastUpdate.At < at
	return wasUpdated && wasRead && count == 0
}

func (p publisherChecks) markedSentBeforeFault() bool {
	return p.lostOutputToFault() && p.lastUpdate.At <= p.trace.faults[0].At
}

func (p publisherChecks) markedSentBeforePublish() bool {
	return p.markedSentBeforeFault() && p.seen.SettlesFirst()
}

// markedSentBeforeBrokerCommit reports whether the publisher marked the outbox row as sent while the row's event was
// still in an open broker transaction.
func (p publisherChecks) markedSentBeforeBrokerCommit() bool {
	return p.markedSentBeforeFault() && p.trace.publishes.Any(func(x *history.Exchange) bool { return x.Succeeded() && x.Message().Transaction != "" })
}

// markedSentWithoutAck reports whether the publisher marked the row as sent without an acknowledgement from the
// broker. Either the publish failed, or the fault may have prevented the client from sending it.
func (p publisherChecks) markedSentWithoutAck() bool {
	if !p.lostOutputToFault() {
		return false
	}
	// If the relay was killed and a later process removes the row without publishing, the removal is a cleanup. It
	// does not mark the row as sent.
	if kill := p.trace.firstFault(p.role, faults.Kill); kill != nil {
		killedAt := kill.At + parseFault(kill.Fault).Later
		if p.lastUpdate.CommittedBy.Request.At > killedAt && !p.trace.publishes.Any(func(x *history.Exchange) bool { return x.SentAt() > killedAt }) {
			return false
		}
	}
	// If the link to Postgres failed before any publish, an interrupted transaction may have removed the row.
	return len(p.trace.publishes) > 0 || history.ServerOf(p.firstFault.Fault.On) != faults.Postgres && p.firstFault.Fault.Server() != faults.Postgres
}

// rowLeaseNeverExpires reports whether a relay's lease on the row never expired. In that case the row was updated
// only before the connections broke or a request was refused, and is still pending although the polls find nothing.
func (p publisherChecks) rowLeaseNeverExpires() bool {
	t := p.trace
	e := t.firstFault(p.role, faults.KindsWhere(func(f faults.Traits) bool { return f.BreaksConnections || f.NeedsRefusal })...)
	if len(p.outboxRowUpdates) == 0 || e == nil || p.lastUpdate.At > e.At {
		return false
	}
	// A relay that has not reached the broker since the fault may still be working on the row.
	stillRetrying := history.ServerOf(e.Fault.On) == faults.Broker && !faults.Kind(e.Fault.Do).Traits().NeedsRefusal && t.exchanges.HaveNoReplySince(e.Fault.On, e.At)
	return t.ledgers.pendingCount != nil && *t.ledgers.pendingCount > 0 && t.drain.Polls > 0 && !stillRetrying
}

// skippedLateCommit reports whether the publisher skipped a row that committed after a newer order's row. The
// publisher must have kept polling without touching the row, and no fault may have harmed the order.
func (p publisherChecks) skippedLateCommit() bool {
	t := p.trace
	newer := t.otherOrderCommittedEarlier()
	return len(t.faults) == 0 && newer != "" && len(t.orderCommit.Changes()) > 1 &&
		len(p.outboxRowUpdates)+len(t.publishes) == 0 && !t.exchanges.UseReplication() && p.polledAfterOrderCommit(newer)
}

// polledAfterOrderCommit reports whether the publisher looked for rows after the order's commit. A poll names the outbox
// table. If the publisher reads through a view or a function, a poll is the statement that found the newer order.
func (p publisherChecks) polledAfterOrderCommit(newer string) bool {
	t := p.trace
	var finder label.Label
	for _, x := range t.exchanges {
		if x.SentKind() == label.KindPublish && x.MentionsOrder(newer) {
			break
		}
		if x.ArrivedFrom(p.role) && x.IsStatement(label.KindSelect) && x.Succeeded() && !x.Label.IsIdle() && x.SentAt() > t.orderRequestedAt {
			finder = x.SentLabel()
		}
	}
	isPoll := func(x *history.Exchange) bool {
		_, mayBePoll := x.Poll()
		return mayBePoll && x.ArrivedFrom(p.role) && p.usesOutboxTable(x) && x.Kind != label.KindInsert
	}
	if !t.exchanges.Any(isPoll) {
		isPoll = func(x *history.Exchange) bool {
			return x.ArrivedFrom(p.role) && finder != "" && x.SentLabel() == finder
		}
	}
	return t.exchanges.Any(func(x *history.Exchange) bool {
		return x.SentAt() > t.orderCommit.At && x.ReplyDelivered() && x.Succeeded() && isPoll(x)
	})
}

// pollsTablesWithoutRows reports whether, without any fault, no transaction has added a row to a table that the publisher
// polls. The pending query must never have counted one either, which rules out a poll through a view or a function.
func (p publisherChecks) pollsTablesWithoutRows() bool {
	t, polled := p.trace, map[label.Label]bool{}
	for _, x := range t.exchanges {
		if _, mayBePoll := x.Poll(); mayBePoll && x.ArrivedFrom(p.role) && x.SentLabel().HasObject() {
			polled[x.SentLabel()] = true
		}
	}
	isPolled := func(r history.Changed) bool {
		return r.Adds() && slices.ContainsFunc(slices.Collect(maps.Keys(polled)), func(l label.Label) bool { return l.NamesTable(r.Table) })
	}
	return len(polled) > 0 && len(t.publishes)+len(t.view.Trial.Faults) == 0 && t.ledgers.nothingPending() && !history.HasPendingEvents(t.view.Events) && !t.exchanges.UseReplication() &&
		!t.anyCommit(func(c history.Transaction) bool { return slices.ContainsFunc(c.Changes(), isPolled) })
}

func (p publisherChecks) usesOutboxTable(x *history.Exchange) bool {
	return slices.ContainsFunc(p.outboxTables, x.SentLabel().NamesTable)
}

// confirmedPositionPastOrder reports whether the relay read the order from its replication slot, and confirmed a
// WAL position that lies beyond the start of the order's commit.
func (p publisherChecks) confirmedPositionPastOrder() bool {
	t := p.trace
	i := slices.IndexFunc(t.exchanges, func(x *history.Exchange) bool {
		return x.SentKind() == label.KindXLogData && x.Arrival() != nil && slices.Contains(x.Message().Orders, t.order)
	})
	if i < 0 || p.firstFault == nil || len(p.outboxRowUpdates) > 0 || p.createdSlotAfterOrderCommit() {
		return false
	}
	commitStart := cmp.Or(t.exchanges[i].Message().Position, t.orderCommit.Position-1) // some plugins give no position
	return t.exchanges.Any(func(x *history.Exchange) bool {
		return x.SentKind() == label.KindStatus && x.Arrival() != nil && x.Message().Position > commitStart
	})
}

// resumedStreamPastOrder reports whether the relay read the order from its slot, started the stream again before it had
// confirmed that position, and did not get the order again.
func (p publisherChecks) resumedStreamPastOrder() bool {
	t := p.trace
	read := t.exchanges.Last(func(x *history.Exchange) bool {
		return x.SentKind() == label.KindXLogData && x.Arrival() != nil && slices.Contains(x.Message().Orders, t.order)
	})
	if read == nil || t.outcome != history.Lost || !t.view.Database.HasSlots {
		return false
	}
	if len(p.outboxRowUpdates) > 0 || p.createdSlotAfterOrderCommit() || p.savedPositionPastOrder() {
		return false
	}
	resume := t.exchanges.First(func(x *history.Exchange) bool {
		return x.SentKind() == label.KindStartReplication && x.Succeeded() && x.SentAt() > read.SentAt()
	})
	return resume != nil && !t.exchanges.Any(func(x *history.Exchange) bool {
		return x.SentKind() == label.KindStatus && x.SentAt() < resume.SentAt() && x.Message().Position > read.Message().Position
	})
}

// publishesWithoutConfirms reports whether the publisher has opened an AMQP channel, and has asked neither for confirms nor
// for transactions.
func (p publisherChecks) publishesWithoutConfirms() bool {
	hasSent := func(labels ...label.Label) bool {
		return p.trace.exchanges.Any(func(x *history.Exchange) bool { return x.Role() == p.role && slices.Contains(labels, x.SentLabel()) })
	}
	return len(p.trace.publishes) > 0 && hasSent(label.ChannelOpen) && !hasSent(label.ConfirmSelect, label.TxSelect)
}

// savedPositionPastOrder reports whether the relay read the order from the log, then saved its position in a table, and
// never read the order again.
func (p publisherChecks) savedPositionPastOrder() bool {
	t, baseline := p.trace, p.trace.view.Trial.Baseline
	read := t.exchanges.Last(func(x *history.Exchange) bool {
		return x.SentKind() == label.KindXLogData && x.Arrival() != nil && slices.Contains(x.Message().Orders, t.order)
	})
	if read == nil || baseline == nil || baseline.Cursor == "" || p.firstFault == nil {
		return false
	}
	return t.anyCommit(func(c history.Transaction) bool {
		return c.CommittedBy.ArrivedFrom(p.role) && c.CommittedBy.Request.Seq > read.Sent().Seq &&
			slices.ContainsFunc(c.Changes(), func(r history.Changed) bool { return r.Table == baseline.Cursor })
	})
}

func (p publisherChecks) createdSlotAfterOrderCommit() bool {
	return p.trace.exchanges.Any(func(x *history.Exchange) bool {
		return x.SentLabel().CreatesReplicationSlot() && x.Succeeded() && x.SentAt() > p.trace.orderCommit.At && !x.Label.IsIdle()
	})
}

// readsSlotCreatedTooLate reports whether the relay reads a slot that it created after the order's commit.
// Until it starts to read, the relay may still be copying the older rows.
func (p publisherChecks) readsSlotCreatedTooLate() bool {
	return p.createdSlotAfterOrderCommit() && p.trace.exchanges.Any(func(x *history.Exchange) bool {
		return x.SentKind() == label.KindStartReplication && x.SentAt() > p.trace.orderCommit.At && x.Succeeded()
	})
}

// droppedAsDuplicate reports whether the broker acknowledged the order's event with the position of another order's message.
//
// The rule no-lost-event has a similar check that decides whether the broker is to blame. That check also counts
// messages that are not events or belong to the same order, and trusts no position after a crash of the broker.
func (p publisherChecks) droppedAsDuplicate() bool {
	return p.trace.publishes.Any(func(x *history.Exchange) bool {
		return x.Succeeded() && slices.ContainsFunc(p.trace.ledgers.brokerLog, func(m history.Message) bool {
			ack := x.Answer.Wire
			return m.Order != p.trace.order && (ack.Stored != "" && m.Stored == ack.Stored || ack.Position != 0 && m.Position == ack.Position)
		})
	})
}

// stoppedPolling reports whether the relay lost its connection, and got no reply during the second half of the
// wait for the outbox.
func (p publisherChecks) stoppedPolling() bool {
	t := p.trace
	return t.firstFault(faults.Relay, faults.Cut) != nil && !t.exchanges.UseReplication() &&
		t.exchanges.HaveNoReplySince(string(faults.Relay)+".", t.secondHalfOfWait())
}

// publishedOutOfOrder reports whether an earlier order of the same customer was first published after this one.
func (p publisherChecks) publishedOutOfOrder() bool {
	t, customers := p.trace, map[string]string{}
	for _, e := range t.view.Calls {
		customers[e.Call.Order] = e.Call.Customer
	}
	firstPublishAt := map[string]time.Duration{}
	for _, x := range slices.Backward(t.exchanges) {
		if x.SentKind() == label.KindPublish {
			for _, order := range x.MentionedOrders() {
				firstPublishAt[order] = x.SentAt()
			}
		}
	}
	wasOvertaken := func(other string) bool {
		customer, wasCalled := customers[other]
		return wasCalled && customer == customers[t.order] && firstPublishAt[other] > t.publishes[0].SentAt()
	}
	return len(t.publishes) > 0 && t.anyCommit(func(c history.Transaction) bool {
		return c.At < t.orderCommit.At && slices.ContainsFunc(c.Rows, func(r history.Changed) bool { return slices.ContainsFunc(r.Orders, wasOvertaken) })
	})
}

// republishedWithNewID reports whether the order has more event ids in the broker's log than in the fault-free run.
func (p publisherChecks) republishedWithNewID() bool {
	ids, _ := p.trace.ledgers.eventIDs(p.trace.order)
	baseline := p.trace.view.Trial.Baseline
	return baseline != nil && len(ids) > max(1, baseline.Events[p.trace.order]) && p.firstFault != nil
}
