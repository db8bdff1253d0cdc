package report

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// gap is a part of the plan that a run did not do: some of its cells, or some of its fault-free runs.
type gap struct {
	// reason is one of the constants such as [ReasonBudget], or empty.
	reason string
	// line describes the gap and its reason to the user.
	line string
}

// isForLackOfTime reports whether a larger --budget would close the gap.
func (g gap) isForLackOfTime() bool { return g.reason == ReasonBudget || g.reason == ReasonBacklog }

// gaps returns one gap for each reason for untried cells, and one for the runs that were not recorded.
func (r Result) gaps() (list []gap) {
	for _, n := range r.NotTried {
		list = append(list, gap{n.Reason, untriedCellsLine(r, n)})
	}
	if len(r.RunsNotRecorded) > 0 {
		list = append(list, gap{r.WhyNotRecorded, unrecordedRunsLine(r)})
	}
	return list
}

// gapLines returns the lines of the gaps that have the given reason.
func (r Result) gapLines(reason string) (lines []string) {
	for _, g := range r.gaps() {
		if g.reason == reason {
			lines = append(lines, g.line)
		}
	}
	return lines
}

// untriedCellsLine returns a line that says how many cells were not tried, and why. If the budget ran out, the line
// also estimates how long those cells would take.
func untriedCellsLine(r Result, n LeftOut) string {
	if len(r.Incidents) > 0 { // their trials differ too much for an estimate
		return fmt.Sprintf("not tried: %s: %s", lists.Count(n.Cells, "variant"), n.Reason)
	}
	line := fmt.Sprintf("not tried: %s: %s", n, n.Reason)
	if n.Reason != ReasonBudget || r.Trials == 0 {
		return line
	}
	if minutes := math.Ceil(r.Seconds / float64(r.Trials) * float64(n.Cells) / 60); minutes >= 2 {
		line += fmt.Sprintf("; at this rate they need %.0f more minutes", minutes)
	}
	return line
}

// unrecordedRunsLine returns a line that names the fault-free runs that were not recorded, and says why.
func unrecordedRunsLine(r Result) string {
	label := "not recorded"
	if r.Shards > 1 {
		label += " by every shard"
	}
	line := fmt.Sprintf("%s: %s (%s)", label, lists.Count(len(r.RunsNotRecorded), "fault-free run"), strings.Join(r.RunsNotRecorded, ", "))
	return replaceControlChars(appendReason(line, r.WhyNotRecorded)) + "; the total may therefore lack cells"
}

// mergeUnrecordedRuns returns the runs that at least one shard did not record. The reason is the budget only if it is
// the reason in each of these shards, because --partial-ok accepts no other.
func mergeUnrecordedRuns(parts []Result) (runs []string, reason string) {
	for _, p := range parts {
		if len(p.RunsNotRecorded) > 0 && (len(runs) == 0 || reason == ReasonBudget) {
			reason = p.WhyNotRecorded
		}
		for _, run := range p.RunsNotRecorded {
			if !slices.Contains(runs, run) {
				runs = append(runs, run)
			}
		}
	}
	return runs, reason
}
