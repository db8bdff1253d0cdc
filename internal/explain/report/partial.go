package report

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// EndedByBudget reports whether a result is unknown only because the time limit of --budget, or that of a backlog, ran out.
// In such a result, at least one cell was exercised and every planned fault fired. Also, every trial had a verdict and
// every claimed property passed.
func EndedByBudget(r Result) bool {
	if r.Verdict != properties.UnknownResult || len(r.Why) > 0 || r.Blame != "" || len(r.Unreached) > 0 {
		return false
	}
	if r.Points.Exercised == 0 || !slices.ContainsFunc(r.gaps(), gap.isForLackOfTime) {
		return false
	}
	for _, g := range r.gaps() {
		// In a merged result, the reason "another shard" means that no shard tried the cell.
		if !g.isForLackOfTime() && (g.reason != ReasonShard || r.Shard == nil) {
			return false
		}
	}
	for _, row := range r.Matrix {
		if slices.ContainsFunc(row.Cells, func(c Cell) bool { return c.Status == Exercised && c.Reason != "" }) {
			return false
		}
	}
	return slices.ContainsFunc(r.Properties, func(p Property) bool { return p.Claimed }) &&
		!slices.ContainsFunc(r.Properties, func(p Property) bool { return p.Claimed && p.Verdict != properties.Pass })
}

// PartialOKLine says in one sentence whether --partial-ok lets an unknown result count as a pass, and why.
func PartialOKLine(r Result) string {
	if EndedByBudget(r) {
		var untried []string
		if n := cellsWithReason(r.NotTried, ReasonBudget); n.Cells > 0 && len(r.Incidents) > 0 {
			untried = append(untried, lists.Count(n.Cells, "variant"))
		} else if n.Cells > 0 {
			untried = append(untried, n.String())
		}
		if n := cellsWithReason(r.NotTried, ReasonBacklog).Cells; n > 0 {
			untried = append(untried, "the whole backlog of "+lists.Count(n, "variant"))
		}
		if n := len(r.RunsNotRecorded); n > 0 {
			untried = append(untried, lists.Count(n, "fault-free run"))
		}
		return "counts as a pass, by --partial-ok: the only gap is what the budget left untried: " + strings.Join(untried, "; also ")
	}
	if r.Points.Exercised == 0 {
		return "does not count as a pass in spite of --partial-ok: no cell was exercised"
	}
	return "does not count as a pass in spite of --partial-ok: the budget is not the only reason for the unknown verdict"
}
