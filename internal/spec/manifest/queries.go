package manifest

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// This file serves a manifest that has an order, and leaves out queries or rules that judge it. Routes take their place.

// PipedOrder stands for the order of an app that [HasPipedApp], which has no request.
func PipedOrder() Request { return Request{Run: []string{OperationPlace}} }

// IsPipedOrder reports whether the request is a [PipedOrder].
func IsPipedOrder(r Request) bool { return slices.Equal(r.Run, PipedOrder().Run) }

// HasPipedApp reports whether the app reads its orders from its standard input. The app that runs [App.SQL] does so too.
func HasPipedApp(m Manifest) bool { return m.App.Stdio || len(m.App.SQL) > 0 }

// MissingQueries returns the keys that a trial of the orders would need.
func MissingQueries(m Manifest) []string {
	if HasOnlyRoutes(m) {
		return nil
	}
	keys := missingQueriesOfOrder(m)
	for _, name := range OperationsWithoutQuery(m) {
		keys = append(keys, OperationKey(name)+".changes")
	}
	for _, key := range ConsumersWithoutQuery(m) {
		keys = append(keys, key+".effects")
	}
	return keys
}

// ConsumersWithoutQuery returns the keys of those of which the manifest does not say what they owe.
func ConsumersWithoutQuery(m Manifest) (keys []string) {
	for _, c := range ConsumersOf(m) {
		if c.lacksQuery() {
			keys = append(keys, c.Key)
		}
	}
	return keys
}

// CanJudgeOrder reports whether the manifest says how to find an order and its events.
func CanJudgeOrder(m Manifest) bool { return len(missingQueriesOfOrder(m)) == 0 }

func missingQueriesOfOrder(m Manifest) []string {
	handlers := handlersWithDefaults(m)
	readsMessages := handlers == nil
	return keysThatAreSet([]manifestKeyPresence{
		{"committed", m.Committed == ""}, {"event.order", readsMessages && m.Event.Order == ""}, {"event.id", readsMessages && m.Event.ID == ""},
		{"handlers.effects", handlers != nil && !handlers.areKnown()},
	})
}

func (c Consumer) lacksQuery() bool {
	return c.Applied == "" && c.State == nil && len(c.effectLines()) == 0
}

// OperationsWithoutQuery returns those of which the manifest does not say when they have committed.
func OperationsWithoutQuery(m Manifest) []string {
	return slices.DeleteFunc(m.OperationNames(), func(name string) bool {
		_, query := m.Operations[name].Query()
		return query != "" || m.Operations[name].CreatesOrder()
	})
}

// WithJudgedOrders leaves out the operations and the consumers' keys that a trial of the orders cannot judge.
func WithJudgedOrders(m Manifest) Manifest {
	unjudged, operations := OperationsWithoutQuery(m), maps.Clone(m.Operations)
	maps.DeleteFunc(operations, func(name string, _ Operation) bool {
		return slices.ContainsFunc(append(m.StepsBefore(name), name), func(step string) bool { return slices.Contains(unjudged, step) })
	})
	m.Operations = operations
	state := m.State
	keepOnlyProcesses(&m, func(key string, c Consumer) bool { return c.lacksQuery() && (key != RoleConsumer || state == nil) })
	return m
}

// WithOnlyRoutes leaves out all keys about orders, except those that make the app.
func WithOnlyRoutes(m Manifest) Manifest {
	m.App.Place, m.App.AbortBy, m.App.Abort = nil, nil, false
	m.Committed, m.Pending, m.Limits.GivesUp, m.Operations, m.State, m.Outbox, m.Handlers = "", "", "", nil, nil, nil, nil
	m.Event = EventRules{Format: m.Event.Format}
	keepOnlyProcesses(&m, func(string, Consumer) bool { return true })
	return m
}

// keepOnlyProcesses removes what the chosen consumers owe. One that has no process of its own goes altogether.
func keepOnlyProcesses(m *Manifest, isChosen func(key string, c Consumer) bool) {
	var guests []string
	ChangeConsumers(m, func(key string, c *Consumer) {
		if !isChosen(key, *c) {
			return
		}
		if c.In != "" {
			guests = append(guests, key)
		}
		*c = Consumer{Process: c.Process, Database: c.Database}
	})
	maps.DeleteFunc(m.Consumers, func(name string, _ Consumer) bool { return slices.Contains(guests, string(faults.ConsumerNamed(name))) })
	if slices.Contains(guests, RoleConsumer) {
		m.Consumer = nil
	}
}

// KeysThatNeedOrders returns those that change a verdict, and that no trial of a route reads.
func KeysThatNeedOrders(m Manifest) []string {
	keys := []manifestKeyPresence{{"event.when", m.Event.When != ""}, {"limits.gives-up", m.Limits.GivesUp != ""}}
	for _, c := range ConsumersOf(m) {
		keys = append(keys, manifestKeyPresence{c.Key + ".state", c.State != nil})
	}
	return keysThatAreSet(keys)
}
