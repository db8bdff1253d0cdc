package route

import (
	"math"
	"slices"
	"strconv"

	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// A transaction that is rolled back may leave its values in a cache, and the next request then stores them. A request without a key
// may count twice if it is sent twice, but each of its commits moves an amount only by what the request says.

// learnSteps finds the amounts that a request moves in one commit, by a number of its own. It goes by the second copy, because a cache
// may have given the first a balance from before the saved state.
func (r *Route) learnSteps(l Lesson, request manifest.Request) {
	if l.Again == nil || len(r.Outputs) == 0 {
		return
	}
	s := r.Resend
	s.stepByAmount = map[manifest.Effect]float64{}
	for e, sum := range r.totalsOf(slices.Concat(l.Commits, l.Again.Commits)).ByEffect {
		step := sum - s.totals.ByEffect[e]
		isOfRequest := slices.ContainsFunc(l.rowsOf(l.Calls[0]), func(row outboxrow.Change) bool { return row.Table == e.Table })
		if isInOneCommit := isOfRequest && countCommitsTo(e.Table, l.Commits) == 1; isAmount(e) && isInOneCommit && hasNumber(request, step) {
			s.stepByAmount[e] = step
		}
	}
}

// hasNumber is false for 1, by which a version or a counter moves too. A gap in those does no harm.
func hasNumber(request manifest.Request, number float64) bool {
	return number != 0 && math.Abs(number) != 1 && slices.ContainsFunc(fieldsOf(request), func(f fieldrule.Field) bool {
		value, err := strconv.ParseFloat(f.Value, 64)
		return err == nil && isClose(math.Abs(value), math.Abs(number))
	})
}

func isClose(a, b float64) bool { return math.Abs(a-b) < 1e-6 }

func countCommitsTo(table string, commits []Commit) int {
	return len(lists.Keep(commits, func(c Commit) bool { return Activity{Commits: []Commit{c}}.hasChanged(table) }))
}

// MayKeepRolledBack reports whether a trial can see if the next request stores an amount of one that was rolled back.
func (s *Resend) MayKeepRolledBack() bool { return s != nil && len(s.stepByAmount) > 0 }

// inflatedAmounts returns those that have moved by more steps than they have had commits.
func (s *Resend) inflatedAmounts(totals footprint.Totals, commits []Commit) (lines []string) {
	for e, step := range s.stepByAmount {
		steps := totals.ByEffect[e] / step
		if isClose(steps, math.Round(steps)) && int(math.Round(steps)) > countCommitsTo(e.Table, commits) {
			lines = append(lines, lineOf(e))
		}
	}
	slices.Sort(lines)
	return lines
}
