package main

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/report"
)

const (
	// statusEvery is how often the status line of a terminal is written again.
	statusEvery = 100 * time.Millisecond
	// plainEvery is when the first line is written where there is no terminal. Each pause is twice the last, up to plainMost.
	plainEvery = 5 * time.Second
	plainMost  = time.Minute
	// statusWidth keeps the status line on one line of a terminal.
	statusWidth = 79
)

// meter shows how far a run has come: on a terminal one line that is written
// again and again, elsewhere a plain line now and then.
type meter struct {
	mu    sync.Mutex
	w     io.Writer
	live  bool
	now   func() time.Time
	shown bool          // a status line stands on the terminal
	last  time.Time     // when something was written
	pause time.Duration // before that
	slow  bool          // the terminal was told why the sweep is

	target, phase string
	since         time.Time // when the phase began
	before        int       // trials by then
}

func newMeter(w io.Writer, live bool) *meter {
	return &meter{w: w, live: live, now: time.Now, last: time.Now()}
}

// plainly gives up the status line: something else writes to the terminal too.
func (m *meter) plainly() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.live = false
}

// of returns the callback that shows the progress of one target.
func (m *meter) of(target string) func(harness.Progress) {
	return func(p harness.Progress) { m.show(target, p) }
}

func (m *meter) show(target string, p harness.Progress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.now()
	if m.target != target || m.phase != p.Phase {
		m.target, m.phase, m.since, m.before = target, p.Phase, now, p.Trials
	}
	every := min(max(plainEvery, 2*m.pause), plainMost)
	if m.live {
		every = statusEvery
	}
	if now.Sub(m.last) < every {
		return
	}
	m.last, m.pause = now, every
	text := progressText(target, p, p.Trials-m.before, now.Sub(m.since))
	if !m.live {
		fmt.Fprintln(m.w, strings.TrimSuffix(text+"; "+p.Slow, "; "))
		return
	}
	if p.Slow != "" && !m.slow { // the status line has no room for it
		fmt.Fprintf(m.w, "\r\x1b[2K%s: %s\n", target, p.Slow)
		m.slow = true
	}
	if len(text) > statusWidth {
		text = text[:statusWidth]
	}
	// Back to the start of the line, and nothing of the old one stays.
	fmt.Fprint(m.w, "\r\x1b[2K"+text)
	m.shown = true
}

// clear takes the status line away, so that something else can be written.
func (m *meter) clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.shown {
		fmt.Fprint(m.w, "\r\x1b[2K")
		m.shown = false
	}
}

// progressText is the line: how far the run has come, and how many trials it took in this
// phase so far.
func progressText(target string, p harness.Progress, trials int, took time.Duration) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: %s %d", target, p.Phase, p.Done)
	if p.Total > 0 {
		fmt.Fprintf(&b, "/%d", p.Total)
	}
	b.WriteString(timeLeft(p, took))
	switch p.Violations {
	case 0:
	case 1:
		b.WriteString(", 1 violation")
	default:
		fmt.Fprintf(&b, ", %d violations", p.Violations)
	}
	if p.Undecided > 0 {
		fmt.Fprintf(&b, ", %d without a verdict", p.Undecided)
	}
	if took >= time.Second && trials > 0 {
		b.WriteString(", " + report.Pace(float64(trials)/took.Seconds()))
	}
	return b.String()
}

// timeLeft guesses from the pace of the phase so far, once that says something. The last cells are those that take long.
func timeLeft(p harness.Progress, took time.Duration) string {
	if took < 10*time.Second || p.Done < 5 || p.Done < p.Total/10 || p.Done >= p.Total-p.Total/30 {
		return ""
	}
	left, guess := took/time.Duration(p.Done)*time.Duration(p.Total-p.Done), "about"
	if p.Violations > 0 { // their replays are no cells, and may take longer than all of them
		guess = "over"
	}
	if left > 90*time.Second {
		return fmt.Sprintf(", %s %.0f min left", guess, left.Minutes())
	}
	return fmt.Sprintf(", %s %.0f s left", guess, max(5, left.Round(5*time.Second).Seconds()))
}
