package sweep

import (
	"fmt"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// Progress says how much of a run is done.
type Progress struct {
	// Phase is what the run is doing: build, recording, sweep, other traffic, recovery or explore.
	Phase string
	// Done is the number of finished cells in the phase, and Total is the number of all its cells. A phase without
	// cells counts trials instead. Total is 0 if the number is not known.
	Done, Total int
	// Left is an estimate of the time until all known cells are done. It is 0 if there is none.
	Left time.Duration
	// Trials is the number of trials in the whole run so far.
	Trials int
	// Violations is the number of different violations so far.
	Violations int
	// Warnings is how many of these violations are warnings.
	Warnings int
	// Undecided is the number of trials so far that had an unknown verdict and that affect the run's result.
	Undecided int
	// Slow names the activity that takes most of a slow sweep's time. It is empty if there is no such activity.
	Slow string
	// Waiting says why a trial still waits for an overdue event or effect, and for how long at most. It is set only
	// while the run makes no other progress.
	Waiting string
	// Found describes a new suspect or violation, or names its lines of code. Each text is set in only one report.
	Found string
	// Route describes the steps that one kind of request has taken without a fault. It is set in only one report, when the tests have ended.
	Route string
}

// These are the names of the phases that are used in more than one file.
const (
	PhaseBuild = "build"
	phaseSweep = "sweep"
)

// progressMeter counts the trials and their time, and calls Options.Progress from one goroutine at a time.
type progressMeter struct {
	options  *Options
	findings *triage.Findings
	// reword is nil unless the manifest has only routes.
	reword func(string) string

	mu        sync.Mutex
	current   Progress
	timeSpent secondsByActivity
	starts    report.Starts
	changedAt time.Time // when current last changed
}

// quietTimeBeforeWaits is how long a run must make no progress before it reports what its trials wait for.
const quietTimeBeforeWaits = 3 * time.Second

// ReportProgress passes the progress of a phase to the callback Options.Progress.
func (r *Run) ReportProgress(phase string, done, total int) {
	r.progress.update(func(p *Progress) { p.Phase, p.Done, p.Total, p.Left = phase, done, total, 0 })
}

// countTrial counts one trial and reports the progress. Because every trial is reported, the user also sees
// progress while a violation is replayed and shrunk.
func (m *progressMeter) countTrial(spent map[string]time.Duration, isReplay bool) {
	m.update(func(p *Progress) {
		p.Trials++
		m.timeSpent.add(spent, isReplay)
	})
}

// countStarts adds the process starts of one attempt, even if that attempt is never judged.
func (m *progressMeter) countStarts(starts report.Starts) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.starts = m.starts.Plus(starts)
}

// update changes the progress and reports it.
func (m *progressMeter) update(change func(*Progress)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change(&m.current)
	m.changedAt = time.Now()
	m.report(m.current)
}

// reportFinding tells the user of a violation at once, because its replays and the rest of the run may take minutes.
func (m *progressMeter) reportFinding(text string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.current
	p.Found = report.PrintableLine(m.inOwnWords(text))
	m.report(p)
}

// ReportRoute passes a value of [Progress.Route] to the callback Options.Progress.
func (r *Run) ReportRoute(text string) {
	r.progress.mu.Lock()
	defer r.progress.mu.Unlock()
	p := r.progress.current
	p.Route = report.PrintableLine(r.Options.Secrets.Mask(text))
	r.progress.report(p)
}

// reportWait tells the user why a trial waits, so that a run that stands still does not look broken.
func (m *progressMeter) reportWait(why string, left time.Duration) {
	m.reportIfQuiet(fmt.Sprintf("waiting up to %.0f s: %s", max(1, left.Seconds()), m.inOwnWords(why)))
}

func (m *progressMeter) inOwnWords(text string) string {
	if m.reword == nil {
		return text
	}
	return m.reword(text)
}

// reportWork tells the user how long a trial with many orders will probably go on.
func (m *progressMeter) reportWork(what string, left time.Duration) {
	m.reportIfQuiet(fmt.Sprintf("about %.0f s left: %s", max(1, left.Seconds()), what))
}

func (m *progressMeter) reportIfQuiet(waiting string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if p := m.current; time.Since(m.changedAt) >= quietTimeBeforeWaits {
		p.Waiting = waiting
		m.report(p)
	}
}

// report calls Options.Progress. The caller holds the lock.
func (m *progressMeter) report(p Progress) {
	if m.options.Progress != nil && p.Phase != "" {
		if p.Phase == phaseSweep {
			p.Slow = m.timeSpent.describeDominantActivity(p.Done)
		}
		p.Violations, p.Undecided = m.findings.Counts()
		p.Warnings = m.findings.CountWarnings()
		m.options.Progress(p)
	}
}

// secondsByActivity is a map from an activity to the total seconds that all trials have spent on that activity.
type secondsByActivity map[string]float64

func (s secondsByActivity) add(spent map[string]time.Duration, isReplay bool) {
	for activity, d := range spent {
		if isReplay {
			activity = "replays of violations"
		}
		s[activity] += d.Seconds()
	}
}

// describeDominantActivity names the activity that takes more than half of the total time and at least one second per cell. It
// returns "" if there is none.
func (s secondsByActivity) describeDominantActivity(cells int) string {
	const minCells = 20 // an average over fewer cells is not reliable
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
