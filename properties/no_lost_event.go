package properties

import (
	"fmt"
	"slices"
)

func noLostEvent() Rule {
	return Rule{
		Name:   NoLostEvent,
		Always: true,
		About: "Every committed order has at least one event in the broker's log. Where every order has the same number without " +
			"faults, it has all that come of its one commit, or else one for each of its rows in the outbox. An order counts as committed when any " +
			"reading of the trial shows its row, and as published when any reading of the log shows its event. A missing " +
			"event is a loss only when every fault was healed and either nothing was pending or ten times the promised " +
			"drain was spent in good health, or in a crash loop of the relay. An event that the broker acknowledged and no longer holds is the broker's " +
			"loss, and the verdict is unknown; one that it took for a repeat of another event, because both came " +
			"with one id or sequence number, is the target's.",
		judge: judgeLost,
	}
}

func judgeLost(ix *index) finding {
	var f finding
	for _, order := range ix.placed() {
		lacks := ix.lacks(order)
		if _, ok := ix.committed[order]; !ok {
			continue
		}
		if len(ix.byOrder[order]) > 0 && lacks == 0 {
			ix.judgeSwallowed(&f, order)
			continue
		}
		if why := ix.notLost(order); why != "" {
			f.unknown(fmt.Sprintf("the event of %s is missing, but %s", order, why))
			continue
		}
		summary := order + " was committed and its event never reached the broker's log"
		if lacks > 0 {
			summary = fmt.Sprintf("%s was committed and %d of its %d events never reached the broker's log", order, lacks, ix.owedEvents(order))
		}
		f.violations = append(f.violations, Violation{
			Summary:  summary,
			Order:    order,
			Evidence: ix.evidence(order, "", ix.lostFacts(order), ix.meanwhile(order)...),
		})
	}
	return f
}

// holds reports whether the log holds the events of the order that a publish carries.
func (ix *index) holds(x *exchange, order string) bool {
	return !slices.ContainsFunc(x.carries, func(c Carried) bool { return c.Order == order && !ix.logged(event{order, c.EventID}) })
}

// notLost says why a missing event is no proof of a loss by the target; empty
// when it is one.
func (ix *index) notLost(order string) string {
	if why := ix.notFound(order); why != "" {
		return why
	}
	switch {
	case ix.logLost:
		return ix.lostByLog()
	case ix.brokerLost(order) && ix.deleted() != "":
		return "the broker acknowledged it and does not hold it, and " + ix.deleted() + " may have asked for that"
	case ix.brokerLost(order):
		return "the broker acknowledged it and does not hold it: the broker's loss"
	}
	if why := ix.opaqueLinks("", "broker"); why != "" {
		return why + ", so the broker may have acknowledged it"
	}
	return ix.drained(order)
}

// notFound says why an order's event may be in the log all the same; empty when
// it is not.
func (ix *index) notFound(order string) string {
	switch {
	case ix.calls[order] == nil:
		return "the trial never placed it"
	case len(ix.unread) > 0:
		return "the log holds messages whose order could not be read: " + ix.unread[0].Unread
	case len(ix.byOrder) == 0 && ix.others > 0 && (ix.trial.Baseline == nil || ix.trial.Baseline.Events[order] == 0):
		return fmt.Sprintf("the when rule of the manifest leaves all %d messages of the log out", ix.others)
	case ix.final[LedgerLog] != nil && ix.final[LedgerLog].Ledger.Open:
		return "a transaction was still open at the broker, which shows nothing of what follows it"
	case len(ix.strangers) > 0:
		return "the log holds events whose orders are neither placed by the trial nor the ids of committed rows"
	}
	return ""
}

// brokerLost reports whether the broker confirmed an event of the order. A
// confirmation that names the place of another
// message is none: the broker took the event for a repeat of that one,
// because the publisher named it so. Nor did it lose what it had no queue for: that it
// confirms too, and gives it back to publishers that ask for that.
func (ix *index) brokerLost(order string) bool {
	confirmed := count(ix.publishesOf(order), func(x *exchange) bool {
		return (x.acknowledged() || x.member.stored() != nil) && !ix.holds(x, order) && ix.takenForRepeat(x, order) == ""
	})
	return confirmed > ix.unroutable[order]
}

func (ix *index) lostFacts(order string) []string {
	facts := []string{ix.committedFact(order), ix.logFact()}
	if lacks := ix.lacks(order); lacks > 0 {
		facts = append(facts, fmt.Sprintf("the log holds %d event ids of %s; without faults it holds %d of every order; where one may stand for another, event.when names those that are owed",
			ix.idsOfOrders()[order], order, ix.trial.Baseline.Each))
	}
	publishes := ix.publishesOf(order)
	for _, x := range publishes {
		if fact := ix.takenForRepeat(x, order); fact != "" {
			facts = append(facts, fact)
		}
		if x.aborted {
			facts = append(facts, fmt.Sprintf("the broker acknowledged %s in the transaction %q, which did not commit", name(x), x.transaction))
		}
	}
	facts = slices.Concat(facts, ix.uncommittedFacts(order), ix.batchFacts(order), ix.crashLoopFacts(ix.publisher()))
	if ix.unroutable[order] > 0 {
		facts = append(facts, "the broker took an event of "+order+" and had no queue for it: it confirms such a message and forgets it")
	}
	if len(publishes) == 0 {
		fact := "no publish of " + order + " was seen on any link"
		if ix.others > 0 { // such a message may name the order too
			fact += ", not counting the messages that the when rule leaves out"
		}
		facts = append(facts, fact)
	}
	return facts
}
