package progress

import (
	"sync"

	"github.com/outboxtest/outboxtest/harness"
)

// Group adds up the progress of several targets that are tested at the same time.
type Group struct {
	showTotal func(harness.Progress)

	mu                  sync.Mutex
	latestByTarget      []harness.Progress // one for each target
	finishedTargetCount int
}

// NewGroup returns a group for the given number of targets. Whenever the total progress changes, the group calls
// show with the new total.
func NewGroup(show func(harness.Progress), targets int) *Group {
	return &Group{showTotal: show, latestByTarget: make([]harness.Progress, targets)}
}

// CallbackForTarget returns the callback that receives the progress of the i-th target.
func (g *Group) CallbackForTarget(i int) func(harness.Progress) {
	return func(p harness.Progress) { g.update(func() { g.latestByTarget[i] = p }) }
}

// CountFinishedTarget counts one more target as finished.
func (g *Group) CountFinishedTarget() { g.update(func() { g.finishedTargetCount++ }) }

// update calls change while it holds the group's mutex, and then shows the new total progress.
func (g *Group) update(change func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	change()
	total := harness.Progress{Phase: "tested", Done: g.finishedTargetCount, Total: len(g.latestByTarget)}
	for _, p := range g.latestByTarget {
		total.Trials += p.Trials
		total.Violations += p.Violations
		total.Undecided += p.Undecided
	}
	g.showTotal(total)
}
