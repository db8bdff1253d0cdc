package progress

import (
	"sync"

	"github.com/outboxtest/outboxtest/harness"
)

// Group adds up the progress of several targets that are tested at the same time.
type Group struct {
	show func(harness.Progress)

	mu          sync.Mutex
	latest      []harness.Progress // one for each target
	targetsDone int
}

// NewGroup returns a group for the given number of targets. Whenever the total progress changes, the group calls
// show with the new total.
func NewGroup(show func(harness.Progress), targets int) *Group {
	return &Group{show: show, latest: make([]harness.Progress, targets)}
}

// ForTarget returns the callback that receives the progress of the i-th target.
func (g *Group) ForTarget(i int) func(harness.Progress) {
	return func(p harness.Progress) { g.update(func() { g.latest[i] = p }) }
}

// TargetDone counts one more target as finished.
func (g *Group) TargetDone() { g.update(func() { g.targetsDone++ }) }

// update applies a change under the lock, and shows the new total.
func (g *Group) update(change func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	change()
	total := harness.Progress{Phase: "tested", Done: g.targetsDone, Total: len(g.latest)}
	for _, p := range g.latest {
		total.Trials += p.Trials
		total.Violations += p.Violations
		total.Undecided += p.Undecided
	}
	g.show(total)
}
