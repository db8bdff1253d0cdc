package infer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// triedOperation is the type of a request that belongs to no operation.
const triedOperation = "?"

// Handlers returns what follows each operation in a service that publishes nothing.
func (st *Study) Handlers() Effects {
	learned := footprint.LearnOfHandlers(st.recordOfHandlers(), st.isEffectOfHandler)
	if delete(learned, triedOperation); len(learned[manifest.OperationPlace]) == 0 {
		return Effects{Why: "Nothing was committed for each order after its own commit."}
	}
	if !st.isOutboxWorkedOffByApp() && all(learned[manifest.OperationPlace], st.isCommittedByRequests) {
		return Effects{Why: "Each request made all its commits itself, before its answer.", AreOfRequests: true}
	}
	return Effects{Footprint: learned, Why: "This was committed for each request after its own commit. " + meaningOfVerbs}
}

// isOutboxWorkedOffByApp reports whether the app marks or deletes events. Its handlers may then be quicker than its answers.
func (st *Study) isOutboxWorkedOffByApp() bool {
	return slices.ContainsFunc(st.seen.Changes, func(c Change) bool {
		isQueue := isOutbox(c.Definition) || c.Definition == st.outbox && st.outbox != st.orders.Table
		return isQueue && !c.Adds() && c.Program == manifest.RoleApp
	})
}

// isCommittedByRequests reports whether, since the first order, only the app has changed the effect's table, and only during requests.
func (st *Study) isCommittedByRequests(e manifest.Effect) bool {
	firstOrder := st.log.rowsByTable[st.orders.Table][0].versions[0].index
	return all(st.seen.Changes[firstOrder:], func(c Change) bool {
		isDuring := func(request footprint.Span) bool { return request.From <= c.At && c.At <= request.To }
		return c.Table != e.Table || c.Program == manifest.RoleApp && slices.ContainsFunc(st.seen.Requests, isDuring)
	})
}

// HasEffectsOfPlace returns a function that reports whether the handlers are done with a new order.
func (st *Study) HasEffectsOfPlace(f manifest.Footprint) func(*Timeline) bool {
	outcomes := footprint.Count(st.recordOfHandlers(), f)
	return func(t *Timeline) bool {
		return st.HasRow(t) && slices.ContainsFunc(outcomes, func(o footprint.Outcome) bool {
			return o.EventID == callID(st.ownRow(t).versions[0].index) && len(o.Missing) == 0
		})
	}
}

// callID names a request by its first change.
func callID(index int) string { return fmt.Sprint("call ", index) }

// recordOfHandlers has a delivery for each request, also for those with which the first one was worked out.
func (st *Study) recordOfHandlers() footprint.Record {
	r, changes := footprint.Record{OrderTable: st.orders.Table.BareName, MachineNames: st.seen.MachineNames}, st.seen.Changes
	isOfRequest := map[int]bool{}
	for n, row := range st.log.rowsByTable[st.orders.Table] {
		first := row.versions[0]
		names := st.seen.namesOfOrder(st.orders, first.value(st.orders.Column))
		for _, step := range st.stepsOf(row, n == 0) {
			event := footprint.Event{ID: callID(step.Start), Type: cmp.Or(step.Operation, triedOperation), OrderNames: names}
			r.Deliveries = append(r.Deliveries, footprint.Delivery{Event: event, At: st.earliestEffect(changes[step.Start].At)})
			isOfRequest[st.transactionOf(step)] = true
		}
	}
	slices.SortStableFunc(r.Deliveries, func(a, b footprint.Delivery) int { return cmp.Compare(a.At, b.At) })
	r.Commits = footprint.WithoutOldJobs(commitsOf(changes, func(c Change) bool { return !isOfRequest[c.Transaction] }), r.OrderTable)
	r.IsOldOrder = func(name string) bool { // every sequence has moved on, so a number that no new order has is an old one
		isNew := func(d footprint.Delivery) bool { return slices.Contains(d.OrderNames, name) }
		return name != "" && strings.Trim(name, "0123456789") == "" && !slices.ContainsFunc(r.Deliveries, isNew)
	}
	return r
}

// earliestEffect returns from when on a handler may work for a commit. Without an outbox, the request itself calls the handlers.
func (st *Study) earliestEffect(committedAt time.Duration) time.Duration {
	if n, _ := slices.BinarySearch(st.seen.CallTimes, committedAt); n > 0 && st.outbox == nil {
		return st.seen.CallTimes[n-1]
	}
	return committedAt
}

// stepsOf returns the requests that have changed something for an order. The first step ends with the order's row.
func (st *Study) stepsOf(order *storedRow, isFirst bool) []Step {
	index := order.versions[0].index
	if st.seen.Changes[index].Kind != outboxrow.Insert {
		return nil
	}
	steps := []Step{{Operation: manifest.OperationPlace}}
	if i := slices.IndexFunc(st.timelines, func(t *Timeline) bool { return st.ownRow(t) == order }); i >= 0 {
		steps = slices.Clone(st.timelines[i].Steps)
	} else if isFirst && st.seen.HasTriedOnFirstOrder {
		steps[0].Operation = ""
	}
	steps[0].Start, steps[0].Answered = index, index+1
	return lists.Keep(steps, func(s Step) bool { return s.Answered > s.Start })
}

// transactionOf returns the request's own transaction. A quick handler may commit before the answer too.
func (st *Study) transactionOf(s Step) int {
	during := st.seen.Changes[s.Start:s.Answered]
	return during[max(0, slices.IndexFunc(during, func(c Change) bool { return c.Kind == outboxrow.Insert && c.Definition == st.outbox }))].Transaction
}

// isEffectOfHandler leaves out the queue's own tables. An archive of jobs has the order only in a payload.
func (st *Study) isEffectOfHandler(e manifest.Effect) bool {
	idColumns := st.orders.idColumns()
	namesOrder := func(c outboxrow.Column) bool {
		return canBeID(c) && slices.ContainsFunc(st.log.rowsByTable[st.orders.Table], func(order *storedRow) bool {
			return slices.ContainsFunc(idColumns, func(column string) bool {
				return strings.Contains(c.Value, cmp.Or(order.versions[0].value(column), "\x00"))
			})
		})
	}
	return slices.ContainsFunc(st.seen.Changes, func(c Change) bool {
		isBusinessTable := c.Table == e.Table && c.Definition != st.outbox && !queueNamePattern.MatchString(c.Definition.Name)
		return isBusinessTable && (e.Verb == manifest.Adjust || slices.ContainsFunc(c.Row, namesOrder))
	})
}

var queueNamePattern = lazyregexp.New(`(?i)outbox|cursor|checkpoint|offset|queue|worker`)

// NameHandlers gives each effect of the operations a name. It returns the values of handlers.effects, and of each operation's events.
func NameHandlers(f manifest.Footprint) (lineByName map[string]string, namesByOperation map[string][]string) {
	lineByName, namesByOperation = map[string]string{}, map[string][]string{}
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(f)), func(name string) bool { return name == manifest.OperationPlace })
	for _, operation := range append([]string{manifest.OperationPlace}, others...) {
		for _, e := range f[operation] {
			name := e.Table
			for n := 2; lineByName[name] != "" && lineByName[name] != e.String(); n++ {
				name = fmt.Sprint(e.Table, "-", n)
			}
			lineByName[name], namesByOperation[operation] = e.String(), append(namesByOperation[operation], name)
		}
	}
	return lineByName, namesByOperation
}
