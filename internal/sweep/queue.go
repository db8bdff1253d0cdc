package sweep

import (
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// queue holds the cells of a sweep and hands them out as work items. The cells that are most likely to show a bug
// come first. A queue is safe for concurrent use.
type queue struct {
	wakeUp wakeUp
	// holdsBackOthers says after which of the first cells no item begins until that cell has ended. It is set before the first item.
	holdsBackOthers func(plan.Cell) bool
	// areRoutesApart lets the cell of a route hold back only the other cells of that route.
	areRoutesApart bool

	mu           sync.Mutex
	waitingCells []plan.Cell
	runningItems []*workItem
	// waitingRuns are the fault-free runs that are still to be recorded. The next of them is due when itemsBeforeRun
	// more cells have been handed out.
	waitingRuns    []plan.Run
	itemsBeforeRun int
	// runsToRetryAlone are recorded again as soon as no other item runs. No other item begins until they have ended.
	runsToRetryAlone []plan.Run
	// finishedCount items have taken finishedTime together.
	finishedCount int
	finishedTime  time.Duration
}

// workItem is what one worker does at a time: a cell, or the recording of a fault-free run.
type workItem struct {
	faultFreeRun *plan.Run // if it is set, the item has no cell
	cell         plan.Cell
	// mustRunAlone keeps other items from beginning. hasSharedMachine is true once another item has run beside this one.
	mustRunAlone, hasSharedMachine bool
	// heldCells return to the queue when the item has finished.
	heldCells []plan.Cell
	startedAt time.Time
}

func newQueue(cells []plan.Cell) *queue { return &queue{waitingCells: slices.Clone(cells)} }

// insert puts cells at a position in the queue, or at its end if the queue is shorter.
func (q *queue) insert(position int, cells ...plan.Cell) {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.wakeUp.notify()
	q.waitingCells = slices.Insert(q.waitingCells, min(position, len(q.waitingCells)), cells...)
}

// addRuns adds fault-free runs that are to be recorded. After the given number of cells, runs and cells take turns.
func (q *queue) addRuns(runs []plan.Run, itemsBeforeFirstRun int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.wakeUp.notify()
	q.waitingRuns, q.itemsBeforeRun = runs, itemsBeforeFirstRun
}

// retryAlone queues the item's fault-free run again, for a time when nothing else runs. It does nothing and returns
// false if the item already had the machine to itself.
func (q *queue) retryAlone(item *workItem) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if item.hasSharedMachine {
		q.runsToRetryAlone = append(q.runsToRetryAlone, *item.faultFreeRun)
	}
	return item.hasSharedMachine
}

// isPaused reports whether no item may begin now, because one needs the machine to itself. The caller holds the lock.
func (q *queue) isPaused() bool {
	return slices.ContainsFunc(q.runningItems, func(item *workItem) bool { return item.mustRunAlone || len(q.runsToRetryAlone) > 0 })
}

// pauseFor lets no other item begin until this one has finished.
func (q *queue) pauseFor(item *workItem) {
	q.mu.Lock()
	defer q.mu.Unlock()
	item.mustRunAlone = true
}

// mergeCells puts new cells among the waiting cells, by their positions in order. A waiting cell that is not in that
// list, such as a second fault, stays behind the cell that it follows.
func (q *queue) mergeCells(cells, order []plan.Cell) {
	position := map[string]int{}
	for i, c := range order {
		position[c.String()] = i
	}
	cells = slices.SortedStableFunc(slices.Values(cells), func(a, b plan.Cell) int { return position[a.String()] - position[b.String()] })
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.wakeUp.notify()
	var merged []plan.Cell
	for _, waiting := range q.waitingCells {
		for limit := position[waiting.String()]; len(cells) > 0 && position[cells[0].String()] < limit; cells = cells[1:] {
			merged = append(merged, cells[0])
		}
		merged = append(merged, waiting)
	}
	q.waitingCells = append(merged, cells...)
}

// hasRunsToRecord reports whether a fault-free run may still add cells.
func (q *queue) hasRunsToRecord() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waitingRuns)+len(q.runsToRetryAlone) > 0 || slices.ContainsFunc(q.runningItems, func(item *workItem) bool { return item.faultFreeRun != nil })
}

// awaitWork waits until a work item is available. It returns false when all work is done.
func (q *queue) awaitWork() bool {
	for {
		changed := q.wakeUp.next()
		if hasWork, done := q.workStatus(); hasWork || done {
			return !done
		}
		<-changed
	}
}

// workStatus reports whether a work item is available now, and whether all work is done.
func (q *queue) workStatus() (hasWork, done bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	waiting := len(q.waitingCells) + len(q.waitingRuns) + len(q.runsToRetryAlone)
	return !q.isPaused() && waiting > 0, waiting+len(q.runningItems) == 0
}

// nextItem returns a work item, or nil if none is available now. The caller must pass the item to
// [queue.finishItem] afterwards.
func (q *queue) nextItem() *workItem {
	q.mu.Lock()
	defer q.mu.Unlock()
	item := &workItem{startedAt: time.Now()}
	switch {
	case q.isPaused():
		return nil
	case len(q.runsToRetryAlone) > 0:
		item.faultFreeRun, q.runsToRetryAlone, item.mustRunAlone = &q.runsToRetryAlone[0], q.runsToRetryAlone[1:], true
	case len(q.waitingCells) > 0 && q.waitingCells[0].GoesBeforeRecordings():
		item.cell, q.waitingCells = q.waitingCells[0], q.waitingCells[1:]
		q.holdBackFor(item)
	case len(q.waitingRuns) > 0 && (q.itemsBeforeRun <= 0 || len(q.waitingCells) == 0):
		item.faultFreeRun, q.waitingRuns, q.itemsBeforeRun = &q.waitingRuns[0], q.waitingRuns[1:], 1
	case len(q.waitingCells) > 0:
		item.cell, q.waitingCells = q.waitingCells[0], q.waitingCells[1:]
		q.itemsBeforeRun--
	default:
		return nil
	}
	for _, other := range q.runningItems {
		item.hasSharedMachine, other.hasSharedMachine = true, true
	}
	q.runningItems = append(q.runningItems, item)
	return item
}

func (q *queue) holdBackFor(item *workItem) {
	first := item.cell
	switch _, isOfRoute := plan.RouteOfRun(first.RunName); {
	case q.holdsBackOthers == nil || !q.holdsBackOthers(first):
	case isOfRoute && q.areRoutesApart:
		isHeld := func(c plan.Cell) bool { return c.RunName == first.RunName }
		item.heldCells = lists.Keep(q.waitingCells, isHeld)
		q.waitingCells = slices.DeleteFunc(q.waitingCells, isHeld)
	default:
		item.mustRunAlone = true
	}
}

// finishItem removes a work item from the list of running items. The item must not add cells to the queue
// afterwards.
func (q *queue) finishItem(item *workItem) {
	q.mu.Lock()
	defer q.mu.Unlock()
	defer q.wakeUp.notify()
	q.waitingCells = slices.Insert(q.waitingCells, 0, item.heldCells...)
	q.finishedCount, q.finishedTime = q.finishedCount+1, q.finishedTime+time.Since(item.startedAt)
	q.runningItems = slices.DeleteFunc(q.runningItems, func(other *workItem) bool { return other == item })
}

// timeLeft estimates how long the known work will take with as many jobs as are busy now.
func (q *queue) timeLeft() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	itemTime := q.finishedTime / time.Duration(max(1, q.finishedCount))
	work := time.Duration(len(q.waitingRuns)+len(q.waitingCells)) * itemTime
	return itemTime/2 + work/time.Duration(max(1, len(q.runningItems)))
}
