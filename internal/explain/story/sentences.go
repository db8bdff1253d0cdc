package story

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/properties"
)

// narrator writes the sentences of a story.
type narrator struct {
	trace  *orderTrace
	checks causeChecks
	// violationSummary is the checker's own sentence about the violation.
	violationSummary string
}

// orderSentence says whether and when the order was committed.
func (n narrator) orderSentence() string {
	t := n.trace
	committed, answer := t.ledgers.isCommitted[t.order], t.view.Answer(t.order)
	switch {
	case t.order == "", t.property == properties.EventInTransaction:
		return ""
	case t.property == properties.OneEventPerChange && len(t.view.TransactionsOf(t.order)) > 0:
		c := t.view.TransactionsOf(t.order)[0]
		return fmt.Sprintf("The request %s committed at %s (%s).", t.order, timestamp(c.At), t.describeChanges(c.Commit))
	case t.property == properties.OneEventPerChange:
		return ""
	case !committed && t.view.IsUndone(t.order):
		return t.order + " was committed on the old primary, and never reached the standby."
	case t.isGhostOfLaterChange():
		return t.order + " committed only some of its changes."
	case t.property == properties.NoGhostEvent && n.checks.app.committedRowBeforePublish():
		c := t.orderCommits[0]
		return fmt.Sprintf("%s was never committed, but %s committed %s for it at %s.", t.order, c.CommittedBy.Instance(), history.DescribeChanges(c.Commit), timestamp(c.At))
	case !committed && answer != nil && answer.Answer.Outcome == history.Failed && firstLine(answer.Answer.Error) != "":
		return fmt.Sprintf("%s was never committed (the app's answer: %s).", t.order, firstLine(answer.Answer.Error))
	case !committed:
		return t.order + " was never committed."
	case len(t.orderCommits) > 0:
		return fmt.Sprintf("%s was committed at %s (%s).", t.order, timestamp(t.orderCommit.At), t.describeChanges(t.orderCommit.Commit))
	}
	return t.order + " was committed."
}

// faultSentence describes the first fault that may have harmed the order, and the affected instance's last action
// before that fault.
func (n narrator) faultSentence(actions, processActions []action) string {
	t := n.trace
	if len(t.faults) == 0 {
		return n.noFaultSentence(processActions)
	}
	first, last, earliest := t.faults[0], t.faults[len(t.faults)-1], t.view.FiredFaults[0]
	who, lastEffect := subjectOf(first.Fault, t.view), ""
	for _, a := range actions {
		if a.Who == who && a.serverChange != "" && a.At <= first.At {
			if lastEffect = ", after it had " + a.serverChange; strings.HasSuffix(a.Text, replyLostSuffix) && faults.Kind(first.Fault.Do) != faults.Kill {
				lastEffect += " but before it got the reply"
			}
		}
	}
	opening := "At"
	if t.ledgers.isCommitted[t.order] && first.At < t.orderCommit.At {
		opening = "Before that, at"
	}
	text := fmt.Sprintf("%s %s %s %s%s", opening, timestamp(first.At), who, describeFault(first.Fault, t.view), lastEffect)
	if last != first {
		text += fmt.Sprintf("; at %s %s %s", timestamp(last.At), subjectOf(last.Fault, t.view), describeFault(last.Fault, t.view))
	}
	if earliest.At < min(first.At, t.orderRequestedAt) {
		text += fmt.Sprintf("; earlier, at %s, %s %s", timestamp(earliest.At), subjectOf(earliest.Fault, t.view), describeFault(earliest.Fault, t.view))
	}
	return text + "."
}

// noFaultSentence says what else happened in a trial in which no fault harmed the order.
func (n narrator) noFaultSentence(processActions []action) string {
	t, text := n.trace, "Nothing crashed and no connection broke"
	if i := slices.IndexFunc(processActions, func(a action) bool { return a.Text == restartText || a.Text == stoppedForBacklogText }); i >= 0 {
		text = "No fault fired, but " + processActions[i].Who + " " + processActions[i].Text
	}
	text += describeSetup(t.view.Trial)
	if other := t.otherOrderCommittedEarlier(); other != "" && n.checks.operation.raceSentence() == "" {
		text += fmt.Sprintf("; %s committed while the transaction of %s was open", other, t.order)
	}
	if len(t.view.Trial.Faults) > 0 && len(t.view.FiredFaults) == 0 {
		text += "; the planned fault had not fired, so a timeout or a race in the target itself caused this"
	}
	return text + "."
}

// outcomeSentence says what is wrong at the end of the trial.
func (n narrator) outcomeSentence() string {
	t, publisher, consumer := n.trace, n.checks.publisher, n.checks.consumer
	lost := t.property == properties.NoLostEvent
	switch {
	case t.state != nil:
		return n.stateSentence()
	case t.property == properties.OKMeansCommitted:
		return n.answerSentence()
	case t.property == properties.EventInTransaction:
		return "But " + n.violationSummary + "."
	case t.cameInTheEnd && len(n.checks.probes.list) == 0:
		return "In the end " + n.violationSummary + "."
	case t.cameInTheEnd:
		return n.delaySentence()
	case lost && publisher.inCrashLoop():
		return fmt.Sprintf("From then on %s exited after every start, and %s's event never arrived.", t.drain.Looping, t.order)
	case consumer.inCrashLoop():
		return fmt.Sprintf("From then on %s exited after every start, and %s.", t.drain.Looping, n.violationSummary)
	case lost && publisher.droppedAsDuplicate():
		return fmt.Sprintf("%s's event was published, but the %s dropped it as a duplicate of another event.", t.order, t.view.Noun)
	case lost && (!t.ledgers.hasEvent(t.order) || t.drain.Basis != history.BasisComplete):
		return n.lossSentence()
	case t.isGhostOfLaterChange():
		return "But an event about one of the others " + t.view.Noun.IsInLog() + "."
	case t.property == properties.NoGhostEvent && t.handler != "":
		return "But the handler " + t.handler + " left an effect for " + t.order + "."
	case t.property == properties.NoGhostEvent && !t.ledgers.hasEvent(t.order) && t.view.Trial.Destination != "":
		return "But " + t.order + "'s event was sent, and only " + t.view.Noun.The() + "'s error kept it from being accepted."
	case t.property == properties.NoGhostEvent:
		return "But " + t.order + "'s event" + t.ledgers.describeTypes(t.order) + " " + t.view.Noun.IsInLog() + "."
	case t.property == properties.AppliedOnce && consumer.name != "" && len(consumer.deliveries) > 0:
		applied := "did not apply it"
		if call := consumer.missingCall(); call != "" {
			applied = fmt.Sprintf("never completed %q", call)
		} else if consumer.effectCount > 0 {
			applied = "applied it " + formatRepeatCount(consumer.effectCount)
		}
		who := consumerCalled(consumer.name)
		if consumer.standIn != "" {
			who += " shares its queue with the " + eventpath.DescribeConsumer(consumer.standIn) + ". Together they"
		}
		return fmt.Sprintf("The %s received the event %s and %s.", who, formatRepeatCount(len(consumer.deliveries)), applied)
	}
	return "In the end " + n.violationSummary + "."
}

// stateSentence says what the consumer did wrong, if that is known, and which rows differed afterwards.
func (n narrator) stateSentence() string {
	const maxRows = 3
	t, m := n.trace, n.trace.mistake
	text := map[history.MistakeKind]string{
		history.AppliedTwice:    "The consumer received the event of " + m.Order + " again, and changed the same tables again",
		history.AppliedStale:    "The consumer applied the event of " + m.Order,
		history.AckedNotApplied: "The consumer acknowledged the event of " + m.Order + ", and committed nothing for it",
	}[m.Kind]
	if m.NewerOrder != "" {
		text += " after the newer event of " + m.NewerOrder
	}
	if t.inCrashLoop(t.owingRole) {
		text = "From then on " + t.drain.Looping + " exited after every start"
	}
	if text != "" {
		text += ". "
	}
	return fmt.Sprintf("%sAt %s the state differed: %s.", text, timestamp(t.drainEndedAt), strings.Join(t.state.DescribeDifference(maxRows), "; "))
}

// lossSentence says how long the harness waited for a lost event, and what the outbox held then.
func (n narrator) lossSentence() string {
	t, text := n.trace, n.trace.order+"'s event"+n.trace.describeMissingTypes()+" did not arrive"
	if t.handler != "" {
		text = "The handler " + t.handler + " left no effect for " + t.order
	} else if t.ledgers.hasEvent(t.order) {
		text = "Not all of " + t.order + "'s events arrived"
	}
	text += fmt.Sprintf(" within %v, with everything running", t.drain.Time.Round(100*time.Millisecond))
	if t.drain.Polls > 1 && !t.exchanges.UseReplication() {
		text += fmt.Sprintf(" and %d polls", t.drain.Polls)
	}
	if t.ledgers.nothingPending() {
		text += "; nothing is pending"
	} else if t.ledgers.pendingCount != nil && t.view.Trial.Route != "" {
		text += fmt.Sprintf("; rows still pending: %d", *t.ledgers.pendingCount)
	} else if t.ledgers.pendingCount != nil {
		text += fmt.Sprintf("; the pending query still returns %d", *t.ledgers.pendingCount)
	}
	return text + "."
}

// missingEventSentence tells the events of an order apart, if only some of them are lost. The id of a lost event is
// known only if a proxy saw its publish.
func (n narrator) missingEventSentence() string {
	t := n.trace
	arrived, _ := t.ledgers.eventIDs(t.order)
	if t.property != properties.NoLostEvent || t.cameInTheEnd || len(arrived) == 0 || arrived[""] {
		return ""
	}
	missing, sender := map[string]bool{}, string(t.owingRole)
	for _, x := range t.publishes {
		for _, e := range x.Message().Carried() {
			if e.Order == t.order && e.EventID != "" && !arrived[e.EventID] {
				missing[e.EventID], sender = true, t.senderOf(x)
			}
		}
	}
	describe := func(ids map[string]bool) string {
		list := firstLine(strings.Join(slices.Sorted(maps.Keys(ids)), ", "))
		if len(ids) == 1 {
			return "the event " + list
		}
		return "the events " + list
	}
	text := fmt.Sprintf("Of %s, %s only %s", t.order, t.view.Noun.LogHolds(), describe(arrived))
	if len(missing) > 0 {
		text += fmt.Sprintf("; it lacks %s, which the %s tried to publish", describe(missing), sender)
	}
	return text + "."
}

func (t *orderTrace) senderOf(publish *history.Exchange) string {
	if publish.Role() == faults.Consumer {
		return eventpath.DescribeConsumer(publish.Program())
	}
	return string(publish.Role())
}

// delaySentence says what was still missing when the harness began to probe, although it came in the end.
func (n narrator) delaySentence() string {
	t, consumer := n.trace, n.checks.consumer
	event := "the event"
	if t.order != "" {
		event = t.order + "'s event"
	}
	// The event may come while the harness prepares the probe that it has chosen.
	lastSeenMissing := min(t.drainEndedAt, cmp.Or(n.checks.probes.list[0].Decided.At, t.drainEndedAt))
	text := "At " + timestamp(lastSeenMissing) + " "
	switch {
	case consumer.name == "":
		text += event + " was still waiting"
		if pending := t.ledgers.pendingCount; pending != nil && *pending > 0 {
			text += fmt.Sprintf(", and the pending query returned %d", *pending)
		}
	case len(consumer.deliveries) > 0:
		text += fmt.Sprintf("the %s had received %s %s and not yet applied it", consumerCalled(consumer.name), event, formatRepeatCount(len(consumer.deliveries)))
	default:
		text += fmt.Sprintf("the %s had not yet applied %s", consumerCalled(consumer.name), event)
	}
	if consumer.wasRemovedByBroker() {
		text += fmt.Sprintf("; the %s no longer knew that consumer", t.view.Noun)
	}
	return text + "."
}

func formatRepeatCount(n int) string {
	return cmp.Or(map[int]string{1: "once", 2: "twice"}[n], fmt.Sprintf("%d times", n))
}

func timestamp(at time.Duration) string { return fmt.Sprintf("+%d ms", at.Milliseconds()) }

// firstLine shortens a text from a target or a server to the start of its first line.
func firstLine(text string) string {
	const maxBytes = 120
	text, _, _ = strings.Cut(text, "\n")
	if len(text) > maxBytes {
		return strings.ToValidUTF8(text[:maxBytes], "") + "..."
	}
	return text
}

// consumerCalled leaves out the name of a consumer that has only that of its role.
func consumerCalled(name string) string {
	if name == string(faults.Consumer) {
		return name
	}
	return "consumer " + name
}
