package sweep

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// chainable returns cells of one run. Each has a different rank.
func chainable(n int) []plan.Cell {
	cells := make([]plan.Cell, n)
	for i := range cells {
		cells[i] = plan.Cell{Rank: i, Segment: &scenario.Segment{}, Fault: faults.Fault{Do: faults.Kill, At: &faults.Point{}}}
	}
	return cells
}

// Each cell is visited by exactly one work item, however the chains are split or end early.
func TestEachCellOfAQueueIsVisitedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := chainable(rapid.IntRange(1, 40).Draw(t, "cells"))
		for i := range cells {
			cells[i].RunName = rapid.SampledFrom([]string{plan.RunStepwise, plan.RunBatch}).Draw(t, "run")
		}
		q, visits := newQueue(cells, packer{maxChainLength: rapid.IntRange(1, 20).Draw(t, "length")}), make([]int, len(cells))
		for _, done := q.workStatus(); !done; _, done = q.workStatus() {
			if len(q.runningItems) == 0 || rapid.Bool().Draw(t, "another job") {
				q.nextItem()
			}
			e := rapid.SampledFrom(q.runningItems).Draw(t, "work item")
			i := e.nextIndex
			has := q.advanceToCell(e, i)
			e.startedAt, e.readyAt = e.startedAt.Add(-time.Minute), e.readyAt.Add(-time.Minute)
			if has && e.cells[i].RunName == e.cells[0].RunName {
				visits[e.cells[i].Rank]++
			}
			if !has || rapid.IntRange(0, 5).Draw(t, "breaks") == 5 {
				q.insert(0, q.takeUntestedCells(e)...)
				q.finishItem(e)
			}
		}
		if slices.Min(visits) != 1 || slices.Max(visits) != 1 {
			t.Fatalf("visits: %v", visits)
		}
	})
}

func TestAChainIsSplitWhereThatSavesMoreThanAStart(t *testing.T) {
	for start, want := range map[time.Duration]int{time.Second: 4, time.Minute: 0} {
		synctest.Test(t, func(t *testing.T) {
			q := newQueue(chainable(9), packer{maxChainLength: 9})
			e := q.nextItem()
			time.Sleep(start)
			q.advanceToCell(e, 0)
			time.Sleep(3 * time.Second)
			got := 0
			if half := q.nextItem(); half != nil {
				got = len(half.cells)
			}
			if got != want || q.advanceToCell(e, 8) != (want == 0) {
				t.Errorf("with a start of %v another job takes %d cells, want %d", start, got, want)
			}
		})
	}
}

func TestALongSweepIsNotSplitForAFewSeconds(t *testing.T) {
	for age, wantSplit := range map[time.Duration]bool{time.Minute: true, 3 * time.Minute: false} {
		synctest.Test(t, func(t *testing.T) {
			q := newQueue(chainable(9), packer{maxChainLength: 9})
			time.Sleep(age)
			q.advanceToCell(q.nextItem(), 0)
			time.Sleep(3 * time.Second) // half of the other cells take 12 s
			if isSplit := q.nextItem() != nil; isSplit != wantSplit {
				t.Errorf("after %v the chain is split: %t", age, isSplit)
			}
		})
	}
}

func TestKindsThatBreakChainsAreVisitedAlone(t *testing.T) {
	cells := chainable(3)
	cells[0].Fault.Do, cells[2].Fault.Do = faults.Cut, faults.Cut
	for breaks, want := range map[int]int{maxChainFailures - 1: 3, maxChainFailures: 2} {
		q := newQueue(cells, packer{maxChainLength: 3})
		for range breaks {
			q.countChainFailure(cells[1])
		}
		if got := len(q.nextItem().cells); got != want {
			t.Errorf("after %d breaks the chain has %d cells, want %d", breaks, got, want)
		}
	}
}

func TestACellThatHoldsBackOthersGoesBeforeTheRecordings(t *testing.T) {
	for _, holdsBack := range []bool{false, true} {
		cells := killCells(t, "outage", "b")
		cells[0].Fault.Lasts = faults.TheRetries
		q := newQueue(cells, packer{maxChainLength: 32})
		q.holdsBackOthers = func(plan.Cell) bool { return holdsBack }
		q.addRuns([]plan.Run{{Name: plan.RunBatch}}, 0)
		first := q.nextItem()
		if second := q.nextItem(); len(first.cells) != 1 || (second == nil) != holdsBack {
			t.Errorf("holds back %t: got %+v and %+v", holdsBack, first, second)
		}
		if q.finishItem(first); q.nextItem() == nil {
			t.Errorf("holds back %t: no item follows", holdsBack)
		}
	}
}

func TestTheFirstCellOfARouteHoldsBackOnlyThatRoute(t *testing.T) {
	cells := killCells(t, "outage", "same route", "other route")
	cells[0].Fault.Lasts = faults.TheRetries
	cells[0].RunName, cells[1].RunName, cells[2].RunName = plan.RunOfRoute("POST /a"), plan.RunOfRoute("POST /a"), plan.RunOfRoute("POST /b")
	q := newQueue(cells, packer{maxChainLength: 1})
	q.holdsBackOthers, q.areRoutesApart = func(plan.Cell) bool { return true }, true
	first, second := q.nextItem(), q.nextItem()
	if second == nil || second.cells[0].RunName != cells[2].RunName || q.nextItem() != nil {
		t.Fatalf("only the other route may begin, got %+v", second)
	}
	q.finishItem(first)
	if third := q.nextItem(); third == nil || third.cells[0].String() != cells[1].String() {
		t.Errorf("the held cell must follow, got %+v", third)
	}
}
