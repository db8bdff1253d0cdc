package scenario

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Segment is a part of a scenario. A segment starts when the events of the previous part have been delivered. All
// segments share one database, one broker stream and the same processes. An occurrence number in a fault's point,
// such as #2, counts from the start of the segment.
type Segment struct {
	// Pace says when the relays run. An empty Pace means Stepwise. With Batch, the harness kills the idle relays
	// before the segment, and restarts them after the segment's workload.
	Pace     Pace
	Workload []Step
	Faults   []faults.Fault
}

// All returns all parts of the scenario as segments. The first segment is the scenario's own workload and faults.
func (s Scenario) All() []Segment {
	return append([]Segment{{Pace: s.Pace, Workload: s.Workload, Faults: s.Faults}}, s.Segments...)
}

// Made returns a copy of the scenario that consists of the given segments. The caller must pass at least one
// segment. The slices inside the segments are not copied.
func (s Scenario) Made(segments []Segment) Scenario {
	s.Pace, s.Workload, s.Faults = segments[0].Pace, segments[0].Workload, segments[0].Faults
	s.Segments = nil
	if len(segments) > 1 {
		s.Segments = segments[1:len(segments):len(segments)]
	}
	return s
}

// AllFaults returns the faults of all segments, in their order.
func (s Scenario) AllFaults() []faults.Fault {
	list := s.Faults
	for _, segment := range s.Segments {
		list = append(list[:len(list):len(list)], segment.Faults...)
	}
	return list
}

// Near returns the faults of the segment that contains the given order. If that segment has no faults, Near
// returns the faults of the closest earlier segment that has any.
func (s Scenario) Near(order string) (near []faults.Fault) {
	for _, segment := range s.All() {
		if len(segment.Faults) > 0 {
			near = segment.Faults
		}
		if slices.ContainsFunc(segment.Workload, func(step Step) bool { return step.Has(order) }) {
			break
		}
	}
	return near
}

// Calm returns the fault-free version of the scenario.
func (s Scenario) Calm() Scenario {
	if len(s.AllFaults()) > 0 {
		s.Watch = "" // a baseline need not wait for the alarm's time
	}
	s.Faults = nil
	segments := s.Segments
	s.Segments = nil
	for _, segment := range segments {
		segment.Faults = nil
		s.Segments = append(s.Segments, segment)
	}
	return s
}

// Has reports whether the step places or aborts the order. For a token such as pay(o1), it reports whether the step calls
// that operation.
func (s Step) Has(order string) bool {
	if order == "" {
		return false
	}
	if s.Bulk != nil {
		return s.Bulk.has(order)
	}
	for _, o := range []*Order{s.Place, s.Abort} {
		if o != nil && o.Order == order {
			return true
		}
	}
	return s.Do.isNamedBy(order) || slices.ContainsFunc(s.Apart(), func(one Step) bool { return one.Has(order) })
}

// validate returns the first mistake in the segment. The set seen holds the order names of earlier segments, and
// validate adds this segment's order names to the set.
func (s Segment) validate(seen map[string]bool) error {
	switch s.Pace {
	case "", Stepwise, Batch, Held, Burst, Slow:
	default:
		return fmt.Errorf("pace: %q is not a pace: use stepwise, batch, held, burst or slow", s.Pace)
	}
	if len(s.Workload) == 0 {
		return fmt.Errorf("workload: is empty: a scenario places at least one order")
	}
	for i, step := range s.Workload {
		orders, err := step.validateAndListOrders()
		if err != nil {
			return fmt.Errorf("workload: step %d: %w", i+1, err)
		}
		for _, o := range orders {
			if !tokenPattern.MatchString(o.Order) || o.Customer != "" && !tokenPattern.MatchString(o.Customer) {
				return fmt.Errorf("workload: step %d: order %q, customer %q: a token is 1 to 40 letters, digits and dashes", i+1, o.Order, o.Customer)
			}
			if o.Padding < 0 || o.Padding > maxPadding {
				return fmt.Errorf("workload: step %d: padding: %d is out of range; write at most %d bytes", i+1, o.Padding, maxPadding)
			}
			if seen[o.Order] {
				return fmt.Errorf("workload: step %d: order %s is placed twice: every order needs its own token", i+1, o.Order)
			}
			seen[o.Order] = true
		}
	}
	for i, f := range s.Faults {
		if err := cmp.Or(f.Validate(), s.validateMeanings(f)); err != nil {
			return fmt.Errorf("faults: fault %d: %w", i+1, err)
		}
		if f.IsDuringPrevious() && (i == 0 || !s.Faults[i-1].HasDowntime()) {
			return fmt.Errorf("faults: fault %d: %s says neither at which point it happens, nor does it follow an outage or a downtime: put it after a kill, a restart, or a fault with for", i+1, f)
		}
		if s.Pace.PilesUpOrders() && f.Do == faults.Kill && f.Lasts == faults.TheWorkload && f.On.Is(faults.Relay) {
			return fmt.Errorf("faults: fault %d: with pace %s, the relays are away for the workload anyway: use pace stepwise", i+1, s.Pace)
		}
	}
	return nil
}

// validateMeanings refuses a point that no exchange of the segment could fit.
func (s Segment) validateMeanings(f faults.Fault) error {
	for _, p := range f.Points() {
		if kind := label.KindOf(p.Label); !p.Of.IsZero() && kind != label.KindCommit && kind != label.KindRollback {
			return fmt.Errorf(`%s: of names a transaction, so it belongs to "commit" or "rollback"`, p)
		}
		if p.For != "" && !slices.ContainsFunc(s.Workload, func(step Step) bool { return step.Has(p.For) }) {
			return fmt.Errorf("%s: the workload beside this fault has no step for %s", p, p.For)
		}
	}
	return nil
}
