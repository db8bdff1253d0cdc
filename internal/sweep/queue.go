package sweep

import (
	"slices"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/plan"
)

// maxChainFailures is the number of chains that cells of one kind may cause to fail. After that, each cell of this
// kind gets a separate trial. One bug can make dozens of cells fail, and each failure would waste a chain.
const maxChainFailures = 2

// queue holds the cells of a sweep and hands them out as work items. The cells that are most likely to show a bug
// come first. A queue is safe for concurrent use.
type queue struct {
	maxChainLength int

	mu            sync.Mutex
	waiting       []plan.Cell
	running       []*workItem
	chainFailures map[string]int // the key is [kindOfCell]
}

// workItem is what one worker does at a time: one cell in a trial of its own, or several cells of
// one run in a chain.
type workItem struct {
	cells []plan.Cell
	// The item still has to test cells[nextIndex:endIndex]. The cells from endIndex on were given to another item.
	next, end int
	// startedAt is when the item was handed out. readyAt is when its processes were ready for the first cell.
	startedAt, readyAt time.Time
}

func newQueue(cells []plan.Cell, maxChainLength int) *queue {
	return &queue{maxChainLength: maxChainLength, waiting: slices.Clone(cells), chainFailures: map[string]int{}}
}

// insert puts cells at a position in the queue, or at its end if the queue is shorter.
func (q *queue) insert(position int, cells ...plan.Cell) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.waiting = slices.Insert(q.waiting, min(position, len(q.waiting)), cells...)
}

// countChainFailure records that a cell has made a chain fail.
func (q *queue) countChainFailure(c plan.Cell) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.chainFailures[kindOfCell(c)]++
}

func kindOfCell(c plan.Cell) string {
	return string(c.Fault.Do) + " " + c.Fault.At.Link.Role + " " + string(c.Fault.Then.Restart)
}

// workStatus reports whether a work item is available now, and whether all work is done.
func (q *queue) state() (hasWork, done bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting) > 0 || q.slowestChain() != nil, len(q.waiting)+len(q.running) == 0
}

// nextItem returns a work item, or nil if none is available now. The caller must pass the item to
// [queue.finishItem] afterwards. If no cell is waiting, the new item takes the second half of the slowest chain's
// remaining cells.
func (q *queue) next() *workItem {
	q.mu.Lock()
	defer q.mu.Unlock()
	item := &workItem{startedAt: time.Now()}
	if len(q.waiting) > 0 {
		item.cells = q.popChain()
	} else if slow := q.slowestChain(); slow != nil {
		half := (slow.next + slow.end) / 2
		item.cells, slow.end = slow.cells[half:slow.end], half
	} else {
		return nil
	}
	item.end = len(item.cells)
	q.running = append(q.running, item)
	return item
}

// popChain removes the first waiting cell, and the cells that can share a chain with it.
func (q *queue) popChain() []plan.Cell {
	canChain := func(c plan.Cell) bool { return c.Segment != nil && q.chainFailures[kindOfCell(c)] < maxChainFailures }
	cells := []plan.Cell{q.waiting[0]}
	if q.waiting = q.waiting[1:]; !canChain(cells[0]) {
		return cells
	}
	q.waiting = slices.DeleteFunc(q.waiting, func(c plan.Cell) bool {
		joins := len(cells) < q.maxChainLength && c.Run == cells[0].Run && canChain(c)
		if joins {
			cells = append(cells, c)
		}
		return joins
	})
	return cells
}

// slowestChain returns the running chain that would gain the most time if a second worker took half of its cells.
// It returns nil if starting another trial would cost more time than it saves.
func (q *queue) slowestChain() (slowest *workItem) {
	maxSaved := time.Second
	for _, item := range q.running {
		if item.next == 0 {
			continue
		}
		saved := time.Since(item.readyAt)*time.Duration((item.end-item.next+1)/2)/time.Duration(item.next) - item.readyAt.Sub(item.startedAt)
		if saved > maxSaved {
			slowest, maxSaved = item, saved
		}
	}
	return slowest
}

// advanceToCell records that a chain has reached cell i. It returns false if another worker has taken over that
// cell.
func (q *queue) advance(item *workItem, i int) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if item.next == 0 {
		item.readyAt = time.Now()
	}
	item.next = min(max(item.next, i+1), item.end)
	return i < item.end
}

// takeUntestedCells removes and returns the cells that a finished chain did not reach.
func (q *queue) takeUnvisited(item *workItem) []plan.Cell {
	q.mu.Lock()
	defer q.mu.Unlock()
	rest := item.cells[item.next:item.end]
	item.end = item.next
	return rest
}

// finishItem removes a work item from the list of running items. The item must not add cells to the queue
// afterwards.
func (q *queue) finish(item *workItem) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running = slices.DeleteFunc(q.running, func(other *workItem) bool { return other == item })
}
