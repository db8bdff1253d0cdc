package story

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// rowChecks holds the checks for bugs in how the app writes an outbox row, in how relays share it, and in how they turn it
// into an event.
type rowChecks struct {
	publisher publisherChecks
	// violationSummary tells apart the violations of one order.
	violationSummary string
}

func committedApart() Cause {
	return Cause{twoTransactions, "The request commits its change and its outbox row apart, so a crash between the two leaves one without the other.",
		"Write both on one connection, in one transaction."}
}

func (c rowChecks) causeRules() []causeRule {
	const owner, matches, inTransaction = properties.OneOwner, properties.EventMatchesRow, properties.EventInTransaction
	isAltered := func(how history.Alteration) func() bool {
		return func() bool { return c.mismatch().How == how }
	}
	isSplit := func(kind eventpath.SplitKind) func() bool {
		return func() bool { return c.split().Kind == kind }
	}
	return []causeRule{
		{inTransaction, isSplit(eventpath.CommittedApart), committedApart()},
		{inTransaction, isSplit(eventpath.WriteFailed), Cause{outboxWriteFails, "The write of an outbox row fails outside the transaction of a change, so nothing else fails with it.",
			"Correct the write, and fail the request if its event cannot be stored."}},
		{inTransaction, isSplit(eventpath.WriteRolledBack), Cause{outboxWriteRolledBack, "The request writes an outbox row in a transaction that it never commits.",
			"Write the row in the transaction of its change, before that commits."}},
		{owner, func() bool { return c.haveRivalsClaimed(false) }, Cause{"row-not-claimed", "Several relays read the same row, because reading it does not keep the others away until it is marked.",
			"Select the rows with FOR UPDATE SKIP LOCKED, and mark them in the same transaction. If only one relay may ever run, write limits: {replicas: 1} in the manifest."}},
		{owner, func() bool { return c.haveRivalsClaimed(true) }, Cause{"claim-not-exclusive", "Several relays write their claim to the outbox, and each of them then publishes the same row.",
			"Claim in one UPDATE whose sub-select has FOR UPDATE SKIP LOCKED, and publish only the rows that this UPDATE returns."}},
		{properties.NoDeadlock, func() bool { return true }, Cause{"locks-in-opposite-order", "The request and another transaction each wait for a lock of the other.",
			"Take locks in the same order everywhere, and retry the request after a deadlock. A clean-up should lock only the old rows, and no table."}},
		{matches, isAltered(history.AlterationRounded), Cause{"number-rounded", "A number loses digits between the row and the event, as it does in a floating-point variable.",
			"Publish the payload as the text that was stored, without parsing it. Or write large integers and decimals as strings."}},
		{matches, isAltered(history.AlterationShifted), Cause{"time-zone-lost", "A time is off by the offset of a time zone, so its zone was dropped or replaced between the row and the event.",
			"Publish the payload as the text that was stored. Or keep the offset with every time, and convert to UTC before you format it."}},
		{matches, isAltered(history.AlterationStale), Cause{"filled-from-replica", "The event is filled from a replica that lacks its change, so the new state is never announced.",
			"Store the values in the outbox row, or read them from the primary. Or wait until the replica has the row's version."}},
		{matches, isAltered(history.AlterationOther), Cause{"value-changed", "A value of the row is replaced or damaged before the event is published.",
			"Publish the payload as the text that was stored. If the relay changes the value on purpose, give the new value another key."}},
	}
}

// split returns the zero value if the violation is not about a request that separates its outbox row from its change.
func (c rowChecks) split() eventpath.Split {
	splits := eventpath.NewFinder(c.publisher.trace.whole).Splits()
	if i := slices.IndexFunc(splits, func(s eventpath.Split) bool { return s.String() == c.violationSummary }); i >= 0 {
		return splits[i]
	}
	return eventpath.Split{}
}

// nameConsumerIn rewords the cause of a split that is a consumer's.
func (c rowChecks) nameConsumerIn(cause *Cause) {
	if program := c.split().Consumer; program != "" {
		who := eventpath.DescribeConsumer(program)
		words := strings.NewReplacer("The request", "The "+who, "its change", "its effect", "a change", "an effect", "fail the request", "let the "+who+" reject the delivery")
		cause.What, cause.Mend = words.Replace(cause.What), words.Replace(cause.Mend)
	}
}

// mismatch returns the zero value if the order's event matches its row.
func (c rowChecks) mismatch() history.Mismatch {
	t := c.publisher.trace
	mismatches := t.whole.LatestReading(history.LedgerCommits).Mismatches
	if i := slices.IndexFunc(mismatches, func(m history.Mismatch) bool { return m.Order == t.order }); i >= 0 {
		return mismatches[i]
	}
	return history.Mismatch{}
}

// rivals returns the instances that published the order's event.
func (c rowChecks) rivals() (instances []string) {
	for _, x := range c.publisher.trace.publishes {
		if x.Arrival() != nil && !x.Refused() && !slices.Contains(instances, x.Instance()) {
			instances = append(instances, x.Instance())
		}
	}
	return instances
}

// haveRivalsClaimed reports whether several rivals took the row from the outbox, and whether they claim their rows as wanted. Only
// a write before a rival's very first publish is a claim, because a later one may be the mark of another row.
func (c rowChecks) haveRivalsClaimed(want bool) bool {
	t := c.publisher.trace
	return len(c.rivals()) > 1 && !slices.ContainsFunc(c.rivals(), func(instance string) bool {
		isOwnPublish := func(x *history.Exchange) bool { return x.Instance() == instance && isPublish(x) }
		takesRowsBefore := func(x, publish *history.Exchange) bool {
			isEarlier := x.Instance() == instance && x.SentAt() < publish.SentAt() && x.Succeeded()
			return isEarlier && c.publisher.usesOutboxTable(x) && !x.IsStatement(label.KindInsert)
		}
		first, rival := t.exchanges.First(isOwnPublish), t.publishes.First(isOwnPublish)
		if rival == nil {
			return true
		}
		hasRead := t.exchanges.Any(func(x *history.Exchange) bool { return takesRowsBefore(x, rival) && x.SentAt() >= t.orderRequestedAt })
		return !hasRead || want != t.exchanges.Any(func(x *history.Exchange) bool { return takesRowsBefore(x, first) && changesRows(x) })
	})
}

// changesRows is false for the CREATE TABLE with which each instance may start.
func changesRows(x *history.Exchange) bool { return x.Writes() && len(x.Label.WritingStatements()) > 0 }

// sentence gives the two values of a mismatch. It returns "" for a violation of another property.
func (c rowChecks) sentence() string {
	if c.publisher.trace.property != properties.EventMatchesRow {
		return ""
	}
	m := c.mismatch()
	return fmt.Sprintf("The row has %s, and the event has %s.", m.InRow, m.InEvent)
}
