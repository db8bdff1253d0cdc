package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Action is one of the manifest's operations on an order that an earlier step has placed. The same action twice is the
// retry of a client that got no answer. The operation "place" repeats the request that created the order.
type Action struct {
	Operation string `yaml:"operation"`
	Order     string `yaml:"order"`
}

// RacePoint says where the first of two racing requests waits for the second.
type RacePoint string

// These constants are the values of [RacePoint].
const (
	// BeforeWrite is before the request's first write to a table of its committed query. It is the default.
	BeforeWrite RacePoint = "write"
	// BeforeRead is before the request first uses such a table in any way. For a route, it is a table with an amount.
	BeforeRead RacePoint = "read"
	// BeforeCommit is before the commit of the first write.
	BeforeCommit RacePoint = "commit"
)

// Subject returns the order that a step with [Step.Place], [Step.Abort], [Step.Do] or [Step.Race] is about. It returns ""
// for any other step.
func (s Step) Subject() string {
	switch o := cmp.Or(s.Place, s.Abort); {
	case o != nil:
		return o.Order
	case s.Do != nil:
		return s.Do.Order
	case len(s.Race) > 0:
		return s.Race[0].Subject()
	}
	return ""
}

// SingleSteps yields the steps of all segments. A step with several calls is split, see [Step.Apart].
func (s Scenario) SingleSteps() iter.Seq[Step] {
	return func(yield func(Step) bool) {
		for _, step := range s.allSteps() {
			parts := step.Apart()
			if parts == nil {
				parts = []Step{step}
			}
			for _, one := range parts {
				if !yield(one) {
					return
				}
			}
		}
	}
}

// Operations returns the sorted names of the operations that the steps name. The result is empty for a scenario that only
// places and aborts orders.
func (s Scenario) Operations() (names []string) {
	for step := range s.SingleSteps() {
		if step.Do != nil {
			names = append(names, step.Do.Operation)
		} else if step.Place != nil && step.Place.Operation != "" {
			names = append(names, step.Place.Operation)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Races reports whether any step of the scenario sets [Step.Race].
func (s Scenario) Races() bool {
	return slices.ContainsFunc(s.allSteps(), func(step Step) bool { return len(step.Race) > 0 })
}

// isNamedBy reports whether a history calls this action, or a repeat of it, by the token.
func (a *Action) isNamedBy(token string) bool {
	name, order := manifest.SplitToken(token)
	return a != nil && a.Operation == name && a.Order == order
}

func (s Step) validateRace() (placed []Order, err error) {
	if s.Hold != "" && (s.Race == nil || !slices.Contains([]RacePoint{BeforeRead, BeforeWrite, BeforeCommit}, s.Hold)) {
		return nil, fmt.Errorf("hold: %q belongs to race, and is %s, %s or %s", s.Hold, BeforeRead, BeforeWrite, BeforeCommit)
	}
	if s.Race == nil {
		return nil, nil
	}
	if len(s.Race) != 2 || s.Race[0].Place == nil && s.Race[0].Do == nil || s.Race[1].Do == nil || s.Race[0].Subject() != s.Race[1].Subject() {
		return nil, errors.New("race takes two steps on one order: the first is place or do, and the second is do")
	}
	for _, one := range s.Race {
		orders, err := one.validateAndListOrders()
		if err != nil {
			return nil, fmt.Errorf("race: %w", err)
		}
		placed = append(placed, orders...)
	}
	return placed, nil
}

// validateOperations checks that each action has its order, and that the names could be those of a manifest.
func (s Scenario) validateOperations() error {
	placed, actionCount := map[string]Order{}, 0
	for one := range s.SingleSteps() {
		switch {
		case one.Abort != nil && one.Abort.Operation != "":
			return fmt.Errorf("workload: abort: %s names an operation, and only place can be rolled back: leave operation out", one.Abort.Order)
		case one.Place != nil:
			placed[one.Place.Order] = *one.Place
		case one.Do == nil:
		case placed[one.Do.Order].Order == "":
			return fmt.Errorf("workload: do: %s is about the order %q, which no earlier step places: place it first", one.Do.Operation, one.Do.Order)
		case placed[one.Do.Order].Poison:
			return fmt.Errorf("workload: do: %s is about the poison order %s, whose events are not due: use another order", one.Do.Operation, one.Do.Order)
		default:
			actionCount++
		}
	}
	if actionCount > maxOrders {
		return fmt.Errorf("workload: has %d operations, and a trial takes at most %d: split the scenario into several files", actionCount, maxOrders)
	}
	for _, name := range s.Operations() {
		if !manifest.IsOperationName(name) {
			return fmt.Errorf("workload: %q is not the name of an operation: write one of the keys under operations in the manifest, or place", name)
		}
	}
	return nil
}
