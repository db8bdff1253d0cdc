// Package scenario defines a scenario, which is a workload and its faults. It also reads and writes the small YAML
// file that reproduces a trial. See docs/scenario.md.
package scenario

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/manifest"
)

// Version is the version of the file format.
const Version = 1

// Pace says when the relays may work.
type Pace string

// The paces.
const (
	// Stepwise drains the outbox between the steps of the workload.
	Stepwise Pace = "stepwise"
	// Batch runs the whole workload first, and starts the relays after that.
	Batch Pace = "batch"
)

// maxAfter limits [Step.After].
const maxAfter = 100

// Order is one order of the workload. It has a unique token and a customer.
type Order struct {
	Order    string `yaml:"order"`
	Customer string `yaml:"customer,omitempty"`
}

// maxPause limits [Step.Blocked] and [Step.Open].
const maxPause = time.Minute

// Step is one step of a workload. Exactly one of Place, Abort, Overlap and Together is set.
type Step struct {
	// Place asks the app for an order.
	Place *Order `yaml:"place,omitempty"`
	// Abort asks the app for an order that the app then rolls back.
	Abort *Order `yaml:"abort,omitempty"`
	// Overlap places two orders whose transactions overlap. The first transaction begins first, and commits only
	// after the second order's event has had time to be published.
	Overlap []Order `yaml:"overlap,omitempty"`
	// Crossed modifies Overlap. The second order's transaction begins first and makes its first write. It
	// continues after the first order's transaction has made all its writes.
	Crossed bool `yaml:"crossed,omitempty"`
	// Blocked modifies Overlap. If the second order waits for a lock of the first order's transaction, that
	// transaction is held for this long. 0 releases it at once.
	Blocked time.Duration `yaml:"blocked,omitempty"`
	// Open modifies Overlap. It is how long the first order's transaction waits before its commit, until the
	// second order is sent.
	Open time.Duration `yaml:"open,omitempty"`
	// Together sends two orders to one instance of the app at once. Each is placed or aborted. The second order
	// arrives while the first is in its transaction.
	Together []Step `yaml:"together,omitempty"`
	// After modifies Together. The second order is sent when PostgreSQL has answered this many requests of the
	// first order, and no request is held back. With 0, the first order's first write is held back until the
	// second order is answered.
	After int `yaml:"after,omitempty"`
}

// Apart splits a step with two orders into two steps that run one after another. It returns nil for a step with
// one order.
func (s Step) Apart() []Step {
	var steps []Step
	for _, o := range s.Overlap {
		steps = append(steps, Step{Place: &o})
	}
	return append(steps, s.Together...)
}

// Scenario is a workload and its faults against one target.
type Scenario struct {
	// Target is the name of a built-in target, or the path of a manifest relative to the scenario file.
	Target string
	// Pace is Stepwise when empty.
	Pace Pace
	// Replicas is the number of relays. 0 means the manifest's number.
	Replicas int
	Workload []Step
	Faults   []faults.Fault
	// Segments run after the workload. Each starts when everything before it has drained.
	Segments []Segment
}

// Orders returns the tokens of the placed orders and of the aborted orders, in all segments.
func (s Scenario) Orders() (placed, aborted []string) {
	return orderTokens(s.steps())
}

func orderTokens(steps []Step) (placed, aborted []string) {
	for _, step := range steps {
		switch {
		case step.Place != nil:
			placed = append(placed, step.Place.Order)
		case step.Abort != nil:
			aborted = append(aborted, step.Abort.Order)
		default:
			p, a := orderTokens(step.Apart())
			placed, aborted = append(placed, p...), append(aborted, a...)
		}
	}
	return placed, aborted
}

// steps returns the steps of all segments, in order.
func (s Scenario) steps() (list []Step) {
	for _, segment := range s.All() {
		list = append(list, segment.Workload...)
	}
	return list
}

// Overlaps reports whether a step of a workload is an overlap.
func (s Scenario) Overlaps() bool {
	return slices.ContainsFunc(s.steps(), func(step Step) bool { return len(step.Overlap) > 0 })
}

// Pause returns the total time that the steps wait on purpose, through Open and Blocked.
func (s Scenario) Pause() (sum time.Duration) {
	for _, step := range s.steps() {
		sum += step.Open + step.Blocked
	}
	return sum
}

// Validate returns the first mistake in a workload or a fault.
func (s Scenario) Validate() error {
	if s.Replicas < 0 || s.Replicas > manifest.MaxReplicas {
		return fmt.Errorf("replicas: %d is out of range; write 1 to %d", s.Replicas, manifest.MaxReplicas)
	}
	seen := map[string]bool{}
	for i, segment := range s.All() {
		err := segment.validate(seen)
		if err != nil && i > 0 {
			err = fmt.Errorf("segments: segment %d: %w", i, err)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (s Step) validateAndListOrders() ([]Order, error) {
	kindCount := 0
	var orders []Order
	if s.Place != nil {
		kindCount, orders = kindCount+1, append(orders, *s.Place)
	}
	if s.Abort != nil {
		kindCount, orders = kindCount+1, append(orders, *s.Abort)
	}
	if s.Overlap != nil {
		kindCount, orders = kindCount+1, append(orders, s.Overlap...)
		if len(s.Overlap) != 2 {
			return nil, fmt.Errorf("overlap has %d orders: it takes two, of which the first commits last", len(s.Overlap))
		}
	}
	if s.Together != nil {
		kindCount++
		if len(s.Together) != 2 {
			return nil, fmt.Errorf("together has %d steps: it takes two", len(s.Together))
		}
		for _, one := range s.Together {
			if one.Place == nil && one.Abort == nil {
				return nil, errors.New("together takes two steps that place or abort an order")
			}
			part, err := one.validateAndListOrders()
			if err != nil {
				return nil, fmt.Errorf("together: %w", err)
			}
			orders = append(orders, part...)
		}
	}
	if s.After != 0 && (s.Together == nil || s.After < 0 || s.After > maxAfter) {
		return nil, fmt.Errorf("after: %d belongs to together, and is a number of requests from 1 to %d", s.After, maxAfter)
	}
	if s.Crossed && s.Overlap == nil {
		return nil, errors.New("crossed belongs to overlap")
	}
	for name, duration := range map[string]time.Duration{"blocked": s.Blocked, "open": s.Open} {
		if duration != 0 && (s.Overlap == nil || duration < 0 || duration > maxPause) {
			return nil, fmt.Errorf("%s: %v belongs to overlap, and is at most %v", name, duration, maxPause)
		}
	}
	if s.Crossed && s.Open > 0 {
		return nil, errors.New("crossed and open are two ways to overlap: write one of them")
	}
	if kindCount != 1 {
		return nil, fmt.Errorf("want one of place, abort, overlap and together, found %d of them", kindCount)
	}
	return orders, nil
}

// tokenPattern allows only tokens that need no quoting in SQL, JSON, HTTP or a subject.
var tokenPattern = regexp.MustCompile(`^[a-zA-Z0-9-]{1,40}$`)
