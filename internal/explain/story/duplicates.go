package story

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/properties"
)

// duplicateChecks holds the checks for a duplicate that no second relay explains, and for one that never ends.
type duplicateChecks struct{ rows rowChecks }

func (c duplicateChecks) causeRules() []causeRule {
	const ackDuplicate = "Acknowledge a message whose event is applied already. An insert that ignores a duplicate key tells you by its count of rows."
	return []causeRule{
		{properties.OneOwner, func() bool { return len(c.rows.rivals()) == 1 && c.wasSentBy(faults.Relay) }, Cause{"polls-overlap",
			"The relay reads and sends a row again that it has just sent.",
			"Begin a poll only when the one before has marked its rows, or lock them with FOR UPDATE SKIP LOCKED."}},
		{properties.OneOwner, func() bool { return c.wasSentBy(faults.App) }, Cause{"two-senders",
			"Two tasks send the same row, such as a direct send and a sweep, and neither keeps the other away.",
			"Let every sender lock the row with FOR UPDATE SKIP LOCKED, and check that it is still unsent. Or let the request only wake the relay."}},
		{properties.ComesToRest, func() bool { return c.isRequeued() && c.consumerHitsUniqueKey() }, Cause{"duplicate-taken-for-error",
			"A duplicate violates a unique key, and the consumer returns it to the queue as it does after any error.", ackDuplicate}},
		{properties.ComesToRest, c.isRequeued, Cause{"duplicate-requeued", "The consumer never acknowledges an event that it has already applied.", ackDuplicate}},
	}
}

func (c duplicateChecks) wasSentBy(role faults.Role) bool {
	return slices.ContainsFunc(c.rows.rivals(), func(instance string) bool { return history.RoleOf(instance) == role })
}

func (c duplicateChecks) isRequeued() bool {
	drain := c.rows.publisher.trace.drain
	return drain.Requeued != "" && drain.Restless == ""
}

func (c duplicateChecks) consumerHitsUniqueKey() bool {
	last := c.rows.publisher.trace.exchanges.Last(func(x *history.Exchange) bool { return x.ArrivedFrom(faults.Consumer) && x.Refused() })
	return last != nil && last.ErrorMeans(databases.DuplicateKey)
}
