package history

import (
	"cmp"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Attempts estimates how often a sender tries to publish while it is cut off. A sender that keeps its retries in the database
// runs the same statements on its rows for each attempt. Of any other sender, only the new connections can be seen.
type Attempts struct {
	Instance string

	timesByStatement map[uint32][]time.Duration
	connectTimes     []time.Duration
}

// Observe adds the next event of the outage.
func (a *Attempts) Observe(e *Event) {
	w := e.Wire
	switch {
	case w == nil || InstanceOf(w.Link) != a.Instance:
	case w.What == WireOpen && ServerOf(w.Link) == faults.Broker:
		a.connectTimes = append(a.connectTimes, e.At)
	case label.KindOf(w.Label) == label.KindInsert: // an app that is also the sender goes on taking orders
	case w.What == WireReply && w.SQL != 0 && (w.Rows > 0 || w.Write):
		if a.timesByStatement == nil {
			a.timesByStatement = map[uint32][]time.Duration{}
		}
		a.timesByStatement[w.SQL] = append(a.timesByStatement[w.SQL], e.At)
	}
}

// Times returns when the attempts were seen. Some statements run for each row, so the rarest one that recurs counts.
func (a *Attempts) Times() (times []time.Duration) {
	if len(a.timesByStatement) == 0 {
		return a.connectTimes
	}
	for _, list := range a.timesByStatement {
		if len(list) > 1 && (times == nil || cmp.Or(len(list)-len(times), cmp.Compare(list[0], times[0])) < 0) {
			times = list
		}
	}
	return times
}

// Count returns the number of attempts.
func (a *Attempts) Count() int { return len(a.Times()) }
