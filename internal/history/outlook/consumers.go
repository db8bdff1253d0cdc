package outlook

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// consumers tracks the consumers' connections to the broker, their deliveries, and the forced redeliveries.
type consumers struct {
	guests              history.Guests
	connsByInstance     map[string]*brokerConns
	lastAckAtByInstance map[string]time.Duration
	// isRead has the broker's names for the queues from which a consumer has got a message.
	isRead         map[string]bool
	lastDeliveryAt time.Duration
	// lastEventAt leaves out the deliveries of other messages, such as the heartbeats that Celery's workers send each other.
	lastEventAt time.Duration
	lastFaultAt time.Duration
	statements  polls
	requeues    requeues
	// lastRowsAt is when a statement of a consumer last returned or changed rows of a table.
	lastRowsAt time.Duration
	// applyDelay is the time from a consumer's acknowledgement to its effect in the fault-free run. It is 0 unless
	// the consumers apply events from an inbox table.
	applyDelay time.Duration

	forcedRedeliveryAt time.Duration
	// shortenedAckTimeout is the longest acknowledgement timeout that a forced redelivery has cut short. A correct
	// consumer may rely on that timeout, so such a trial cannot prove that an effect is missing.
	shortenedAckTimeout time.Duration
}

type brokerConns struct {
	openedAtByOpenConn map[int]time.Duration
	openedAt           []time.Duration // of all connections, in order
}

func newConsumers() consumers {
	return consumers{
		statements: newPolls(), requeues: requeues{}, connsByInstance: map[string]*brokerConns{}, lastAckAtByInstance: map[string]time.Duration{},
		isRead: map[string]bool{},
	}
}

func (c *consumers) observe(e *history.Event) {
	c.requeues.observe(e)
	if p := e.Process; p != nil && p.What == history.ProcessStarted && c.connsByInstance[p.Instance] != nil {
		clear(c.connsByInstance[p.Instance].openedAtByOpenConn) // the dead process's connections may linger
	}
	if e.Fault != nil && c.guests.Runs(e.Fault.On, faults.Consumer) {
		c.lastFaultAt = e.At
	}
	if e.Process != nil || e.Fault != nil || e.Stall != nil {
		c.statements.interrupt("")
	}
	w := e.Wire
	if w != nil && w.What == history.WireReply && c.guests.IsLinkBetween(w.Link, faults.Consumer, faults.Postgres) {
		c.observeStatement(e.At, w)
	}
	if w == nil || !c.guests.IsLinkBetween(w.Link, faults.Consumer, faults.Broker) {
		return
	}
	instance := history.InstanceOf(w.Link)
	if c.connsByInstance[instance] == nil {
		c.connsByInstance[instance] = &brokerConns{openedAtByOpenConn: map[int]time.Duration{}}
	}
	switch conns := c.connsByInstance[instance]; {
	case w.What == history.WireOpen:
		conns.openedAtByOpenConn[w.Conn], conns.openedAt = e.At, append(conns.openedAt, e.At)
	case w.What == history.WireClose:
		delete(conns.openedAtByOpenConn, w.Conn)
	case w.What == history.WirePush:
		if c.lastDeliveryAt, c.isRead[w.Consumer] = e.At, true; w.EventID+w.Order != "" {
			c.lastEventAt = e.At
		}
	case label.KindOf(w.Label) == label.KindAck:
		c.lastAckAtByInstance[instance] = e.At
	}
}

func (c *consumers) observeStatement(at time.Duration, reply *history.Wire) {
	c.statements.add(at, reply) // unlike a relay's, a consumer's handshakes count too
	if reply.Rows > 0 && label.Of(reply.Label).HasObject() {
		c.lastRowsAt = at
	}
}

func (c *consumers) observeForcedRedelivery(at time.Duration, broker history.Ledger, isShortcut bool) {
	if c.forcedRedeliveryAt = at; isShortcut {
		c.shortenedAckTimeout = max(c.shortenedAckTimeout, broker.AckTimeout, broker.Backoff)
	}
}

// connectedAt returns the first time, not before since, at which the instance had a connection to the broker.
func (c *consumers) connectedAt(instance string, since time.Duration) (at time.Duration, found bool) {
	conns := c.connsByInstance[instance]
	if conns == nil {
		return 0, false
	}
	for _, openedAt := range conns.openedAtByOpenConn {
		if openedAt <= since {
			return since, true
		}
	}
	if next, _ := slices.BinarySearch(conns.openedAt, since); next < len(conns.openedAt) {
		return conns.openedAt[next], true
	}
	return 0, false
}

// consumersAvailableSince returns when the target was healthy and every consumer had connected to the broker. A
// consumer that does not connect counts as available after a timeout, so the result may lie in the future.
func (f *Fold) consumersAvailableSince(now time.Duration) time.Duration {
	healthy := f.health.healthySince(now, f.Limits.DryRun)
	since := f.calmSince(now)
	if f.receiver != nil {
		return since // such a consumer is available when it is ready
	}
	for _, p := range f.health.running(faults.Consumer) {
		at, isConnected := f.consumers.connectedAt(p.instance, healthy)
		switch {
		case isConnected:
		case p.hasConnected:
			at = healthy + reconnectTime
		default:
			at = f.health.atWorkSince(faults.Consumer)
		}
		since = max(since, at)
	}
	return since
}

// ShouldForceRedelivery reports whether the broker should now redeliver the unacknowledged messages, without waiting
// for the consumers' whole acknowledgement timeout. That is due once after each fault or restart, when the consumers
// have done nothing for a moment. If duringFault is true, the harness awaits the redelivery before it ends a fault.
func (f *Fold) ShouldForceRedelivery(now time.Duration, duringFault bool) bool {
	broker := &f.ledgers.broker
	isUnacked := slices.ContainsFunc(broker.Broker, func(b history.Backlog) bool { return !b.Abandoned && b.Unacked > 0 })
	// After an extra order or a restart the trial has its verdict, and only looks for the outcome.
	isAllowed := f.Limits.HasFaults && !f.Limits.FullAckTimeout || f.firstExperiment() != nil
	if !isAllowed || !isUnacked || broker.AckTimeout <= shortAckTimeout || f.consumers.forcedRedeliveryAt > f.health.disturbedAt {
		return false
	}
	since := f.health.healthySince(now, false)
	if duringFault {
		since = max(f.health.disturbedAt, f.health.lastStallEnd)
	}
	return now-max(since, f.ledgers.consumersChangedAt) >= ForcedRedeliveryDelay
}

// mustBeClaimed reports whether a consumer has got a message that no timer of the broker redelivers.
func (l *ledgers) mustBeClaimed() bool {
	return slices.ContainsFunc(l.broker.Broker, func(b history.Backlog) bool { return b.Untimed && b.Unacked > 0 })
}

// hasDelayedRetry reports whether a job may wait for its next attempt after a consumer's fault. A queue that nobody reads has no such
// job, and a trial cannot wait for one that is due much later.
func (f *Fold) hasDelayedRetry(now time.Duration) bool {
	broker, longest := &f.ledgers.broker, LongestRealWait
	if f.clock.isSkipping(now) {
		longest = LongestLease
	}
	isWaiting := func(b history.Backlog) bool { return b.Untimed && b.Pending > 0 && f.consumers.isRead[b.Consumer] }
	mayBeDue := broker.Delay > 0 && broker.Delay <= longest && now < f.ledgers.consumersChangedAt+broker.Delay
	return f.consumers.lastFaultAt > f.segmentAt && mayBeDue && slices.ContainsFunc(broker.Broker, isWaiting)
}

// timeToBrokersRetry returns how long a timer of the broker may hold back a message that a consumer has put off after its fault. The effect
// may be there already, and only the retry shows whether the consumer repeats it.
func (f *Fold) timeToBrokersRetry() time.Duration {
	broker := &f.ledgers.broker
	if f.consumers.lastFaultAt <= f.segmentAt || broker.Delay > LongestRealWait || !history.HoldsTimedMessage(broker.Broker) {
		return 0
	}
	return broker.Delay
}

// timeToTakeOver returns how long the consumers may need to fetch back such a message. The harness cannot do that for them, and only the
// second delivery shows whether they apply it twice.
func (f *Fold) timeToTakeOver(now time.Duration) time.Duration {
	if mayReturn := f.ledgers.mustBeClaimed() || f.hasDelayedRetry(now); !f.Limits.HasFaults || !mayReturn {
		return 0
	}
	switch {
	case f.Limits.Stated || f.consumers.lastFaultAt <= f.segmentAt:
		return min(f.ledgers.broker.Delay, LongestRealWait)
	case f.clock.isSkipping(now):
		return LongestLease
	}
	return claimTime
}
