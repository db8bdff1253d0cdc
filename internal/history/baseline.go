package history

import "time"

// Baseline is what a fault-free run of the same workload, which earned its
// pass, showed: that the manifest's queries and rules find what they should,
// and how many events each order has. A trial with faults is judged beside it.
type Baseline struct {
	// Events counts the event ids that the log held for each order.
	Events map[string]int `json:"events"`
	// Each is how many event ids every order had in all fault-free runs; 0 when they
	// differ, when it is one, or when a fault may have kept the app from a part of what
	// it does for an order.
	Each int `json:"each,omitempty"`
	// Whole: all events of an order came of its own commit, and no later one gave it another state. So all are
	// owed as soon as that commit is, whatever becomes of the app. It is measured only where an order has several.
	Whole bool `json:"whole,omitempty"`
	// OrderWrites: every order's row was written by a statement of the app on the
	// table of the orders, in a transaction that was seen to commit.
	OrderWrites bool `json:"order_writes,omitempty"`
	// Apart: there were several orders, and no event id was on events of two of them.
	Apart bool `json:"apart,omitempty"`
	// Later is the longest time after an acknowledgement in which a consumer wrote with
	// nothing at hand: it applies what it has acknowledged from a table of its own. 0 where
	// none did.
	Later time.Duration `json:"later_ns,omitempty"`
	// Told: the server's log named every committed order by a row in the table of the orders.
	Told bool `json:"told,omitempty"`
}
