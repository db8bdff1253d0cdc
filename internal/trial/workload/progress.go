package workload

import (
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
)

// Progress is a counter of the workload steps in the current segment. Only steps that place orders are counted. It
// is safe for concurrent use.
type Progress struct {
	mu              sync.Mutex
	totalSteps      int
	begunSteps      int
	finishedSteps   int
	lastStepEndedAt time.Duration // since the trial began
	// skipWaitAfterStep is the number of steps that had begun at the last call of [Progress.SkipNextWait], or -1.
	skipWaitAfterStep int
	hasEnded          bool
}

// ExpectSegment notes that another segment's orders are to come. It must be called before that segment's faults can fire.
func (p *Progress) ExpectSegment() { p.setEnded(false) }

func (p *Progress) setEnded(hasEnded bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hasEnded = hasEnded
}

// HasEnded reports whether the segment's last order has ended.
func (p *Progress) HasEnded() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.hasEnded
}

// BeginSegment resets the counts for a segment with these steps.
func (p *Progress) BeginSegment(workload []scenario.Step) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.totalSteps, p.begunSteps, p.finishedSteps, p.skipWaitAfterStep = 0, 0, 0, -1
	for _, step := range workload {
		p.totalSteps += oneIfStepPlacesOrders(step)
	}
}

// oneIfStepPlacesOrders returns 1 for a step that places orders, and 0 for one that aborts an order.
func oneIfStepPlacesOrders(s scenario.Step) int {
	if s.Abort != nil {
		return 0
	}
	return 1
}

// BeginStep counts a step as begun.
func (p *Progress) BeginStep(s scenario.Step) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.begunSteps += oneIfStepPlacesOrders(s)
}

func (p *Progress) endStep(s scenario.Step, at time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s.Abort == nil {
		p.finishedSteps, p.lastStepEndedAt = p.finishedSteps+1, at
	}
}

// StepsBegun returns how many steps have begun.
func (p *Progress) StepsBegun() int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.begunSteps
}

// FinishedStepAfter reports whether the workload has finished the next step after the given number of steps. It
// also returns true if the segment has no such step.
func (p *Progress) FinishedStepAfter(begun int) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.finishedSteps > begun || begun >= p.totalSteps
}

// LastStepEnd returns when the last step ended, counted from the start of the trial, or 0.
func (p *Progress) LastStepEnd() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.lastStepEndedAt
}

// SkipNextWait tells the workload to place the next order immediately, because a fault has hit a relay. The relay
// then finds a second event when it resumes, or misses the notification for that event.
func (p *Progress) SkipNextWait() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.skipWaitAfterStep = p.begunSteps
}

// ShouldSkipNextWait reports whether the next order should be placed immediately.
func (p *Progress) ShouldSkipNextWait() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.skipWaitAfterStep == p.begunSteps
}
