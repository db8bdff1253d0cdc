package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
)

// PathStep is one step on the path of an event.
type PathStep struct {
	Step eventpath.Kind `json:"step"`
	Role faults.Role    `json:"role"`
	// What is what the step's transaction changed, or else the label of its exchange.
	What string `json:"what"`
	// Faults counts the exercised cells of the stepwise run at this step.
	Faults map[faults.Kind]int `json:"faults,omitempty"`
}

// PathLines returns an indented table with one line for each step.
func PathLines(path []PathStep, showsFaults bool) []string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	for _, s := range path {
		line := fmt.Sprintf("  %s\t%s\t%s", replaceControlChars(string(s.Step)), replaceControlChars(string(s.Role)), replaceControlChars(s.What))
		if showsFaults {
			line += "\t" + s.DescribeFaults()
		}
		_, _ = fmt.Fprintln(table, line) // a strings.Builder takes everything
	}
	_ = table.Flush()
	return strings.Split(strings.TrimSuffix(b.String(), "\n"), "\n")
}

// DescribeFaults returns the step's faults as text, such as "cut 3, kill 1".
func (s PathStep) DescribeFaults() string {
	if len(s.Faults) == 0 {
		return "no fault"
	}
	var counts []string
	for _, kind := range slices.Sorted(maps.Keys(s.Faults)) {
		counts = append(counts, fmt.Sprintf("%s %d", replaceControlChars(string(kind)), s.Faults[kind]))
	}
	return strings.Join(counts, ", ")
}

// UntestedStepReasons returns a reason for the verdict unknown for each step that got no fault.
func UntestedStepReasons(path []PathStep) (reasons []string) {
	for _, s := range path {
		if len(s.Faults) == 0 {
			reasons = append(reasons, fmt.Sprintf("no fault fired at the %s of the %s (%s), which is on the path of every event: run the whole sweep", s.Step, s.Role, s.What))
		}
	}
	return reasons
}

// mergePaths returns the path of the first shard that has one, with the faults of all shards that saw the same steps.
func mergePaths(parts []Result) (merged []PathStep) {
	isSameStep := func(a, b PathStep) bool { return a.Step == b.Step && a.Role == b.Role && a.What == b.What }
	for _, p := range parts {
		if merged == nil {
			for _, s := range p.Path {
				merged = append(merged, PathStep{s.Step, s.Role, s.What, map[faults.Kind]int{}})
			}
		}
		if !slices.EqualFunc(merged, p.Path, isSameStep) {
			continue
		}
		for i, s := range p.Path {
			for kind, n := range s.Faults {
				merged[i].Faults[kind] += n
			}
		}
	}
	return merged
}
