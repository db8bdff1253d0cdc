package story

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/loss"
)

const stoppedAfterRestart = "stopped-after-restart"

func stoppedAfterRestartCause() Cause {
	return Cause{stoppedAfterRestart, "After the restart of a server the role keeps running, but does not take up its work again.",
		"Treat a server's shutdown like any broken connection: connect and subscribe again, or exit the process."}
}

func notMadeAgainCause(noun brokers.Noun) Cause {
	return Cause{"not-made-again", fmt.Sprintf("A queue or a subscription is gone after the %s's restart, and the running process does not create it again.", noun),
		"Declare the queue, its bindings and the subscription after every new connection. Make them durable, so that they miss no event meanwhile."}
}

// describeRestart returns a phrase that says what a restart did to its server.
func describeRestart(plan faults.Fault) string {
	text := "was shut down in order and started again"
	if plan.By == faults.SIGKILL {
		text = "was killed and started again"
	}
	switch {
	case plan.For > 0:
		return fmt.Sprintf("%s %v later", text, plan.For)
	case plan.Lasts != "":
		return text + " after " + string(plan.Lasts)
	}
	return text
}

// subjectOf returns the name of what a fault acted on, as the subject of a sentence.
func subjectOf(f *history.Fault, v *history.View) string {
	return cmp.Or(map[faults.Server]string{faults.Postgres: v.Database.Noun, faults.Broker: history.NounOf(v.Trial, faults.Broker).The()}[f.Server()], history.InstanceOf(f.On))
}

// restartChecks holds the checks for bugs in how a role gets over the restart of a server.
type restartChecks struct {
	trace  *orderTrace
	probes probeResults
}

// lastRestart returns the reading that was taken when a server last came back, or nil.
func (r restartChecks) lastRestart() *history.Event {
	for _, e := range slices.Backward(r.trace.view.Readings(history.LedgerRestart)) {
		if e.Ledger.Restart != nil {
			return e
		}
	}
	return nil
}

// hasOutlived reports whether a process of the role ran from before the event until the end of the wait.
func (r restartChecks) hasOutlived(role faults.Role, e *history.Event) bool {
	return slices.ContainsFunc(r.trace.view.ProcessRuns, func(run history.ProcessRun) bool {
		return history.GuestsOf(r.trace.view.Trial).Runs(run.Instance, role) && r.trace.hasLastedSince(run, e)
	})
}

// stoppedWorking reports whether the owing role was idle from a server's restart until a probe restarted the role. A role
// that is refused again and again has another bug.
func (r restartChecks) stoppedWorking() bool {
	t, restart := r.trace, r.lastRestart()
	if restart == nil || !r.probes.cameAfterRestart() || !r.hasOutlived(t.owingRole, restart) || t.view.FiredFaults[len(t.view.FiredFaults)-1].Seq > restart.Seq {
		return false
	}
	return !t.exchanges.Any(func(x *history.Exchange) bool {
		return x.Role() == t.owingRole && x.First.Seq > restart.Seq && (isPublish(x) || x.SentKind().SettlesDelivery() || x.Refused() && x.SentAt() > t.secondHalfOfWait())
	})
}

// addNoticeTo quotes the notice that the owing role got from the server, if it got one.
func (r restartChecks) addNoticeTo(cause *Cause) {
	restart := r.lastRestart()
	for _, e := range slices.Backward(r.trace.view.Events[:restart.Seq]) {
		if w := e.Wire; w != nil && w.Notice != "" && history.GuestsOf(r.trace.view.Trial).IsLinkBetween(w.Link, r.trace.owingRole, restart.Ledger.Restart.Server) {
			cause.What += fmt.Sprintf(" The server had announced its shutdown with %q.", w.Notice)
			return
		}
	}
}

// isSubscriptionMissing reports whether the broker's restart removed a queue or a consumer that was not back by the end of
// the wait, while the consumers' process went on. The argument isOwn selects the names that matter.
func (r restartChecks) isSubscriptionMissing(isOwn func(name string) bool) bool {
	t, restart := r.trace, r.lastRestart()
	if restart == nil || restart.Ledger.Restart.Server != faults.Broker || !r.hasOutlived(faults.Consumer, restart) {
		return false
	}
	before, after := 0, -1
	for _, e := range t.view.Readings(history.LedgerBroker) {
		count := len(slices.DeleteFunc(slices.Clone(e.Ledger.Broker), func(b history.Backlog) bool { return !isOwn(b.Consumer) }))
		switch {
		case e.Seq < restart.Seq:
			before = count
		case !e.Ledger.Final:
			after = max(after, count)
		}
	}
	hasLostQueue := slices.ContainsFunc(restart.Ledger.Restart.Losses, func(l loss.Loss) bool { return l.Kind == loss.Queue && isOwn(l.Name) })
	return after >= 0 && after < before || after <= 0 && hasLostQueue
}

// hasNoSubscriptionLeft reports whether the consumer lacks its effect, and the broker no longer knows the consumer.
func (r restartChecks) hasNoSubscriptionLeft(c consumerChecks) bool {
	return c.lacksOutput && r.isSubscriptionMissing(func(name string) bool { return name == c.name || !slices.Contains(r.trace.view.Trial.Consumers, name) })
}

// hasNoQueueLeft reports whether the order's event was published after the broker's restart, and found no queue.
func (r restartChecks) hasNoQueueLeft() bool {
	t := r.trace
	return r.isSubscriptionMissing(func(string) bool { return true }) &&
		slices.ContainsFunc(t.view.LatestReading(history.LedgerLog).Unroutable, func(m history.Message) bool { return m.Order == t.order }) &&
		!t.exchanges.Any(func(x *history.Exchange) bool {
			return x.SentKind() == label.KindQueueBind && x.First.Seq > r.lastRestart().Seq
		})
}
