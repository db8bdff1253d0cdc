package doctor

import (
	"math"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// Estimate is roughly how long a quick run or a whole sweep will take, if it finds no violation.
type Estimate struct {
	// Cells is the number of cells of the recorded runs. Trials is the same, because each cell is one trial.
	// Neither number includes second faults, because those are planned during the sweep.
	Cells  int `json:"cells"`
	Trials int `json:"trials"`
	// SecondFaults is the expected number of second faults.
	SecondFaults int `json:"second_faults"`
	// Starts is how often the trials start a process of the target, and Processor is the processor time of all trials.
	// Both include the fault-free runs and the second faults.
	Starts    int           `json:"starts"`
	Processor time.Duration `json:"processor_ns"`
	// Longest is the duration of the longest trial.
	Longest time.Duration `json:"longest_ns"`
	// Jobs is how many trials run side by side.
	Jobs int `json:"jobs"`
	// Least is the run's duration if each job has its own CPU. Most is the duration with the CPUs of this
	// machine.
	Least time.Duration `json:"least_ns"`
	Most  time.Duration `json:"most_ns"`
}

// Jobs describes the jobs of the run that is estimated.
type Jobs struct {
	// Count is the number of jobs that the run starts with. If CanAdd is true, it adds jobs while processors are idle.
	Count  int
	CanAdd bool
}

// plannedRun is the work of a run at one depth.
type plannedRun struct {
	faultFreeRuns    []plan.Run
	cells            []plan.Cell
	getsSecondFaults func(plan.Cell) bool
	isQuick          bool
	standing         standing
}

// estimate adds up the predicted costs of a run's trials, and spreads them over the jobs and the processors.
func (m costModel) estimate(p plannedRun, jobs Jobs, processors int) *Estimate {
	e := &Estimate{Cells: len(p.cells), Trials: len(p.cells)}
	var total cost
	hasStalled := map[faults.Link]bool{}
	isStanding := false
	add := func(s scenario.Scenario) time.Duration {
		isKept := p.standing.isKeptBy(m.target, s)
		boots := !isStanding || !isKept || p.standing.needsBoot(s)
		c, starts := m.predict(s, m.silenceTime(s, hasStalled), boots, p.standing.rolesToStart(s)...)
		isStanding = isKept
		total, e.Starts = total.plus(c), e.Starts+starts
		return c.wall
	}
	var firstRecording cost // no other trial can run before this one has ended
	for i, run := range p.faultFreeRuns {
		if took := add(run.Scenario); i == 0 {
			firstRecording = total
		} else {
			e.Longest = max(e.Longest, took)
		}
	}
	trials := slices.Clone(p.cells)
	for _, c := range p.cells {
		if p.getsSecondFaults(c) {
			trials = append(trials, p.likelySecondFaults(c)...)
		}
	}
	for _, c := range trials {
		e.Longest = max(e.Longest, add(c.Scenario))
	}
	e.SecondFaults = len(trials) - e.Cells
	rest := total.minus(firstRecording)
	e.Jobs = jobs.reached(rest, processors, len(trials))
	rest.processor += time.Duration(e.Jobs-1) * m.job.processor
	if p.standing.isKeptBy(m.target, scenario.Scenario{}) { // each further job that gets a trial boots a system of its own
		boot, starts := m.predict(scenario.Scenario{}, 0, true)
		for range min(e.Jobs, len(trials)) - 1 {
			rest, e.Starts = rest.plus(boot), e.Starts+starts
		}
	}
	before, busy := m.job.wall+firstRecording.wall, rest.processor/time.Duration(min(processors, e.Jobs))
	e.Processor = m.job.processor + firstRecording.processor + rest.processor
	e.Least = before + max(rest.wall/time.Duration(e.Jobs), e.Longest)
	// The plan begins its slow cells by the middle of the run.
	e.Most = max(e.Least, before+busy, before+busy/2+e.Longest)
	return e
}

// reached returns how many jobs a run has once they keep the processors busy.
func (j Jobs) reached(work cost, processors, trials int) int {
	if !j.CanAdd || work.processor == 0 {
		return j.Count
	}
	needed := int(math.Ceil(float64(processors) * work.wall.Seconds() / work.processor.Seconds()))
	return max(j.Count, min(needed, trials, sweep.JobLimit(processors)))
}

// silenceTime returns how long a scenario waits if it has a silence. Most clients have no timeout by default, so the
// estimate assumes that a silence stalls the role. The sweep then shortens the waits of that link's other silences.
func (m costModel) silenceTime(s scenario.Scenario, hasStalled map[faults.Link]bool) time.Duration {
	i := slices.IndexFunc(s.Faults, func(f faults.Fault) bool { return f.Do == faults.Silence })
	if i < 0 {
		return 0
	}
	link := s.Faults[i].Target()
	limits := outlook.Limits{Waits: history.Waits{Deadline: history.Promise{Time: m.target.Drain.Time()}, Recheck: hasStalled[link]}}
	hasStalled[link] = true
	return limits.SilenceTime()
}

// likelySecondFaults returns cells that cost about as much as the second faults after a cell. The real ones follow
// from the cell's trial. Each first fault is repeated. In a quick run, a cut is also followed by about one kill. In a
// whole sweep, it is followed by a kill at each kind of exchange of its role, and is repeated at the reconnect too.
func (p plannedRun) likelySecondFaults(first plan.Cell) []plan.Cell {
	followedBy := func(kind faults.Kind) plan.Cell {
		c := first
		c.Fault = faults.Fault{At: first.Fault.At, Do: kind}
		c.Scenario.Faults = []faults.Fault{first.Fault, c.Fault}
		return c
	}
	cells := []plan.Cell{followedBy(first.Fault.Do)}
	switch {
	case first.Fault.Do == faults.Kill:
	case p.isQuick:
		cells = append(cells, followedBy(faults.Kill))
	default:
		cells = append(cells, cells[0])
		for range min(countKindsOfWork(p.cells, first.Fault.At.Link.Role), sweep.MaxSecondFaults-2) {
			cells = append(cells, followedBy(faults.Kill))
		}
	}
	return cells
}

// countKindsOfWork returns at how many kinds of exchange the cells kill a role while it works on an order.
func countKindsOfWork(cells []plan.Cell, role string) int {
	kinds := map[label.Label]bool{}
	for _, c := range cells {
		if f := c.Fault; f.Do == faults.Kill && f.At.Link.Role == role {
			if kind := label.Of(f.At.Label); !kind.IsConnectionSetup() && !kind.IsIdle() {
				kinds[kind] = true
			}
		}
	}
	return len(kinds)
}
