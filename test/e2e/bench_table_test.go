package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

// searchRow holds the results of the searches for one mutant.
type searchRow struct {
	name, code string
	failingRun string // the fault-free run that the mutant fails
	budget     int
	results    []searchResult
}

// of returns the searches of one strategy.
func (r searchRow) of(strategy int) []searchResult {
	return slices.DeleteFunc(slices.Clone(r.results), func(s searchResult) bool { return s.strategy != strategy })
}

func trialsOf(s searchResult) float64  { return float64(s.trials) }
func secondsOf(s searchResult) float64 { return s.took.Seconds() }

// missed counts the searches of a strategy that found nothing.
func (r searchRow) missed(strategy int) (missed, of int) {
	list := r.of(strategy)
	for _, s := range list {
		if !s.found {
			missed++
		}
	}
	return missed, len(list)
}

// ratio divides a strategy's median number of trials by the sweep's. If exact is false, the ratio is a lower
// bound. If ok is false, there is nothing to compare with.
func (r searchRow) ratio(strategy int) (ratio float64, exact, ok bool) {
	if r.failingRun != "" {
		return 0, false, false
	}
	sweep, ok := medianSearch(r.of(bySweep), trialsOf)
	other, exact := medianSearch(r.of(strategy), trialsOf)
	return other / sweep, exact, ok
}

// report reports the medians as metrics of the benchmark.
func (r searchRow) report(b *testing.B) {
	b.ReportMetric(0, "ns/op") // the searches have their own units
	for strategy, name := range strategyNames {
		if r.failingRun != "" {
			b.ReportMetric(0, name+"-trials")
			continue
		}
		trials, _ := medianSearch(r.of(strategy), trialsOf)
		b.ReportMetric(trials, name+"-trials")
		missed, _ := r.missed(strategy)
		b.ReportMetric(float64(missed), name+"-missed")
	}
	if ratio, _, ok := r.ratio(byClock); ok {
		b.ReportMetric(ratio, "clock/sweep")
	}
}

// searchTable collects the rows.
type searchTable struct{ rows []searchRow }

// set adds a row, in place of an earlier one of the same mutant.
func (t *searchTable) set(row searchRow) {
	t.rows = slices.DeleteFunc(t.rows, func(r searchRow) bool { return r.name == row.name })
	t.rows = append(t.rows, row)
}

func (t searchTable) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "Trials to the first violation, median; in brackets the seconds; after it the searches that found nothing, if any.\n")
	fmt.Fprintf(&b, "%-34s %-10s %7s", "mutant", "runs as", "budget")
	for _, name := range strategyNames {
		fmt.Fprintf(&b, "  %-24s", name)
	}
	fmt.Fprintf(&b, "  %s", "clock/sweep")
	for _, r := range t.rows {
		fmt.Fprintf(&b, "\n%-34s %-10s", r.name, r.code)
		if r.failingRun != "" {
			fmt.Fprintf(&b, " %7d  0 trials for all: the fault-free %s run already fails", 0, r.failingRun)
			continue
		}
		fmt.Fprintf(&b, " %7d", r.budget)
		for strategy := range strategyNames {
			fmt.Fprintf(&b, "  %-24s", r.cell(strategy))
		}
		if ratio, exact, ok := r.ratio(byClock); ok {
			fmt.Fprintf(&b, "  %s", formatBound(ratio, exact, "%.1f"))
		}
	}
	b.WriteString("\n" + t.summary())
	return b.String()
}

// cell is one strategy's part of a row.
func (r searchRow) cell(strategy int) string {
	list := r.of(strategy)
	trials, exact := medianSearch(list, trialsOf)
	seconds, _ := medianSearch(list, secondsOf)
	text := fmt.Sprintf("%s (%s s)", formatBound(trials, exact, "%.4g"), formatBound(seconds, exact, "%.1f"))
	if missed, of := r.missed(strategy); missed > 0 {
		text += fmt.Sprintf(" %d/%d", missed, of)
	}
	return text
}

// formatBound formats a number, with ">" if it is only a lower bound.
func formatBound(n float64, exact bool, format string) string {
	text := fmt.Sprintf(format, n)
	if !exact {
		text = ">" + text
	}
	return text
}

// summary compares each strategy with the sweep, over the mutants that need a fault to fail.
func (t searchTable) summary() string {
	var b strings.Builder
	for strategy := byShuffle; strategy < strategies; strategy++ {
		var ratios []float64
		exact := true
		missed, searches, mutants, unfired, trials := 0, 0, 0, 0, 0
		for _, r := range t.rows {
			ratio, known, ok := r.ratio(strategy)
			if !ok {
				continue
			}
			ratios, exact = append(ratios, ratio), exact && known
			m, of := r.missed(strategy)
			missed, searches = missed+m, searches+of
			if m == of {
				mutants++
			}
			for _, s := range r.of(strategy) {
				unfired, trials = unfired+s.unfired, trials+s.trials
			}
		}
		if len(ratios) == 0 {
			continue
		}
		fmt.Fprintf(&b, "%s: %s times the trials of the sweep (median over %d mutants); %d of %d searches found nothing, for %d mutants none found it; of %d trials %d fired no fault\n",
			strategyNames[strategy], formatBound(medianOf(ratios), exact, "%.1f"), len(ratios), missed, searches, mutants, trials, unfired)
	}
	return b.String()
}

// save writes the table to a file, if one is named.
func (t searchTable) save(path string) error {
	if path == "" {
		return nil
	}
	if err := os.WriteFile(path, []byte(t.String()), 0o644); err != nil {
		return fmt.Errorf("keep the table: %w", err)
	}
	return nil
}
