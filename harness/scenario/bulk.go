package scenario

import (
	"cmp"
	"fmt"
	"strconv"
)

// maxPadding is the largest allowed value of [Order.Padding].
const maxPadding = 4 << 20

// Bulk describes many orders that are alike. The harness places them without waiting for their events.
type Bulk struct {
	// Orders is the number of orders.
	Orders int `yaml:"orders"`
	// Prefix starts the name of each order and customer. The default, b, gives the orders b1, b2 and so on, and the
	// customers b-c1, b-c2 and so on.
	Prefix string `yaml:"prefix,omitempty"`
	// Customers is the number of customers, who take turns. With 0, each order has a customer of its own.
	Customers int `yaml:"customers,omitempty"`
	// Padding and Poison apply to each order, see [Order].
	Padding int  `yaml:"padding,omitempty"`
	Poison  bool `yaml:"poison,omitempty"`
}

// List returns the orders, in the order in which the harness sends them.
func (b Bulk) List() []Order {
	prefix, customers := cmp.Or(b.Prefix, "b"), max(1, cmp.Or(b.Customers, b.Orders))
	orders := make([]Order, min(max(b.Orders, 0), maxOrders))
	for i := range orders {
		orders[i] = Order{Order: prefix + strconv.Itoa(i+1), Customer: prefix + "-c" + strconv.Itoa(i%customers+1), Padding: b.Padding, Poison: b.Poison}
	}
	return orders
}

func (b Bulk) validate() error {
	if b.Orders < 1 || b.Orders > maxOrders {
		return fmt.Errorf("bulk: orders: %d is out of range; write 1 to %d", b.Orders, maxOrders)
	}
	if b.Customers < 0 || b.Customers > b.Orders {
		return fmt.Errorf("bulk: customers: %d is out of range; write 1 to %d, or leave it out", b.Customers, b.Orders)
	}
	return nil
}

// PoisonOrders returns the names of the orders whose events the broker refuses for ever.
func (s Scenario) PoisonOrders() (names []string) {
	for _, step := range s.allSteps() {
		for _, one := range append(step.Apart(), step) {
			if one.Place != nil && one.Place.Poison {
				names = append(names, one.Place.Order)
			}
		}
	}
	return names
}
