package history

import "time"

// Baseline is what a passing, fault-free run of the same workload showed. It proves that the manifest's queries
// and rules find what they should, and it tells how many events each order has. The rules compare a trial with
// faults against it.
type Baseline struct {
	// Events counts the event ids that the log held for each order.
	Events map[string]int `json:"events"`
	// Each is the number of event ids that every order had in all fault-free runs. It is 0 if the numbers differ,
	// if the number is one, or if a fault may have kept the app from doing all its work for an order.
	Each int `json:"each,omitempty"`
	// Whole means that all events of an order came from the order's own commit, and that no later commit changed
	// the order's state. All events are then expected once that commit is done, even if the app dies. Whole is
	// measured only if an order has several events.
	Whole bool `json:"whole,omitempty"`
	// OrderWrites means that the app wrote every order's row with a statement on the orders table, in a
	// transaction that was seen to commit.
	OrderWrites bool `json:"order_writes,omitempty"`
	// Apart means that there were several orders, and that no two of them shared an event id.
	Apart bool `json:"apart,omitempty"`
	// Later is the longest time from an acknowledgement to a write that the consumer made while it held no
	// unacknowledged message. Such a consumer stores a message first and applies it later. Later is 0 if no
	// consumer did that.
	Later time.Duration `json:"later_ns,omitempty"`
	// Told means that the log of Postgres showed every committed order as a row of the orders table.
	Told bool `json:"told,omitempty"`
}
