package eventpath

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// maxOrders is how many of a history's first orders a [Finder] follows. Each takes a pass over the history.
const maxOrders = 10

// Finder knows which tables of one history hold the events.
type Finder struct {
	*Stages
	view         *history.View
	traces       []*trace
	traceByOrder map[string]*trace
	// whyNamesAreWrong is explained at [Finder.WhyNamedTablesAreWrong].
	whyNamesAreWrong string
}

// NewFinder reads a fault-free history.
func NewFinder(v *history.View) *Finder {
	f := &Finder{view: v, traceByOrder: map[string]*trace{}}
	// An operation changes business rows together with its outbox row, which would look like an earlier stage of the outbox.
	calls := v.CreatingCalls()
	for _, call := range calls[:min(len(calls), maxOrders)] {
		if t := newTrace(v, slices.Index(v.Calls, call)); t.publish != nil {
			f.traces, f.traceByOrder[call.Call.Order] = append(f.traces, t), t
		}
	}
	f.Stages = markedStages(f.newRecord())
	if f.whyNamesAreWrong = f.checkNamedTables(); len(v.Trial.Outbox) > 0 && f.whyNamesAreWrong == "" {
		f.takeNamedTables()
		return f
	}
	f.Stages = f.completed()
	return f
}

func (f *Finder) newRecord() Record {
	v := f.view
	r := Record{OrderTable: v.Trial.OrderTable, Publisher: v.Publisher(), Entries: entriesOf(v.Commits()), IsPolledBy: f.isPolledBy}
	for _, t := range f.traces {
		if t.isRelayedByConsumer() {
			r.Publisher = faults.Consumer
		}
		trail := t.trail()
		trail.Entries = entriesOf(t.commits)
		r.Trails = append(r.Trails, trail)
	}
	if r.readsLog = v.Exchanges().UseReplication(); r.readsLog && !v.Database.HasSlots {
		r.logCursor = r.tableOfLogPosition(v.ExchangesAsSent())
	}
	return r
}

// Orders returns the orders that have a path.
func (f *Finder) Orders() (orders []string) {
	for _, t := range f.traces {
		orders = append(orders, t.order)
	}
	return orders
}

// isPolledBy reports whether the role has looked into the table and found nothing, while the app had no call to answer.
func (f *Finder) isPolledBy(role faults.Role, table string) bool {
	return f.view.Exchanges().Any(func(x *history.Exchange) bool {
		poll, mayBePoll := x.Poll()
		return mayBePoll && x.Role() == role && poll.FoundNothing && poll.ReadsOrClaimsRows() && poll.Label.NamesTable(table) && (role != faults.App || !f.isDuringCall(x))
	})
}

func (f *Finder) isDuringCall(x *history.Exchange) bool {
	return slices.ContainsFunc(f.view.Calls, func(call *history.Event) bool {
		answer := f.view.Answer(call.Call.Order)
		return call.Seq < x.First.Seq && (answer == nil || x.First.Seq < answer.Seq)
	})
}
