package story

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// recoveryChecks holds the checks for bugs in how a publisher takes up its work again.
type recoveryChecks struct {
	publisher publisherChecks
	probes    probeResults
}

// anyAfter reports whether the publisher sent a request that meets the condition after an event.
func (r recoveryChecks) anyAfter(e *history.Event, condition func(*history.Exchange) bool) bool {
	return r.publisher.trace.exchanges.Any(func(x *history.Exchange) bool {
		return x.Role() == r.publisher.role && x.First.Seq > e.Seq && condition(x)
	})
}

func isPublish(x *history.Exchange) bool { return x.SentKind() == label.KindPublish }

// onlyWaitsForNotifications reports whether the publisher listens, did not look into the outbox in the second half of the
// wait, and sent the event when the next order woke it.
func (r recoveryChecks) onlyWaitsForNotifications() bool {
	p, t := r.publisher, r.publisher.trace
	return r.probes.cameWithNextOrder() &&
		t.exchanges.Any(func(x *history.Exchange) bool { return x.ArrivedFrom(p.role) && x.SentKind() == label.KindListen }) &&
		t.exchanges.Any(func(x *history.Exchange) bool { return x.ArrivedFrom(p.role) && p.usesOutboxTable(x) }) &&
		!t.exchanges.Any(func(x *history.Exchange) bool {
			return x.Role() == p.role && x.SentAt() > t.secondHalfOfWait() && p.usesOutboxTable(x)
		})
}

// listensAgainAfterCommit reports whether the publisher has subscribed to notifications after its broken connection, too late for the order,
// and has not looked into the outbox since.
func (r recoveryChecks) listensAgainAfterCommit() bool {
	p, t := r.publisher, r.publisher.trace
	cut := t.firstFault(faults.Relay, faults.Cut)
	if cut == nil || len(t.orderCommits) == 0 {
		return false
	}
	listen := t.exchanges.First(func(x *history.Exchange) bool {
		isLate := x.First.Seq > cut.Seq && x.SentAt() > t.orderCommit.At
		isListen := x.SentKind() == label.KindListen && x.Succeeded()
		return isLate && isListen && x.Role() == p.role
	})
	return listen != nil && (r.probes.cameWithNextOrder() || !r.anyAfter(listen.First, p.usesOutboxTable))
}

// publishesOnlyAfterRestart reports whether the relay neither published nor claimed the row between a broken connection
// and the restart that brought the event. Its other work, such as a metric or a leader's lease, may have gone on.
func (r recoveryChecks) publishesOnlyAfterRestart() bool {
	p, t := r.publisher, r.publisher.trace
	cut := t.firstFault(faults.Relay, faults.Cut)
	return cut != nil && r.probes.cameAfterRestart() && len(p.outboxRowUpdates) == 0 && !t.exchanges.UseReplication() && !r.anyAfter(cut, isPublish)
}

const taskFailed = "task-failed"

func taskFailedCause() Cause {
	return Cause{taskFailed, "Kafka Connect has marked the connector's task as FAILED. The worker keeps running, and does not restart the task.",
		"Watch GET /connectors/NAME/status, and restart a FAILED task automatically. Do not set errors.tolerance to all, which skips the event."}
}

func blockedForGood(noun brokers.Noun) Cause {
	return Cause{"blocked-for-good", fmt.Sprintf("After the %s has blocked its connection for a time, the role keeps running, but publishes nothing until it is restarted.", noun),
		"Publish again after connection.unblocked, and also on a new connection, which never gets that notice. Do not let a timeout end the task that publishes."}
}

// staysBlocked reports whether the publisher sent no event between the end of a block and the restart that brought the
// event. A block has no error, so the checks of errors cannot see it.
func (r recoveryChecks) staysBlocked() bool {
	return r.probes.cameAfterRestart() && slices.ContainsFunc(r.publisher.trace.view.Faults, func(f history.FaultRecord) bool {
		return f.Fired != nil && f.Healed != nil && history.RoleOf(f.On) == r.publisher.role && parseFault(f.Fired.Fault).With == brokers.Blocked &&
			!r.anyAfter(f.Healed, isPublish)
	})
}

// deletedPendingRow reports whether the publisher deleted the order's row while it was pending. The WAL does not say
// whose row was deleted, so no event at all may have been published since the order's commit.
func (r recoveryChecks) deletedPendingRow() bool {
	p, t := r.publisher, r.publisher.trace
	// After a broken connection to Postgres, the delete may be the rest of an interrupted transaction, and no cleanup.
	if e := t.firstFault(p.role, faults.Cut, faults.Silence); e != nil && history.ServerOf(e.Fault.On) != faults.Broker {
		return false
	}
	if count, _ := t.pendingCountAt(p.lastUpdate.At); count == 0 || t.hop.owesRow {
		return false
	}
	return t.ledgers.nothingPending() &&
		slices.ContainsFunc(p.lastUpdate.Changes(), func(c history.Changed) bool {
			return c.Kind == history.ChangeDelete && slices.Contains(p.outboxTables, c.Table)
		}) &&
		!t.exchanges.Any(func(x *history.Exchange) bool {
			isBeforeDelete := x.SentAt() > t.orderCommit.At && x.SentAt() < p.lastUpdate.At
			return isPublish(x) && x.Arrival() != nil && isBeforeDelete
		})
}

// waitsForLockOfDeadProcess reports whether a write to another table succeeded before the publisher was killed, and has
// changed no row ever since, while the publisher no longer looks into the outbox.
func (r recoveryChecks) waitsForLockOfDeadProcess() bool {
	p, t := r.publisher, r.publisher.trace
	kill := t.firstFault(p.role, faults.Kill)
	if kill == nil || t.exchanges.UseReplication() || r.anyAfter(kill, func(x *history.Exchange) bool { return p.usesOutboxTable(x) || isPublish(x) }) {
		return false
	}
	var lock label.Label
	readOutbox, attempts := false, 0
	for _, x := range t.exchanges {
		switch {
		case !x.ArrivedFrom(p.role) || !x.Succeeded():
		case x.First.Seq < kill.Seq && p.usesOutboxTable(x):
			readOutbox = true
		case x.First.Seq < kill.Seq && x.Answer.Wire.Write && x.Server() == faults.Postgres:
			lock = x.SentLabel()
		case x.First.Seq > kill.Seq && x.SentLabel() == lock && !x.Label.IsIdle():
			return false
		case x.First.Seq > kill.Seq && x.SentLabel() == lock:
			attempts++
		}
	}
	return readOutbox && lock != "" && attempts >= minRepeatedErrors
}
