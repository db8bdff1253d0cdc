package harness

import (
	"runtime"
	"time"

	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/internal/plan"
)

// Estimate is how long a sweep will take, about.
type Estimate struct {
	// Cells are those of the recorded runs that a sweep visits, in so many Trials:
	// some share one. Second faults come to them, which only the sweep shows.
	Cells  int `json:"cells"`
	Trials int `json:"trials"`
	// Jobs is how many trials run side by side.
	Jobs int `json:"jobs"`
	// Least counts with as many processors as jobs, Most with those of this machine.
	Least time.Duration `json:"least_ns"`
	Most  time.Duration `json:"most_ns"`
}

// estimate counts the cells of the recorded runs, and what their trials will take: a
// trial of its own takes what a recorded one took and another start of what is killed;
// a chain takes one start, and for each cell an order, and a start.
func estimate(r *run, pace diagnosis.Pace) *Estimate {
	cells, err := r.plan()
	if r.coverage = nil; err != nil {
		return nil
	}
	list := errands(r.newSeconds(cells).apart(cells), r.options.Chain)
	start := time.Duration(0)
	for _, d := range pace.Starts {
		start = max(start, d)
	}
	total := time.Duration(0)
	for _, e := range list {
		total += pace.Trial
		if len(e) == 1 {
			total += start + e[0].Fault.For + e[0].Fault.Later
			continue
		}
		total += time.Duration(len(e)) * (pace.Order*3/2 + start)
	}
	e := &Estimate{Cells: len(cells), Trials: len(list), Jobs: r.options.Jobs}
	e.Least = total / time.Duration(e.Jobs)
	e.Most = total / time.Duration(max(1, min(e.Jobs, runtime.NumCPU())))
	return e
}

// errand is the cells that share a trial.
type errand []plan.Cell

// errands divides cells as a sweep does in which no chain breaks and none is slow.
func errands(cells []plan.Cell, length int) (list []errand) {
	agenda := plan.NewAgenda(cells, length)
	for e := agenda.Next(); e != nil; e = agenda.Next() {
		list = append(list, e.Cells)
	}
	return list
}
