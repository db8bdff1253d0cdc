package sweep

import (
	"fmt"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/triage"
)

// Progress is how far a run has come.
type Progress struct {
	// Phase is what the run is doing: build, recording, first look (with StopAtFirst), sweep, recovery or explore.
	Phase string
	// Done and Total count the cells of the phase, or its trials if it has no cells. Total is 0 if it is not known.
	Done, Total int
	// Trials counts the trials of the whole run so far.
	Trials int
	// Violations counts the different violations so far.
	Violations int
	// Undecided counts the trials so far that have an unknown verdict and count for the result.
	Undecided int
	// Slow says why a sweep is slow, if one thing takes most of its time.
	Slow string
}

// The phases that more than one file names.
const (
	PhaseBuild = "build"
	phaseSweep = "sweep"
)

// progressMeter counts the trials and their time, and calls Options.Progress from one goroutine at a time.
type progressMeter struct {
	options  *Options
	findings *triage.Findings

	mu      sync.Mutex
	current Progress
	seconds timesheet
}

// ReportProgress tells Options.Progress how far a phase has come.
func (r *Run) ReportProgress(phase string, done, total int) {
	r.progress.update(func(p *Progress) { p.Phase, p.Done, p.Total = phase, done, total })
}

// countTrial also reports the progress, so that it moves while a violation is replayed and shrunk.
func (m *progressMeter) countTrial(spent map[string]time.Duration, isReplay bool) {
	m.update(func(p *Progress) {
		p.Trials++
		m.seconds.add(spent, isReplay)
	})
}

// countChainedCells counts cells that shared a trial as trials of their own.
func (m *progressMeter) countChainedCells(n int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.current.Trials += n
}

// update changes the progress and reports it.
func (m *progressMeter) update(change func(*Progress)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.current)
	if p := m.current; m.options.Progress != nil && p.Phase != "" {
		if p.Phase == phaseSweep {
			p.Slow = m.seconds.whySlow(p.Done)
		}
		p.Violations, p.Undecided = m.findings.Counts()
		m.options.Progress(p)
	}
}

// timesheet holds the seconds that all trials have spent on each activity.
type timesheet map[string]float64

func (s timesheet) add(spent map[string]time.Duration, isReplay bool) {
	for activity, d := range spent {
		if isReplay {
			activity = "replays of violations"
		}
		s[activity] += d.Seconds()
	}
}

// whySlow names the activity that takes most of the time, if it takes a second or more for each cell.
func (s timesheet) whySlow(cells int) string {
	const minCells = 20 // fewer cells say too little
	total := 0.0
	for _, seconds := range s {
		total += seconds
	}
	for activity, seconds := range s {
		if cells >= minCells && seconds > total/2 && seconds >= float64(cells) {
			return fmt.Sprintf("most time goes to %s, %.0f s for each cell", activity, seconds/float64(cells))
		}
	}
	return ""
}
