package facts

import (
	"cmp"
	"math"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

// Operations says what each call of a trial with operations has written, and which events it owes. Its methods take the
// token of a call that has a [history.Operation].
type Operations struct {
	view    *history.View
	traffic *Traffic
	orders  *Orders
	log     *Log
	outbox  eventpath.Outbox
}

// MayChangeNothing reports whether the app is free to refuse the call, or to answer ok without a commit. It accepts the
// token of any call.
func (o Operations) MayChangeNothing(token string) bool {
	operation := o.view.OperationOf(token)
	return operation != nil && !operation.MustCommit
}

// OwesNoEvent reports whether the call has no due event. It accepts the token of any call.
func (o Operations) OwesNoEvent(token string) bool {
	operation := o.view.OperationOf(token)
	return operation != nil && (len(operation.Events) == 0 || o.orders.Committed[token].HasNoEvent)
}

// FirstArrivals returns the first entry of each of the call's events, in the order of the log.
func (o Operations) FirstArrivals(token string) (first []LogEntry) {
	entries := slices.SortedStableFunc(slices.Values(o.log.EntriesByOrder[token]), CompareByPosition)
	for _, e := range entries {
		if !slices.ContainsFunc(first, func(known LogEntry) bool { return known.EventID == e.EventID && known.Type == e.Type }) {
			first = append(first, e)
		}
	}
	return first
}

// EventTypes returns the type of each of the call's events.
func (o Operations) EventTypes(token string) (types []string) {
	for _, e := range o.FirstArrivals(token) {
		types = append(types, e.Type)
	}
	return types
}

// MissingEvents returns the types of the due events that the log lacks.
func (o Operations) MissingEvents(token string) []string {
	if o.OwesNoEvent(token) {
		return nil
	}
	missing := o.view.OperationOf(token).MissingEvents(o.EventTypes(token))
	return slices.DeleteFunc(missing, func(eventType string) bool { return o.wasReplaced(token, eventType) })
}

// CountDueEffects returns how many effects a handler owes for a committed call. It accepts the token of any call.
func (o Operations) CountDueEffects(token, handler string) (n int) {
	if o.view.OperationOf(token) == nil {
		return 1
	}
	for _, due := range o.view.OperationOf(token).Events {
		if due == handler {
			n++
		}
	}
	return n
}

// MaxEffects returns how many effects a handler may leave for a call. It accepts the token of any call.
func (o Operations) MaxEffects(token, handler string) int {
	isLearning := func(call *history.Event) bool { return slices.Contains(call.Call.Operation.Events, history.AnyType) }
	if operation := o.view.OperationOf(token); operation != nil && slices.ContainsFunc(o.view.CallsOn(operation.Order), isLearning) {
		return math.MaxInt // this trial is to show how many there are, so an effect may belong to another call on the order
	}
	return max(1, o.CountDueEffects(token, handler))
}

// wasReplaced reports whether a later call has overwritten an outbox row, and has an event of the same type. Some outboxes
// keep only the newest state of an order. A call that deletes the order may delete its rows by mistake, so without a type
// only an update counts.
func (o Operations) wasReplaced(token, eventType string) bool {
	return slices.ContainsFunc(o.view.CallsOn(o.view.OperationOf(token).Order), func(later *history.Event) bool {
		overwrites := o.changes(later.Call.Order, func(r history.Changed) bool {
			return o.isOutbox(r) && (r.Kind == history.ChangeUpdate || r.Kind == history.ChangeDelete && eventType != history.AnyType)
		})
		return later.Seq > o.view.Call(token).Seq && overwrites && slices.Contains(o.EventTypes(later.Call.Order), eventType)
	})
}

// Copies returns the tokens of the calls on the same order that have the same query, with the given one.
func (o Operations) Copies(token string) (tokens []string) {
	own := o.view.OperationOf(token)
	for _, call := range o.view.CallsOn(own.Order) {
		other := call.Call.Operation
		if other.Name == own.Name || other.Query == own.Query && call.Call.ChangesOrder() && o.view.ChangesOrder(token) {
			tokens = append(tokens, call.Call.Order)
		}
	}
	return tokens
}

// WroteEvent reports whether the call has committed an outbox row, or has published an event itself.
func (o Operations) WroteEvent(token string) bool {
	operation, window := o.view.OperationOf(token), o.orders.CommitWindow(token)
	isOutboxRow := func(r history.Changed) bool {
		mayBeOutbox := len(o.outbox.Known()) == 0 && !operation.ReadsTable(r.Table)
		return r.Adds() && (o.isOutbox(r) || mayBeOutbox)
	}
	return o.changes(token, isOutboxRow) || slices.ContainsFunc(o.Copies(token), func(copy string) bool {
		return slices.ContainsFunc(o.traffic.PublishesOf(copy), func(x *history.Exchange) bool {
			// An app that is also the relay may publish an earlier call's event at any time.
			isOwn := copy == token || o.view.Publisher() != faults.App
			return isOwn && x.Instance() == window.Instance && window.ContainsStartOf(x)
		})
	})
}

// ChangedBusinessRow reports whether the call has committed a change outside the outbox.
func (o Operations) ChangedBusinessRow(token string) bool {
	return o.changes(token, func(r history.Changed) bool { return !o.isOutbox(r) && !r.IsSame })
}

// ChangedTableOfQuery reports whether the call has committed a change to a table that its query reads.
func (o Operations) ChangedTableOfQuery(token string) bool {
	return o.changes(token, func(r history.Changed) bool { return o.view.OperationOf(token).ReadsTable(r.Table) && !r.IsSame })
}

// WasOverwritten reports whether a consumer or a background task has changed what the call's query reads, after the call.
// A reading may then have come too late.
func (o Operations) WasOverwritten(token string) bool {
	own, operation := o.view.TransactionsOf(token), o.view.OperationOf(token)
	return len(own) > 0 && slices.ContainsFunc(o.view.Commits(), func(tx history.Transaction) bool {
		return tx.Call == "" && tx.Position > own[0].Position && slices.ContainsFunc(tx.Changes(), func(r history.Changed) bool {
			return operation.ReadsTable(r.Table) && (len(r.Orders) == 0 || slices.Contains(r.Orders, token))
		})
	})
}

func (o Operations) isOutbox(r history.Changed) bool {
	return r.Kind == history.ChangeMessage || slices.Contains(o.outbox.Known(), r.Table)
}

func (o Operations) changes(token string, matches func(history.Changed) bool) bool {
	return slices.ContainsFunc(o.view.TransactionsOf(token), func(tx history.Transaction) bool { return slices.ContainsFunc(tx.Changes(), matches) })
}

// CompareByPosition sorts entries in the order of the log.
func CompareByPosition(a, b LogEntry) int {
	return cmp.Or(cmp.Compare(a.Position, b.Position), cmp.Compare(a.Part, b.Part))
}
