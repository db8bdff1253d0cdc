package report

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

// Hop is one piece of work that a process does for an event.
type Hop struct {
	// Name is the text by which a step or a violation refers to the hop.
	Name    string          `json:"name"`
	Kind    history.HopKind `json:"kind"`
	Process faults.Role     `json:"process"`
	From    string          `json:"from"`
	To      []string        `json:"to"`
	// Faults counts the exercised cells of all runs at this hop.
	Faults map[faults.Kind]int `json:"faults,omitempty"`
}

// PathStep is one step on the path of an event.
type PathStep struct {
	Step eventpath.Kind `json:"step"`
	Role faults.Role    `json:"role"`
	// What is what the step's transaction changed, or else the label of its exchange.
	What string `json:"what"`
	// Faults counts the exercised cells of the stepwise run at this step.
	Faults map[faults.Kind]int `json:"faults,omitempty"`
	// Hop is a [Hop.Name]. The results of older releases lack it.
	Hop string `json:"hop,omitempty"`
}

// DescribeFaults returns the step's faults as text, such as "cut 3, kill 1".
func (s PathStep) DescribeFaults() string { return describeFaultKinds(s.Faults) }

// UntestedStepReasons returns a reason for the verdict unknown for each step that got no fault.
func UntestedStepReasons(path []PathStep) (reasons []string) {
	for _, s := range path {
		if len(s.Faults) == 0 {
			reasons = append(reasons, fmt.Sprintf("no fault fired at the %s of the %s (%s), which is on the path of every event: run the whole sweep", s.Step, s.Role, s.What))
		}
	}
	return reasons
}

// mergeHops returns each hop that a shard has seen, with the faults of all shards.
func mergeHops(parts []Result) (merged []Hop) {
	for _, p := range parts {
		for _, h := range p.Hops {
			if i := slices.IndexFunc(merged, func(known Hop) bool { return known.Name == h.Name }); i >= 0 {
				merged[i].Faults = sumCounts(merged[i].Faults, h.Faults)
			} else {
				merged = append(merged, h)
			}
		}
	}
	return merged
}

// mergePaths returns the path of the first shard that has one, with the faults of all shards that saw the same steps.
func mergePaths(parts []Result) (merged []PathStep) {
	isSameStep := func(a, b PathStep) bool { return a.Step == b.Step && a.Role == b.Role && a.What == b.What }
	for _, p := range parts {
		if len(merged) == 0 {
			merged = slices.Clone(p.Path)
		} else if slices.EqualFunc(merged, p.Path, isSameStep) {
			for i, s := range p.Path {
				merged[i].Faults = sumCounts(merged[i].Faults, s.Faults)
			}
		}
	}
	return merged
}

func sumCounts[K comparable](counts ...map[K]int) map[K]int {
	sum := map[K]int{}
	for _, c := range counts {
		for key, n := range c {
			sum[key] += n
		}
	}
	return sum
}
