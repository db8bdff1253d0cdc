// Package progress prints the progress of a run to standard error.
package progress

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

const (
	// redrawInterval is how often the status line of a terminal is redrawn.
	redrawInterval = 100 * time.Millisecond
	// If the output is not a terminal, the meter prints separate lines. The interval between lines starts at
	// minLogInterval, and doubles until it reaches maxLogInterval.
	minLogInterval = 5 * time.Second
	maxLogInterval = time.Minute
	// maxStatusLineWidth is small enough that the status line does not wrap in an 80-column terminal.
	maxStatusLineWidth = 79
	// eraseLineSequence moves a terminal's cursor to the start of the line and erases the line.
	eraseLineSequence = "\r\x1b[2K"
)

// Meter prints the progress of a run. On a terminal, the meter redraws one status line. In a file or a pipe, it
// prints a new line from time to time.
type Meter struct {
	mu                      sync.Mutex
	w                       io.Writer
	now                     func() time.Time
	useStatusLine           bool
	isStatusLineOnScreen    bool
	lastPrintTime           time.Time
	lastPrintInterval       time.Duration
	hasPrintedSlowRunReason bool
	announced               []string

	target, phase          string
	phaseStartTime         time.Time
	trialCountAtPhaseStart int
}

// NewMeter returns a meter that prints to w.
func NewMeter(w io.Writer, useStatusLine bool) *Meter {
	return &Meter{w: w, useStatusLine: useStatusLine, now: time.Now, lastPrintTime: time.Now()}
}

// DisableStatusLine makes the meter print a new line for each update, instead of redrawing one line. Call it when
// log messages go to the same terminal.
func (m *Meter) DisableStatusLine() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.useStatusLine = false
}

// CallbackForTarget returns the callback that shows the progress of one target.
func (m *Meter) CallbackForTarget(target string) func(harness.Progress) {
	return func(p harness.Progress) { m.show(target, p) }
}

func (m *Meter) show(target string, p harness.Progress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	if m.target != target || m.phase != p.Phase {
		m.target, m.phase, m.phaseStartTime, m.trialCountAtPhaseStart = target, p.Phase, now, p.Trials
	}
	if p.Found != "" {
		m.announce(target, p.Found)
		return
	}
	if p.Route != "" {
		m.eraseStatusLine()
		fmt.Fprintf(m.w, "%s: %s\n", target, p.Route)
		return
	}
	interval := min(max(minLogInterval, 2*m.lastPrintInterval), maxLogInterval)
	if m.useStatusLine {
		interval = redrawInterval
	}
	if now.Sub(m.lastPrintTime) < interval {
		return
	}
	m.lastPrintTime, m.lastPrintInterval = now, interval
	text := formatProgress(target, p, p.Trials-m.trialCountAtPhaseStart, now.Sub(m.phaseStartTime))
	if !m.useStatusLine {
		fmt.Fprintln(m.w, strings.TrimSuffix(text+"; "+p.Slow, "; "))
		return
	}
	if p.Slow != "" && !m.hasPrintedSlowRunReason { // the reason for a slow run is too long for the status line, so it gets its own line
		fmt.Fprintf(m.w, eraseLineSequence+"%s: %s\n", target, p.Slow)
		m.hasPrintedSlowRunReason = true
	}
	fmt.Fprint(m.w, eraseLineSequence+text[:min(len(text), maxStatusLineWidth)])
	m.isStatusLineOnScreen = true
}

// announce prints only the first violation of each property, because one bug shows at many faults. The caller holds the lock.
func (m *Meter) announce(target, finding string) {
	kind, _, _ := strings.Cut(finding, ": ")
	if key := target + ": " + kind; !slices.Contains(m.announced, key) {
		m.announced = append(m.announced, key)
		m.eraseStatusLine()
		fmt.Fprintf(m.w, "%s: %s\n", target, report.PrintableLine(finding))
	}
}

// ClearStatusLine erases the status line, so that other text can be printed.
func (m *Meter) ClearStatusLine() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.eraseStatusLine()
}

// eraseStatusLine is [Meter.ClearStatusLine] for a caller that holds the lock.
func (m *Meter) eraseStatusLine() {
	if m.isStatusLineOnScreen {
		fmt.Fprint(m.w, eraseLineSequence)
		m.isStatusLineOnScreen = false
	}
}

// formatProgress returns one line of progress. The arguments trials and elapsed are both measured from the start
// of the current phase.
func formatProgress(target string, p harness.Progress, trials int, elapsed time.Duration) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s %d", target, p.Phase, p.Done)
	if p.Total > 0 {
		fmt.Fprintf(&b, "/%d", p.Total)
	}
	if p.Waiting != "" { // the status line has no room for the other numbers too
		return b.String() + ", " + p.Waiting
	}
	b.WriteString(formatTimeLeft(p, elapsed))
	b.WriteString(formatCount(p.Violations-p.Warnings, "violation") + formatCount(p.Warnings, "warning"))
	if p.Undecided > 0 {
		fmt.Fprintf(&b, ", %d without a verdict", p.Undecided)
	}
	if elapsed >= time.Second && trials > 0 {
		b.WriteString(", " + report.FormatTrialRate(float64(trials)/elapsed.Seconds()))
	}
	return b.String()
}

// formatTimeLeft shows the run's estimate, or else one from the speed of the current phase. It returns "" at
// the start of a phase. It also returns "" near the end, where the estimate would be too low because the slowest
// cells finish last.
func formatTimeLeft(p harness.Progress, elapsed time.Duration) string {
	if elapsed < 10*time.Second || p.Done < 5 || p.Done < p.Total/10 || p.Done >= p.Total-p.Total/30 {
		return ""
	}
	left, qualifier := cmp.Or(p.Left, elapsed/time.Duration(p.Done)*time.Duration(p.Total-p.Done)), "about"
	if p.Violations > 0 { // the estimate leaves out the replays of violations, which may take longer than all cells together
		qualifier = "over"
	}
	if left > 90*time.Second {
		return fmt.Sprintf(", %s %.0f min left", qualifier, left.Minutes())
	}
	return fmt.Sprintf(", %s %.0f s left", qualifier, max(5, left.Round(5*time.Second).Seconds()))
}

// formatCount returns a part of the status line, such as ", 2 warnings", or "" for a count of 0.
func formatCount(n int, noun string) string {
	if n == 0 {
		return ""
	}
	return ", " + lists.Count(n, noun)
}
