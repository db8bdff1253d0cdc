package history

import (
	"time"

	"github.com/outboxtest/outboxtest/faults"
)

// Baseline holds the results of a passing, fault-free run of the same workload. That run proves that the
// manifest's queries and rules work, and shows how many events each order has. The rules compare a trial with
// faults against the baseline.
type Baseline struct {
	// Events is a map from each order to the number of its event ids in the broker's log.
	Events map[string]int `json:"events"`
	// Each is the number of event ids that every order had in all fault-free runs. It is 0 if the orders had
	// different numbers, or if each order had just one id. It is also 0 if a fault may have kept the app from
	// doing all its work for an order.
	Each int `json:"each,omitempty"`
	// Whole means that all events of an order came from the order's own commit, and that no later commit changed
	// the order's state. After that commit the rules expect all the events, even if the app dies. The harness sets
	// Whole only if an order has several events.
	Whole bool `json:"whole,omitempty"`
	// OrderWrites means that the app wrote every order's row with a statement on the orders table, in a
	// transaction that was seen to commit.
	OrderWrites bool `json:"order_writes,omitempty"`
	// Apart means that there were several orders, and that no two of them shared an event id.
	Apart bool `json:"apart,omitempty"`
	// Later is the longest time from a consumer's acknowledgement to a later write by that consumer. Only writes
	// that the consumer made while it had no unacknowledged message count. Such writes show that the consumer
	// stores a message first and applies it later. The value is 0 if no consumer made such a write.
	Later time.Duration `json:"later_ns,omitempty"`
	// Delivery is the longest time from a call until a destination had its event. It is set only with several destinations.
	Delivery time.Duration `json:"delivery_ns,omitempty"`
	// Subscriptions is the number of consumers that the broker knew in the end, without the abandoned ones.
	Subscriptions int `json:"subscriptions,omitempty"`
	// PollInterval is the longest pause between two idle polls. A trial that takes over a running relay begins in the middle of one.
	PollInterval time.Duration `json:"poll_interval_ns,omitempty"`
	// PollsRarely means that an event waited for longer than ten times drain.seconds, only because the publisher did not poll.
	PollsRarely bool `json:"polls_rarely,omitempty"`
	// Told means that the Postgres WAL showed every committed order as a row of the orders table.
	Told bool `json:"told,omitempty"`
	// Outbox names the tables on the path of an event. It is empty if the publisher changed no row of an order.
	Outbox []string `json:"outbox,omitempty"`
	// Hops are those after the request, in the order in which they begin.
	Hops []LearnedHop `json:"hops,omitempty"`
	// Cursor names the table in which the publisher keeps its position, if the outbox is a log.
	Cursor string `json:"cursor,omitempty"`
	// Sources is set only with several destinations.
	Sources map[faults.Server]Source `json:"sources,omitempty"`
	// ConsumerOutboxes has the outbox table of each consumer that makes events of its own. The table is "" if the consumer
	// publishes without an outbox.
	ConsumerOutboxes map[faults.Role]string `json:"consumer_outboxes,omitempty"`
	// Altered means that an event had another value than its outbox row.
	Altered bool `json:"altered,omitempty"`
}

// Source says where the events for one of several destinations come from.
type Source struct {
	// Outbox names the tables that hold these events.
	Outbox []string `json:"outbox,omitempty"`
	// After lists the destinations that had their event before the row for this one was written, as with a webhook that
	// reports a sent mail.
	After []faults.Server `json:"after,omitempty"`
}

// SourceOf returns the source of a destination. If the baseline has none, that is [Trial.KnownOutbox].
func SourceOf(t *Trial, s faults.Server) Source {
	if t.Baseline != nil && len(t.Baseline.Sources[s].Outbox) > 0 {
		return t.Baseline.Sources[s]
	}
	return Source{Outbox: t.KnownOutbox()}
}
