// Package footprint relates a consumer's commits and calls to the events that it got. [Learn] finds what each type of event causes without
// faults, and [Count] says how often each event has caused that in a trial. The package does no I/O.
package footprint

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
)

// Record is what one consumer program got, and what was committed in its database. Each list is in the order of time. Without
// a broker, each call stands for a delivery to the handlers, and its operation for the type.
type Record struct {
	Deliveries []Delivery
	Commits    []Commit
	Calls      []Call
	// Faults are those that have hit the program or a whole server.
	Faults []Span
	// OrderTable helps to tell an order's id from other small numbers.
	OrderTable string
	// IsOldOrder reports whether an order from before the trial has the name. The function may be nil.
	IsOldOrder func(name string) bool
	// MachineNames stay out of what is learned.
	MachineNames MachineNames
	// TablesAboutEvents have rows with values of their events, although these may lack the event's id and its order's name.
	TablesAboutEvents []string
	// TablesKeyedByEvents have such a value under a unique index, as an inbox has. No duplicate can add a second row there.
	TablesKeyedByEvents []string
}

// Span is the time from the start of a fault or a request to its end.
type Span struct{ From, To time.Duration }

// Event is an event without its duplicates.
type Event struct {
	ID, Type string
	// OrderNames are the values by which a row may name the event's order. The first is the same for all its events.
	OrderNames []string
	// RowKeys are those of the order's own rows. They are long, so they name it in any column.
	RowKeys []string
	// IsSuperseded means that the order has changed again, so that a correct consumer may leave a status as it is.
	IsSuperseded bool
	// MayHaveNoEffect means that a correct consumer may do nothing for the event. Its order has changed while it waited, or a dump may
	// have its effect already.
	MayHaveNoEffect bool
	// IsOld means that its order is from before the trial, so that it is not judged.
	IsOld bool
	// IsUncommitted is set only for handlers, whose events are the calls. No effect is due for such a call.
	IsUncommitted bool
}

// Delivery is one copy of an event on its way to the program.
type Delivery struct {
	Event
	At time.Duration
	// EarlierFaults counts the faults so far. Two deliveries with a fault between them are not in one batch.
	EarlierFaults int
	// EarlierBatchEnds counts the probes so far, and how often the program has acknowledged all that it had.
	EarlierBatchEnds int
}

// Commit is a transaction. Those of other programs show what a row held before the consumer changed it.
type Commit struct {
	At    time.Duration
	IsOwn bool
	// IsOfHost means that the consumer shares its process, and that this process may have made the commit.
	IsOfHost bool
	// IsContested means that the traffic fits both the consumer and another program, so that IsOwn is a guess.
	IsContested bool
	// Changes are results of [outboxrow.Change.In].
	Changes []outboxrow.Change

	// call is set if the commit stands for a call. Its only change then has no kind.
	call *Call
}

// Inserts reports whether the transaction adds a row to the table.
func (c Commit) Inserts(table string) bool {
	return slices.ContainsFunc(c.Changes, func(c outboxrow.Change) bool {
		return c.Kind == history.ChangeInsert && strings.EqualFold(c.Table, table)
	})
}

func columnOf(r outboxrow.Row, name string) (_ outboxrow.Column, isSet bool) {
	i := slices.IndexFunc(r, func(c outboxrow.Column) bool { return strings.EqualFold(c.Name, name) })
	if i < 0 {
		return outboxrow.Column{}, false
	}
	return r[i], !r[i].IsNull
}
