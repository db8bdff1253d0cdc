package progress

import (
	"sync"

	"github.com/outboxtest/outboxtest/harness"
)

// Group adds up the progress of several targets that are tested at the same time.
type Group struct {
	showTotalProgress func(harness.Progress)

	mu                     sync.Mutex
	latestProgressByTarget []harness.Progress // one for each target
	finishedTargetCount    int
}

// NewGroup returns a group for the given number of targets. Whenever the total progress changes, the group calls
// show with the new total.
func NewGroup(show func(harness.Progress), targets int) *Group {
	return &Group{showTotalProgress: show, latestProgressByTarget: make([]harness.Progress, targets)}
}

// CallbackForTarget returns the callback that receives the progress of the i-th target.
func (g *Group) CallbackForTarget(i int) func(harness.Progress) {
	return func(p harness.Progress) { g.applyChangeAndShowTotal(func() { g.latestProgressByTarget[i] = p }) }
}

// CountFinishedTarget counts one more target as finished.
func (g *Group) CountFinishedTarget() { g.applyChangeAndShowTotal(func() { g.finishedTargetCount++ }) }

// applyChangeAndShowTotal calls change while it holds the group's mutex, and then shows the new total progress.
func (g *Group) applyChangeAndShowTotal(change func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	change()
	total := harness.Progress{Phase: "tested", Done: g.finishedTargetCount, Total: len(g.latestProgressByTarget)}
	for _, p := range g.latestProgressByTarget {
		total.Trials += p.Trials
		total.Violations += p.Violations
		total.Warnings += p.Warnings
		total.Undecided += p.Undecided
	}
	g.showTotalProgress(total)
}
