package outlook

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// repeats counts the messages of each request, whatever their ids. A message with a new id is a repeat if its destination already
// has as many as the request usually makes, and one of them is like it. So a different event of the same order is never a repeat.
type repeats struct {
	trial    *history.Trial
	byServer map[faults.Server]*messageCount
}

// messageCount is what one destination has got.
type messageCount struct {
	countByOrder      map[string]int
	firstIDByLikeness map[history.Likeness]string
	// originalByID has every id that was counted. The value is the id of the message that it repeats, or "".
	originalByID map[string]string
	// onRepeatByID has the publishes whose message is yet to be read. Only the log shows the content, and only the wire the time.
	onRepeatByID map[string]func(originalID string)
}

func (r *repeats) at(s faults.Server) *messageCount {
	if r.byServer[s] == nil {
		r.byServer[s] = &messageCount{map[string]int{}, map[history.Likeness]string{}, map[string]string{}, map[string]func(string){}}
	}
	return r.byServer[s]
}

// countMessages takes the reading of any ledger.
func (l *ledgers) countMessages(reading *history.Ledger) {
	name, server := history.SplitNameOf(reading)
	if name != history.LedgerLog || l.repeats.trial == nil || l.handlers.exist() {
		return
	}
	c := l.repeats.at(server)
	for _, m := range reading.Log {
		if _, isCounted := c.originalByID[m.EventID]; isCounted || m.EventID == "" {
			continue
		}
		if order := l.orderNamedBy(m.Order); order != "" {
			c.add(order, m, l.usualCount(server, order))
		}
	}
}

func (c *messageCount) add(order string, m history.Message, usualCount int) {
	likeness, onRepeat := history.LikenessOf(m), c.onRepeatByID[m.EventID]
	delete(c.onRepeatByID, m.EventID)
	c.countByOrder[order]++
	c.originalByID[m.EventID] = ""
	switch first := c.firstIDByLikeness[likeness]; {
	case first == "":
		c.firstIDByLikeness[likeness] = m.EventID
	case c.countByOrder[order] > usualCount:
		if c.originalByID[m.EventID] = first; onRepeat != nil {
			onRepeat(first)
		}
	}
}

// usualCount returns how many messages the request sends to a destination, by its operation or by the fault-free run.
func (l *ledgers) usualCount(s faults.Server, order string) int {
	t, operation, count := l.repeats.trial, l.operationByToken[order], l.eventsPerOrder
	if s != faults.Broker {
		return len(history.DestinationAt(t, s).Due(operation).Events)
	}
	if operation != nil {
		count = len(operation.Events)
	}
	if t.Baseline != nil {
		count = max(count, t.Baseline.Events[order])
	}
	return count
}

// pendingLow follows the result of the pending query. Only a new low is progress, because each repeat may add a row and remove it.
type pendingLow struct {
	peak, low int64
	reachedAt time.Duration
}

func (p *pendingLow) observe(e *history.Event) {
	if e.Call != nil {
		p.peak, p.low = 0, 0
	}
	if e.Ledger == nil || e.Ledger.Name != history.LedgerPending || e.Ledger.Pending == nil {
		return
	}
	// A few repeats that happen to be pending together are no new backlog.
	if count := *e.Ledger.Pending; count > 2*p.peak {
		p.peak, p.low = count, count
	} else if count < p.low && count > 0 {
		p.low, p.reachedAt = count, e.At
	}
}
