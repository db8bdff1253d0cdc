package story

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// startReplication is the label of the request with which a relay starts to read its slot.
const startReplication label.Label = "start_replication"

// publisherChecks recognize bugs in the role that publishes, which is the relay or the app.
type publisherChecks struct {
	t    *trace
	role faults.Role
	// fault is the first fault on the role, or nil.
	fault *history.Event
	// rowUpdates are the role's commits that updated or deleted the order's outbox row. lastUpdate is the last of them.
	rowUpdates []history.Transaction
	lastUpdate history.Transaction
}

func newPublisherChecks(t *trace) publisherChecks {
	p := publisherChecks{t: t, role: t.view.Publisher(), fault: t.firstFault(t.view.Publisher())}
	// The server's log names no order in a deleted row. Such a row is this order's if there is no other order, or no row is left.
	ownsDeletedRows := len(t.ledgers.committed) == 1 || t.ledgers.nothingPending()
	updatesRow := func(r history.Changed) bool {
		own := slices.Contains(r.Orders, t.order) || r.Kind == history.ChangeDelete && r.Orders == nil && ownsDeletedRows
		return own && !r.Adds() && addsTo(t.orderCommit, r.Table)
	}
	for _, c := range t.view.Commits() {
		if c.At > t.orderCommit.At && c.By.ArrivedFrom(p.role) && slices.ContainsFunc(c.Changes(), updatesRow) {
			p.rowUpdates, p.lastUpdate = append(p.rowUpdates, c), c
		}
	}
	return p
}

func (p publisherChecks) inCrashLoop() bool { return p.t.inCrashLoop(p.role) }

func (p publisherChecks) waitsOnSilentLink() bool { return p.t.waitsOnSilentLink(p.role) }

// markedRow reports whether a fault hit the publisher, and the publisher marked the row as sent or deleted it.
func (p publisherChecks) markedRow() bool {
	return len(p.rowUpdates) > 0 && p.fault != nil &&
		(p.t.ledgers.nothingPending() || strings.Contains(history.DescribeChanges(p.lastUpdate.Commit), history.ChangeDelete+" "))
}

func (p publisherChecks) markedBeforeFault() bool {
	return p.markedRow() && p.lastUpdate.At <= p.t.faults[0].At
}

func (p publisherChecks) markedBeforePublish() bool {
	return p.markedBeforeFault() && (len(p.t.publishes) == 0 || p.lastUpdate.At < p.t.publishes[0].First.At)
}

// markedBeforeBrokerCommit reports whether the row was marked while its event was in an open transaction of the broker.
func (p publisherChecks) markedBeforeBrokerCommit() bool {
	return p.markedBeforeFault() && p.t.publishes.any(func(x exchange) bool { return x.Succeeded() && x.sent.Transaction != "" })
}

// markedWithoutAck reports whether the row was marked after a publish that failed, or that the fault may have kept in the client.
func (p publisherChecks) markedWithoutAck() bool {
	if !p.markedRow() {
		return false
	}
	// If a later process removes the row of a killed relay without publishing, that is a cleanup and not a mark.
	if kill := p.t.firstFault(p.role, faults.Kill); kill != nil {
		killedAt := kill.At + parseFault(kill.Fault).Later
		if p.lastUpdate.By.Request.At > killedAt && !p.t.publishes.any(func(x exchange) bool { return x.at > killedAt }) {
			return false
		}
	}
	// If the link to Postgres failed before any publish, an interrupted transaction may have removed the row.
	return len(p.t.publishes) > 0 || history.ServerOf(p.fault.Fault.On) != faults.Postgres
}

// claimNeverExpires reports whether the row was updated once before the connections broke, and is still pending while polls find nothing.
func (p publisherChecks) claimNeverExpires() bool {
	t := p.t
	e := t.firstFault(p.role, faults.KindsWhere(func(f faults.Traits) bool { return f.BreaksConnections })...)
	if len(p.rowUpdates) != 1 || e == nil || p.lastUpdate.At > e.At {
		return false
	}
	// A relay that has not reached the broker since the fault may still be working on the row.
	stillRetrying := history.ServerOf(e.Fault.On) == faults.Broker && t.exchanges.noReplySince(e.Fault.On, e.At)
	return t.ledgers.pending != nil && *t.ledgers.pending > 0 && t.drain.Polls > 0 && !stillRetrying
}

// skippedLateCommit reports whether, without a fault, the publisher went on polling and never touched a row that another order overtook.
func (p publisherChecks) skippedLateCommit() bool {
	t := p.t
	polled := t.drain.Polls > 0 || t.exchanges.any(func(x exchange) bool {
		return x.ArrivedFrom(p.role) && x.at > t.orderCommit.At && x.ReplyDelivered() && x.isStatement(label.Select)
	})
	return len(t.faults) == 0 && t.overtakingOrder() != "" && len(t.orderCommit.Changes()) > 1 &&
		len(p.rowUpdates)+len(t.publishes) == 0 && !t.exchanges.usesReplication() && polled
}

// confirmedPosition reports whether the relay read the order from its slot, and confirmed a position after the start of the order's commit.
func (p publisherChecks) confirmedPosition() bool {
	t := p.t
	i := slices.IndexFunc(t.exchanges, func(x exchange) bool {
		return x.sentLabel == label.XLogData && x.Arrival() != nil && slices.Contains(x.sent.Orders, t.order)
	})
	if i < 0 || p.fault == nil || len(p.rowUpdates) > 0 || p.createdSlotLate() {
		return false
	}
	commitStart := cmp.Or(t.exchanges[i].sent.Position, t.orderCommit.Position-1) // some plugins give no position
	return t.exchanges.any(func(x exchange) bool {
		return x.sentLabel == label.Status && x.Arrival() != nil && x.sent.Position > commitStart
	})
}

func (p publisherChecks) createdSlotLate() bool {
	return p.t.exchanges.any(func(x exchange) bool {
		return x.sentLabel.CreatesSlot() && x.Succeeded() && x.at > p.t.orderCommit.At && !x.finalLabel.Idle()
	})
}

// readsLateSlot reports whether the relay reads a slot that it created after the order's commit.
// Until it starts to read, the relay may still be copying the older rows.
func (p publisherChecks) readsLateSlot() bool {
	return p.createdSlotLate() && p.t.exchanges.any(func(x exchange) bool {
		return x.sentLabel == startReplication && x.at > p.t.orderCommit.At && x.Succeeded()
	})
}

// droppedAsDuplicate reports whether the broker acknowledged the order's event with the position of another order's message.
//
// The rule no-lost-event has a similar check that decides whether the broker is to blame. That check also counts
// messages that are not events or belong to the same order, and trusts no position after a crash of the broker.
func (p publisherChecks) droppedAsDuplicate() bool {
	return p.t.publishes.any(func(x exchange) bool {
		return x.Succeeded() && slices.ContainsFunc(p.t.ledgers.log, func(m history.Message) bool {
			ack := x.Answer.Wire
			return m.Order != p.t.order && (ack.Stored != "" && m.Stored == ack.Stored || ack.Position != 0 && m.Position == ack.Position)
		})
	})
}

// stoppedPolling reports whether the relay was cut off, and got no reply during the second half of the wait.
func (p publisherChecks) stoppedPolling() bool {
	t := p.t
	return t.firstFault(faults.Relay, faults.Cut) != nil && !t.exchanges.usesReplication() &&
		t.exchanges.noReplySince(string(faults.Relay)+".", t.endedAt-t.drain.Time/2)
}

// publishedOutOfOrder reports whether an earlier order of the same customer was first published after this one.
func (p publisherChecks) publishedOutOfOrder() bool {
	t, customers := p.t, map[string]string{}
	for _, e := range t.view.Calls {
		customers[e.Call.Order] = e.Call.Customer
	}
	return len(t.publishes) > 0 && slices.ContainsFunc(t.view.Trial.Orders, func(other string) bool {
		first := slices.IndexFunc(t.exchanges, func(x exchange) bool { return x.sentLabel == label.Publish && x.names(other) })
		return customers[other] == customers[t.order] && first >= 0 && t.exchanges[first].at > t.publishes[0].at &&
			t.anyCommit(func(c history.Transaction) bool { return c.Names(other) && c.At < t.orderCommit.At })
	})
}

// republishedWithNewID reports whether the order has more event ids in the broker's log than in the fault-free run.
func (p publisherChecks) republishedWithNewID() bool {
	ids, _ := p.t.ledgers.eventIDs(p.t.order)
	baseline := p.t.view.Trial.Baseline
	return baseline != nil && len(ids) > max(1, baseline.Events[p.t.order]) && p.fault != nil
}
