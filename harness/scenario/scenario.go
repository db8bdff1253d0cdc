// Package scenario is the plain data of a scenario, a workload and its faults,
// and its file format: one small YAML file that reproduces a trial. See
// docs/scenario.md.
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
	// Batch runs the whole workload first and lets the relays go then.
	Batch Pace = "batch"
)

// maxAfter bounds [Step.After].
const maxAfter = 100

// Order is one order of the workload: a token that no other order has, and the
// customer it is for.
type Order struct {
	Order    string `yaml:"order"`
	Customer string `yaml:"customer,omitempty"`
}

// maxPause bounds [Step.Blocked] and [Step.Open].
const maxPause = time.Minute

// Step is one step of a workload; exactly one field is set, but for After, Blocked, Crossed and Open.
type Step struct {
	// Place asks the app for an order.
	Place *Order `yaml:"place,omitempty"`
	// Abort asks the app for an order that the business rolls back.
	Abort *Order `yaml:"abort,omitempty"`
	// Overlap places two orders whose transactions overlap: the first begins
	// first and commits after the second's event had its chance to go out.
	Overlap []Order `yaml:"overlap,omitempty"`
	// Crossed belongs to Overlap: the second order's transaction begins first, and writes what
	// follows its first write when the first order's has written everything.
	Crossed bool `yaml:"crossed,omitempty"`
	// Blocked belongs to Overlap: how long the second order waits for a lock of the first one's
	// transaction before that is let go. 0 lets it go at once.
	Blocked time.Duration `yaml:"blocked,omitempty"`
	// Open belongs to Overlap: how long the first order's transaction has been ready to commit
	// when the second order comes.
	Open time.Duration `yaml:"open,omitempty"`
	// Together asks one instance of the app for two orders at once, each placed or
	// aborted: the second comes while the first is in its transaction.
	Together []Step `yaml:"together,omitempty"`
	// After belongs to Together: the second order comes when so many of the first one's
	// requests to Postgres have been answered, and nothing is kept back. 0 keeps the first
	// one's first write back until the second has been answered.
	After int `yaml:"after,omitempty"`
}

// Apart are the steps that ask for the two orders of a step one after another; nil for a
// step that asks for one.
func (s Step) Apart() []Step {
	var steps []Step
	for _, o := range s.Overlap {
		steps = append(steps, Step{Place: &o})
	}
	return append(steps, s.Together...)
}

// Scenario is a workload and its faults against one target.
type Scenario struct {
	// Target names a built-in or is a manifest's path, relative to the file.
	Target string
	// Pace is Stepwise when empty.
	Pace Pace
	// Replicas is the number of relays; 0 takes the manifest's.
	Replicas int
	Workload []Step
	Faults   []faults.Fault
	// Segments follow, each when all before it has drained.
	Segments []Segment
}

// Orders returns the tokens that the workloads place, and those they abort.
func (s Scenario) Orders() (placed, aborted []string) {
	return orderTokens(s.steps())
}

// orderTokens are those that the steps place, and those they abort.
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

// steps are those of all the workloads, in their order.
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

// Pause is how long the workloads' steps let pass by themselves, all together.
func (s Scenario) Pause() (sum time.Duration) {
	for _, step := range s.steps() {
		sum += step.Open + step.Blocked
	}
	return sum
}

// Validate reports the first thing that is wrong with a workload or a fault.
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

// tokenPattern keeps tokens to what needs no quoting in SQL, JSON, HTTP or a subject.
var tokenPattern = regexp.MustCompile(`^[a-zA-Z0-9-]{1,40}$`)
