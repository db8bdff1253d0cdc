package sweep

import (
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// cellProgress counts the cells of a sweep in the same three groups as the report, and shows one group after another. The number of
// finished cells never steps back, and the total follows the plan. It is safe for concurrent use.
type cellProgress struct {
	meter *progressMeter
	queue *queue

	mu          sync.Mutex
	groups      [3]cellGroup
	shownGroup  int
	timeLeft    time.Duration
	estimatedAt time.Time
}

type cellGroup struct {
	phase       string
	total, done int
}

func newCellProgress(phase string, meter *progressMeter, q *queue) *cellProgress {
	p := &cellProgress{meter: meter, queue: q}
	for i, name := range []string{phase, "other traffic", "recovery"} {
		p.groups[i] = cellGroup{phase: name}
	}
	return p
}

func (p *cellProgress) groupOf(c plan.Cell) *cellGroup {
	switch {
	case len(c.Scenario.Faults) > 1:
		return &p.groups[2]
	case c.IsOffPath:
		return &p.groups[1]
	}
	return &p.groups[0]
}

func (p *cellProgress) add(cells []plan.Cell) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range cells {
		p.groupOf(c).total++
	}
}

// remove takes out a cell that the report leaves out of its total.
func (p *cellProgress) remove(c plan.Cell) {
	p.update(func() { p.groupOf(c).total-- })
}

func (p *cellProgress) countAsDone(c plan.Cell) {
	p.update(func() { p.groupOf(c).done++ })
}

// update changes the counts and shows them.
func (p *cellProgress) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	for i := p.shownGroup; i < len(p.groups) && !p.queue.hasRunsToRecord(); i++ {
		if p.groups[i].done < p.groups[i].total {
			p.shownGroup = i
			break
		}
	}
	if now := time.Now(); now.Sub(p.estimatedAt) >= time.Second { // a figure that changes at each cell is hard to read
		p.timeLeft, p.estimatedAt = p.queue.timeLeft(), now
	}
	g := &p.groups[p.shownGroup]
	p.meter.update(func(shown *Progress) {
		shown.Phase, shown.Done, shown.Total, shown.Left = g.phase, g.done, max(g.total, g.done), p.timeLeft
	})
}
