package route

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// This file turns a route into an order: a request that can be sent again and again, as batches, races and incidents need it.

// MayRepeat reports whether each call may leave rows of its own before its answer. Orders get no retry, so a request that may
// rely on one must do all its work in one commit, with its outbox rows.
func (r *Route) MayRepeat(l Lesson) bool {
	writes := writesOf(l)
	first := r.firstOfRepeats(l)
	if first.Kind != outboxrow.Insert || r.FailsWithoutFault() || len(r.Outputs) == 0 {
		return false
	}
	isAtomic := r.hasOutboxTable() && !slices.ContainsFunc(writes, func(w write) bool { return w.commit != writes[0].commit })
	if sendsItself := slices.ContainsFunc(r.Outputs, func(o Output) bool { return o.IsDirect }); r.NeedsRetry() && (!isAtomic || sendsItself) {
		return false
	}
	return slices.ContainsFunc(writes, func(w write) bool {
		return changeOf(w.Change) == first && l.Calls[0].isOpenAt(w.at)
	})
}

// firstOfRepeats is [Route.First] for a repeated route. A transaction of the tests can make the same change again, with a new event.
// No consumer may get that, because the service would never send it twice.
func (r *Route) firstOfRepeats(l Lesson) Change {
	hasOwnEvent := r.Request.Kind() == manifest.RequestTransaction && len(r.Outbox) == 1 && len(l.Delivered) == 0
	if r.First.Kind != outboxrow.Insert && hasOwnEvent && len(r.jobEffects) == 0 {
		return Change{outboxrow.Insert, r.Outbox[0]}
	}
	return r.First
}

// CompareAsOrders puts the route first that takes the most hops, with the fewest messages.
func CompareAsOrders(a, b *Route) int {
	return cmp.Or(lists.TrueFirst(len(a.Outbox) > 0, len(b.Outbox) > 0), len(b.Effects)-len(a.Effects),
		lists.TrueFirst(a.First.Kind == outboxrow.Insert, b.First.Kind == outboxrow.Insert), len(a.typesAt(""))-len(b.typesAt("")))
}

// Repeat returns the route for a fresh request, if each call of the lesson has had the same outputs, and these name their calls.
func (r *Route) Repeat(request manifest.Request, l Lesson) (_ *Route, obstacle string) {
	repeated := *r
	repeated.Request, repeated.IsRepeated, repeated.Outputs = request, true, slices.Clone(r.Outputs)
	repeated.First = r.firstOfRepeats(l)
	a := repeated.Attribute(l.Calls, l.Commits)
	if slices.ContainsFunc(l.Calls, func(c Call) bool { return !a.IsCommitted(c.Token) || len(a.NotDue(c.Token, true)) > 0 }) {
		return nil, "a repeat did not commit the same"
	}
	if len(r.jobEffects) > 0 {
		repeated.keepRepeatedJobEffects(l)
		if len(repeated.Outputs) == 0 {
			return nil, "the jobs of a repeat did not commit the same"
		}
		return &repeated, ""
	}
	if hasNoSubject := slices.Contains(r.Outbox, repeated.First.Table); hasNoSubject && r.marksUnsentRows(l) {
		return nil, MarksUnsentRows
	}
	events := eventsIn(l.Sent...)
	for i, o := range r.Outputs {
		alike := lists.Keep(events, func(e event) bool { return e.eventType == o.Type })
		isFound := len(alike) > 0 && slices.ContainsFunc(namesIn(alike[0], l.Commits), func(n Name) bool {
			repeated.Outputs[i].Name = n
			return repeated.givesEachCall(len(o.Due), alike, l)
		})
		if !isFound {
			return nil, o.Type + " does not say which request it belongs to"
		}
	}
	repeated.learnEffects(l) // many events show more than one, for example that a value or a row is new only the first time
	repeated.dropWaived()
	return &repeated, ""
}

// MarksUnsentRows is the obstacle of [Route.Repeat] for events that differ only in their ids, so that a relay may merge them by design.
const MarksUnsentRows = "the relay has marked more rows as sent than it has sent messages"

// marksUnsentRows reports whether each call has stored its events, all have ended as sent ones do, and some were not sent.
func (r *Route) marksUnsentRows(l Lesson) bool {
	storedCount := 0
	for _, o := range r.Outputs {
		storedCount += len(o.Due) * len(l.Calls)
	}
	sent := lists.Keep(eventsIn(l.Sent...), func(e event) bool { return r.outputOf(e.eventType) != nil })
	areAllMarked := r.CountsPending && r.countPending(l.Commits) == 0 && len(r.followOutboxRows(l.Commits)) >= storedCount
	return areAllMarked && len(sent) < storedCount
}

// mayHaveBundled reports whether a message is of a new type, or has the keys of several calls' deciding rows.
func (r *Route) mayHaveBundled(l Lesson) bool {
	subjects := lists.Keep(writesOf(Lesson{Activity: l.Activity, Calls: l.Calls[len(l.Calls)-1:]}), func(w write) bool { return changeOf(w.Change) == r.First })
	return slices.ContainsFunc(eventsIn(l.Sent...), func(e event) bool {
		isNew := r.outputOf(e.eventType) == nil && !e.isCallOfConsumer()
		return isNew || len(lists.Keep(subjects, e.surelyNames)) > max(1, r.firstRowCount)
	})
}

// NoteUnconfirmedBy names the consumers that only the route's own trials judge. The result of [Route.Repeat] may be nil.
func (r *Route) NoteUnconfirmedBy(repeated *Route) {
	for _, program := range slices.Sorted(maps.Keys(r.Effects)) {
		if repeated != nil && repeated.Effects[program] == nil {
			r.LeftOut = lists.AppendNew(slices.Clip(r.LeftOut), fmt.Sprintf("the work of %s in batches, because it was not the same for each repeat", program))
		}
	}
}

// namesIn returns each field of the event whose value a new row has. The keys come first.
func namesIn(e event, commits []Commit) []Name {
	var keys, others []Name
	for _, c := range commits {
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return row.Adds() }) {
			for _, n := range e.namesOf(row) {
				if slices.Contains(row.Definition.Key, n.Column) {
					keys = lists.AppendNew(keys, n)
				} else {
					others = lists.AppendNew(others, n)
				}
			}
		}
	}
	return append(keys, others...)
}

func (e event) namesOf(row outboxrow.Change) (names []Name) {
	for _, c := range row.Row {
		for _, f := range e.fields {
			if f.Value == c.Value && len(f.Value) >= minNameLength && !isTime(c) {
				names = append(names, Name{f.Rule, row.Table, c.Name})
			}
		}
	}
	return names
}

// givesEachCall reports whether the route's names give each call so many of the events, and leave none over.
func (r *Route) givesEachCall(count int, events []event, l Lesson) bool {
	a := r.Attribute(l.Calls, l.Commits)
	callByName, idsByCall := a.CallByName, map[string][]string{}
	for _, e := range events {
		fields, _ := r.read(e, "")
		idsByCall[callByName[fields.Order]] = lists.AppendNew(idsByCall[callByName[fields.Order]], fields.ID)
	}
	// A relay that stops after some events, or marks more rows than it sends, has a bug that only a repeated route can show.
	hasStalled := r.CountsPending && a.Pending > 0 && len(idsByCall) > 1
	hasLost := r.marksUnsentRows(l) && len(callByName) >= len(l.Calls) && !r.mayHaveBundled(l)
	mayLack := hasStalled || hasLost
	return idsByCall[""] == nil && !slices.ContainsFunc(l.Calls, func(c Call) bool {
		got := len(idsByCall[c.Token])
		return got > count || got < count && !mayLack
	})
}
