package plan

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"pgregory.net/rapid"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
)

// chainable are cells of one run that their ranks tell apart.
func chainable(n int) []Cell {
	cells := make([]Cell, n)
	for i := range cells {
		cells[i] = Cell{Rank: i, Segment: &scenario.Segment{}, Fault: faults.Fault{Do: faults.Kill, At: &faults.Point{}}}
	}
	return cells
}

// However chains are split and broken off, a cell is visited by one errand.
func TestEachCellOfAnAgendaIsVisitedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cells := chainable(rapid.IntRange(1, 40).Draw(t, "cells"))
		for i := range cells {
			cells[i].Run = rapid.SampledFrom([]string{RunStepwise, RunBatch}).Draw(t, "run")
		}
		a, visits := NewAgenda(cells, rapid.IntRange(1, 20).Draw(t, "length")), make([]int, len(cells))
		for _, done := a.Outlook(); !done; _, done = a.Outlook() {
			if len(a.open) == 0 || rapid.Bool().Draw(t, "another job") {
				a.Next()
			}
			e := rapid.SampledFrom(a.open).Draw(t, "errand")
			i := e.next
			has := a.Claim(e, i)
			e.began, e.stood = e.began.Add(-time.Minute), e.stood.Add(-time.Minute)
			if has && e.Cells[i].Run == e.Cells[0].Run {
				visits[e.Cells[i].Rank]++
			}
			if !has || rapid.IntRange(0, 5).Draw(t, "breaks") == 5 {
				a.Add(0, a.Rest(e)...)
				a.Close(e)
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
			a := NewAgenda(chainable(9), 9)
			e := a.Next()
			time.Sleep(start)
			a.Claim(e, 0)
			time.Sleep(3 * time.Second)
			got := 0
			if half := a.Next(); half != nil {
				got = len(half.Cells)
			}
			if got != want || a.Claim(e, 8) != (want == 0) {
				t.Errorf("with a start of %v another job takes %d cells, want %d", start, got, want)
			}
		})
	}
}

func TestKindsThatBreakChainsAreVisitedAlone(t *testing.T) {
	cells := chainable(3)
	cells[0].Fault.Do, cells[2].Fault.Do = faults.Cut, faults.Cut
	for breaks, want := range map[int]int{kindBreaks - 1: 3, kindBreaks: 2} {
		a := NewAgenda(cells, 3)
		for range breaks {
			a.Broke(cells[1])
		}
		if got := len(a.Next().Cells); got != want {
			t.Errorf("after %d breaks the chain has %d cells, want %d", breaks, got, want)
		}
	}
}
