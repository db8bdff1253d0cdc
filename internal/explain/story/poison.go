package story

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/properties"
)

// These constants name the causes for which poison events keep other events from going out.
const (
	PoisonFillsThePoll  = "poison-fills-the-poll"
	StopsAtFirstFailure = "stops-at-first-failure"
	RefusedWithItsBatch = "refused-with-its-batch"
)

// poisonChecks holds the checks for bugs in how a publisher handles an event that the broker refuses for ever.
type poisonChecks struct{ trace *orderTrace }

// causeRules returns rules that match only in a trial with poison orders.
func (c poisonChecks) causeRules(noun brokers.Noun) []causeRule {
	const lost = properties.NoLostEvent
	return []causeRule{
		{lost, c.isRefusedWithPoison, Cause{RefusedWithItsBatch, fmt.Sprintf("The event is always sent together with one that the %s never takes, and is refused with it.", noun),
			"After a batch has failed, send its events one by one, so that only the event at fault stays behind."}},
		{lost, func() bool { return c.countBlockingEvents() > c.countPublishers() }, Cause{PoisonFillsThePoll, "Rows that can never be sent fill every poll, so the relay never reaches the rows behind them.",
			"Count a row's failures, and take the rows with the fewest first, or give a failed row a time for its next attempt. Set aside a row that can never be sent, and raise an alert."}},
		{lost, func() bool { return c.countBlockingEvents() > 0 }, Cause{StopsAtFirstFailure, "The relay retries the first event that fails for ever, and publishes nothing behind it, not even the events of other customers.",
			"Go on with the other customers' events, and hold back only those of the same customer. Set aside an event that can never be sent, and raise an alert."}},
	}
}

func (c poisonChecks) carriesPoison(x *history.Exchange) bool {
	return isPublish(x) && c.trace.view.Excuses.HasPoisonAmong(x.Message().Carried())
}

// isRefusedWithPoison reports whether every publish of the event was refused together with a poison event: in one
// message, or in one request whose other messages have exchanges of their own.
func (c poisonChecks) isRefusedWithPoison() bool {
	t := c.trace
	if !t.view.Excuses.HasPoison() || len(t.publishes) == 0 {
		return false
	}
	return !t.publishes.Any(func(x *history.Exchange) bool {
		return !x.Refused() || !c.carriesPoison(x) && !t.exchanges.Any(func(other *history.Exchange) bool {
			return other.Conn == x.Conn && c.carriesPoison(other) && other.Refused() && other.ErrorCode() == x.ErrorCode() &&
				other.First.Seq < x.Answer.Seq && x.First.Seq < other.Answer.Seq
		})
	})
}

// countBlockingEvents returns how many earlier poison events the publisher was still retrying in the second half of the
// wait. It returns 0 if the publisher has tried the missing event, or has published one that was placed after it.
func (c poisonChecks) countBlockingEvents() int {
	t, call := c.trace, c.trace.view.Call(c.trace.order)
	if !t.view.Excuses.HasPoison() || len(t.publishes) > 0 || call == nil || len(t.orderCommit.Changes()) == 0 {
		return 0
	}
	isLater := func(order string) bool { return t.view.Call(order) != nil && t.view.Call(order).Seq > call.Seq }
	attemptsByOrder, isBlocking := map[string]int{}, map[string]bool{}
	for _, x := range t.exchanges {
		if !isPublish(x) {
			continue
		}
		for _, order := range x.MentionedOrders() {
			if isLater(order) {
				return 0
			}
			if attemptsByOrder[order]++; t.view.Excuses.IsPoison(order) && attemptsByOrder[order] > 1 && x.SentAt() > t.secondHalfOfWait() {
				isBlocking[order] = true
			}
		}
	}
	return len(isBlocking)
}

// countPublishers returns the number of instances that publish. Each of them may stop at another event.
func (c poisonChecks) countPublishers() int {
	var instances []string
	for _, run := range c.trace.view.ProcessRuns {
		if history.RoleOf(run.Instance) == c.trace.view.Publisher() && !slices.Contains(instances, run.Instance) {
			instances = append(instances, run.Instance)
		}
	}
	return max(1, len(instances))
}

// sentence says how often the broker refused poison events. It returns "" if it refused none.
func (c poisonChecks) sentence() string {
	if !c.trace.view.Excuses.HasPoison() {
		return ""
	}
	attempts, tried := 0, 0
	for _, fate := range c.trace.view.PoisonFates() {
		attempts, tried = attempts+fate.Attempts, tried+min(1, fate.Attempts)
	}
	switch tried {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("The %s refused one poison event, %s.", c.trace.view.Noun, formatRepeatCount(attempts))
	}
	return fmt.Sprintf("The %s refused %d poison events, %s in all.", c.trace.view.Noun, tried, formatRepeatCount(attempts))
}
