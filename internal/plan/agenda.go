package plan

import (
	"slices"
	"sync"
	"time"
)

// kindBreaks is how often cells of one kind may break chains before they are all visited alone:
// a bug shows at dozens of points, and each would cost a chain.
const kindBreaks = 2

// Agenda hands out the cells of a sweep, likeliest first, as errands. It can be used from several goroutines.
type Agenda struct {
	length int // of a chain, at most

	mu      sync.Mutex
	waiting []Cell
	open    []*Errand
	breaks  map[string]int
}

// Errand is what one job does at a time: one cell in a trial of its own, or cells of one run in a chain.
type Errand struct {
	Cells []Cell

	// The cells from next up to end are kept for the errand. Those behind were given to another one.
	next, end int
	// began is when the errand was handed out, and stood when its system was ready for the first cell.
	began, stood time.Time
}

// NewAgenda returns an agenda whose chains have at most so many cells.
func NewAgenda(cells []Cell, length int) *Agenda {
	return &Agenda{length: length, waiting: slices.Clone(cells), breaks: map[string]int{}}
}

// Add puts cells behind so many of those that wait.
func (a *Agenda) Add(behind int, cells ...Cell) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.waiting = slices.Insert(a.waiting, min(behind, len(a.waiting)), cells...)
}

// Broke notes that a cell has broken a chain.
func (a *Agenda) Broke(c Cell) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.breaks[kindOfBreak(c)]++
}

func kindOfBreak(c Cell) string {
	return string(c.Fault.Do) + " " + c.Fault.At.Link.Role + " " + string(c.Fault.Then.Restart)
}

// Outlook tells whether there is an errand to be had now, and whether all is done.
func (a *Agenda) Outlook() (work, done bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.waiting) > 0 || a.slowest() != nil, len(a.waiting)+len(a.open) == 0
}

// Next hands out an errand, which the caller ends with Close; nil when there is none now. When no cell
// waits, it is the second half of what the slowest chain has before it.
func (a *Agenda) Next() *Errand {
	a.mu.Lock()
	defer a.mu.Unlock()
	e := &Errand{began: time.Now()}
	if len(a.waiting) > 0 {
		e.Cells = a.take()
	} else if slow := a.slowest(); slow != nil {
		half := (slow.next + slow.end) / 2
		e.Cells, slow.end = slow.Cells[half:slow.end], half
	} else {
		return nil
	}
	e.end = len(e.Cells)
	a.open = append(a.open, e)
	return e
}

// take removes the first cell that waits, and those that can share a chain with it.
func (a *Agenda) take() []Cell {
	chained := func(c Cell) bool { return c.Segment != nil && a.breaks[kindOfBreak(c)] < kindBreaks }
	cells := []Cell{a.waiting[0]}
	if a.waiting = a.waiting[1:]; !chained(cells[0]) {
		return cells
	}
	a.waiting = slices.DeleteFunc(a.waiting, func(c Cell) bool {
		joins := len(cells) < a.length && c.Run == cells[0].Run && chained(c)
		if joins {
			cells = append(cells, c)
		}
		return joins
	})
	return cells
}

// slowest is the chain with the most time before it, at its pace so far, if another system would
// save more of that time than it takes to start.
func (a *Agenda) slowest() (slow *Errand) {
	most := time.Second
	for _, e := range a.open {
		if e.next == 0 {
			continue
		}
		saved := time.Since(e.stood)*time.Duration((e.end-e.next+1)/2)/time.Duration(e.next) - e.stood.Sub(e.began)
		if saved > most {
			slow, most = e, saved
		}
	}
	return slow
}

// Claim reports whether a chain that has come to its i-th cell still has it.
func (a *Agenda) Claim(e *Errand, i int) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if e.next == 0 {
		e.stood = time.Now()
	}
	e.next = min(max(e.next, i+1), e.end)
	return i < e.end
}

// Rest takes from a chain that has ended the cells that it did not come to.
func (a *Agenda) Rest(e *Errand) []Cell {
	a.mu.Lock()
	defer a.mu.Unlock()
	rest := e.Cells[e.next:e.end]
	e.end = e.next
	return rest
}

// Close says that an errand adds no cells any more.
func (a *Agenda) Close(e *Errand) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.open = slices.DeleteFunc(a.open, func(o *Errand) bool { return o == e })
}
