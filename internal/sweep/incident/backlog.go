package incident

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

// This file sizes the backlog of a story by the pace at which the target works one off.

const (
	// longestBacklogTime is far beyond what a fast target needs on a busy machine, so that it always gets the story as written.
	longestBacklogTime = 5 * time.Minute
	// smallerBacklogTime is what a backlog may take once it has to be made smaller.
	smallerBacklogTime = 2 * time.Minute
	// A sample that takes less than minSampleTime may show only the wait for one poll, so a larger one follows.
	minSampleTime           = 10 * time.Second
	minBacklog, sampleRatio = 10, 10
)

// Pace is the time that the target has taken for a number of orders. The zero value has measured nothing.
type Pace struct {
	Orders int
	// Took is real time, beside which the clock has skipped some.
	Took, Skipped time.Duration
}

// PaceOf measures a fault-free trial from its first order to the end of its wait.
func PaceOf(h []history.Event) Pace {
	v := history.NewView(h)
	if len(v.Calls) == 0 || v.Drain == nil {
		return Pace{}
	}
	skipped, _ := history.SkippedTime(h[v.IndexOf(v.Calls[0]):v.IndexOf(v.Drain)])
	return Pace{Orders: len(v.Calls), Took: v.Drain.At - v.Calls[0].At - skipped, Skipped: skipped}
}

// affords reports whether the orders fit into the usual time, or into a longer one that the user has granted.
func (p Pace) affords(orders int, granted time.Duration) bool {
	return p.Took/time.Duration(max(1, p.Orders))*time.Duration(orders) <= max(longestBacklogTime, granted)
}

// Backlog returns the number of orders in the case's steps bulk. Poison orders do not count, because nobody works them off.
func (c Case) Backlog() (orders int) {
	for _, segment := range c.Scenario.All() {
		for _, step := range segment.Workload {
			if isBacklog(step) {
				orders += step.Bulk.Orders
			}
		}
	}
	return orders
}

func isBacklog(step scenario.Step) bool { return step.Bulk != nil && !step.Bulk.Poison }

// NextSample returns a fault-free scenario that measures the pace better, or false if the pace is known well enough for the case.
func (c Case) NextSample(p Pace, granted time.Duration) (s scenario.Scenario, isNeeded bool) {
	orders := max(minBacklog, p.Orders*sampleRatio)
	isKnown := p.Orders > 0 && (p.affords(c.Backlog(), granted) || p.Took >= minSampleTime)
	s = scenario.Scenario{Target: c.Scenario.Target, Workload: []scenario.Step{{Bulk: &scenario.Bulk{Orders: orders}}}}
	return s, !isKnown && orders < c.Backlog()
}

// Sized returns the scenario with a backlog that the target can work off. The note is for the report, and empty if nothing has changed.
func (c Case) Sized(p Pace, granted time.Duration) (_ scenario.Scenario, note string) {
	written := c.Backlog()
	if written <= p.Orders || p.affords(written, granted) {
		return c.Scenario, ""
	}
	// The clock skips less while the harness reads large ledgers, so only the sample's own size can count on that.
	perOrder := (p.Took + p.Skipped) / time.Duration(p.Orders)
	orders, segments := max(p.Orders, int(smallerBacklogTime/perOrder)), c.Scenario.All()
	for i := range segments {
		segments[i].Workload = scaleBacklog(segments[i].Workload, orders, written)
	}
	sized := Case{Scenario: c.Scenario.Made(segments)}
	placed, _ := sized.Scenario.Orders()
	needsMore := func(f faults.Fault) bool {
		point := cmp.Or(f.At, &faults.Point{})
		return point.N > len(placed) || point.For != "" && !slices.Contains(placed, point.For)
	}
	if slices.ContainsFunc(c.Scenario.AllFaults(), needsMore) || sized.Scenario.Validate() != nil { // a step may name one of the orders
		return c.Scenario, ""
	}
	return sized.Scenario, fmt.Sprintf("The backlog was made smaller, from %d orders to %d, because the target takes %v for each. All of them need about %.0f minutes.",
		written, sized.Backlog(), perOrder.Round(time.Millisecond), (perOrder * time.Duration(written)).Minutes())
}

func scaleBacklog(steps []scenario.Step, part, whole int) []scenario.Step {
	steps = slices.Clone(steps)
	for i, step := range steps {
		if isBacklog(step) {
			bulk := *step.Bulk
			bulk.Orders = max(1, bulk.Orders*part/whole)
			bulk.Customers, steps[i].Bulk = min(bulk.Customers, bulk.Orders), &bulk
		}
	}
	return steps
}
