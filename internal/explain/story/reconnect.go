package story

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

const notSubscribedAgain = "not-subscribed-again"

// reconnectChecks holds the checks for a process that outlives a broken connection, and does not replace it.
type reconnectChecks struct {
	publisher publisherChecks
	consumer  consumerChecks
	probes    probeResults
}

func (c reconnectChecks) causeRules(noun brokers.Noun, database string) []causeRule {
	const lost, once = properties.NoLostEvent, properties.AppliedOnce
	keptConnection := Cause{"database-not-reconnected", "After its connection to " + database + " breaks, the consumer keeps getting the message, but never connects again.",
		"Take a connection from a pool for each message, or connect again after an error."}
	return []causeRule{
		{lost, c.appStoppedPublishing, publishingStopped()},
		{once, c.neverSubscribesAgain, Cause{notSubscribedAgain,
			fmt.Sprintf("After its connection to the %s ends, the consumer keeps running, but does not subscribe again until it is restarted.", noun),
			"When the connection or the channel closes, open a new one and subscribe again. Or exit the process."}},
		{once, c.keepsBrokenDatabaseConnection, keptConnection},
	}
}

func (c reconnectChecks) closedChannelRule(noun brokers.Noun) causeRule {
	return causeRule{properties.NoLostEvent, c.keepsClosedChannel, Cause{"channel-not-reopened",
		fmt.Sprintf("After its connection to the %s breaks, the publisher keeps reading the outbox, but opens no new connection or channel until it is restarted.", noun),
		"Before each publish, replace a connection or a channel that is closed, in a loop that no error ends. Or exit the process when it closes."}}
}

func publishingStopped() Cause {
	return Cause{"publishing-stopped", "After a broken connection the relay keeps running, but publishes nothing until it is restarted.",
		"Do not let an error end the task that publishes. Connect again and go on, or exit the process when that task ends."}
}

// breaksLink reports whether the fault ends the link's connections in a way that the client notices.
func breaksLink(f *history.Fault, link string) bool {
	return f.Interrupts(link) && (faults.Kind(f.Do) == faults.Cut || f.InterruptedServer() != "")
}

// hasRunSince reports whether one process of the instance ran from before the event until the end of the wait.
func (t *orderTrace) hasRunSince(instance string, e *history.Event) bool {
	return slices.ContainsFunc(t.view.ProcessRuns, func(run history.ProcessRun) bool { return run.Instance == instance && t.hasLastedSince(run, e) })
}

func (t *orderTrace) hasLastedSince(run history.ProcessRun, e *history.Event) bool {
	return run.Started.Seq < e.Seq && (run.Ended == nil || run.Ended.At >= t.drainEndedAt)
}

// survivedCut returns the last cut between the role and the server if the process has outlived it, or nil.
func (t *orderTrace) survivedCut(role faults.Role, server faults.Server) *history.Event {
	for _, e := range slices.Backward(t.faults) {
		if faults.Kind(e.Fault.Do) == faults.Cut && history.GuestsOf(t.view.Trial).IsLinkBetween(e.Fault.On, role, server) && t.hasRunSince(history.InstanceOf(e.Fault.On), e) {
			return e
		}
	}
	return nil
}

// needsRestartToPublish reports whether nothing was published between the event and a restart, not even for a probe's
// order, and something was published after it.
func (c reconnectChecks) needsRestartToPublish(since *history.Event) bool {
	restart := slices.IndexFunc(c.probes.list, func(p probe) bool { return p.Kind == history.ProbeRestart })
	next := c.publisher.trace.whole.ExchangesAsSent().First(func(x *history.Exchange) bool {
		return isPublish(x) && x.ArrivedFrom(c.publisher.role) && x.First.Seq > since.Seq
	})
	return restart >= 0 && next != nil && next.SentAt() > c.probes.list[restart].at
}

func (c reconnectChecks) keepsClosedChannel() bool {
	p, t := c.publisher, c.publisher.trace
	cut := t.survivedCut(p.role, faults.Broker)
	if cut == nil || !c.needsRestartToPublish(cut) {
		return false
	}
	opening := label.Connect
	if t.exchanges.Any(func(x *history.Exchange) bool { return x.SentLabel() == label.ChannelOpen }) {
		opening = label.ChannelOpen
	}
	lastOpening := t.exchanges.Last(func(x *history.Exchange) bool {
		return x.LinkName == cut.Fault.On && x.SentLabel() == opening && x.Succeeded()
	})
	return lastOpening != nil && lastOpening.First.Seq < cut.Seq && t.exchanges.Any(func(x *history.Exchange) bool {
		return x.ArrivedFrom(p.role) && p.usesOutboxTable(x) && x.SentAt() > t.secondHalfOfWait()
	})
}

// appStoppedPublishing is [recoveryChecks.publishesOnlyAfterRestart] for a relay inside the app.
func (c reconnectChecks) appStoppedPublishing() bool {
	cut := c.publisher.trace.firstFault(faults.App, faults.Cut)
	if cut == nil || c.publisher.role != faults.App {
		return false
	}
	return c.probes.cameAfterRestart() && c.needsRestartToPublish(cut) && !slices.ContainsFunc(c.probes.list, func(p probe) bool { return p.wasNotTaken })
}

// neverSubscribesAgain reports whether the last connection on which the consumer asked for messages has ended, by a cut or
// by the consumer's own reaction to an error.
func (c reconnectChecks) neverSubscribesAgain() bool {
	t := c.consumer.trace
	last := t.exchanges.Last(func(x *history.Exchange) bool {
		return x.Role() == faults.Consumer && slices.Contains([]label.Kind{label.KindSubscribe, label.KindPull, label.KindGet, label.KindDeliver}, x.SentKind())
	})
	if last == nil || !c.probes.cameAfterRestart() || t.view.Trial.CallsConsumer() {
		return false
	}
	return t.hasRunSince(last.Instance(), last.First) && slices.ContainsFunc(t.view.Events, func(e history.Event) bool {
		isClosed := e.Wire != nil && e.Wire.What == history.WireClose && e.Wire.Conn == last.Conn
		return isClosed && e.At < t.secondHalfOfWait()
	})
}

func (c reconnectChecks) keepsBrokenDatabaseConnection() bool {
	t := c.consumer.trace
	cut := t.survivedCut(faults.Consumer, faults.Postgres)
	if cut == nil || !c.probes.cameAfterRestart() {
		return false
	}
	return t.exchanges.HaveNoReplySince(cut.Fault.On, cut.At) && c.consumer.deliveries.Any(func(x *history.Exchange) bool { return x.SentAt() > t.secondHalfOfWait() })
}
