package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxPadding is the largest allowed value of [Order.Padding].
	maxPadding = 4 << 20
	// maxTotalPadding limits the padding of all orders together, because a reading of the broker's log holds its messages.
	maxTotalPadding = 64 << 20
)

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

// has reports whether one of the orders has the name.
func (b Bulk) has(order string) bool {
	number, hasPrefix := strings.CutPrefix(order, cmp.Or(b.Prefix, "b"))
	n, err := strconv.Atoi(number)
	return hasPrefix && err == nil && n >= 1 && n <= b.Orders && strconv.Itoa(n) == number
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

// HasBulk reports whether any step of the scenario sets [Step.Bulk].
func (s Scenario) HasBulk() bool {
	return slices.ContainsFunc(s.allSteps(), func(step Step) bool { return step.Bulk != nil })
}

// TotalPadding returns the sum of [Order.Padding] over all orders.
func (s Scenario) TotalPadding() (bytes int64) {
	for _, step := range s.allSteps() {
		for _, one := range append(step.Apart(), step) {
			if o := cmp.Or(one.Place, one.Abort); o != nil {
				bytes += int64(o.Padding)
			}
		}
	}
	return bytes
}
