package e2e

import (
	"context"
	"slices"
	"sync"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

const (
	// speedOrders is the number of orders in the measured runs, the same as in outboxtest run.
	speedOrders = 3
	// speedTrials is how many trials each job executes in a round.
	speedTrials = 8
)

// BenchmarkFloor compares the harness with the floor, which has the same databases, streams, processes, orders,
// restarts and parallelism, and nothing else. "of-floor" is the harness's rate divided by the floor's. The
// measurements alternate, and the ratio is the median over the rounds.
func BenchmarkFloor(b *testing.B) {
	s := benchSession(b)
	r := benchPolling(b, s, speedOrders)
	f := floor{run: r, logs: b.TempDir()}
	list, after := benchTrials(b, r)
	b.Run("kill", func(b *testing.B) { f.compareCell(b, likeliestCell(b, list, faults.Kill)) })
	b.Run("cut", func(b *testing.B) { f.compareCell(b, likeliestCell(b, list, faults.Cut)) })
	b.Run("sweep", func(b *testing.B) { f.compareSweep(b, list, after) })
}

// likeliestCell returns the highest-ranked cell that injects the kind of fault into a relay without a delay.
func likeliestCell(b *testing.B, list []plan.Cell, kind faults.Kind) plan.Cell {
	b.Helper()
	at := slices.IndexFunc(list, func(c plan.Cell) bool {
		return c.Fault.Do == kind && c.Fault.Later+c.Fault.For == 0 && c.Fault.At.Link.Is(faults.Relay)
	})
	if at < 0 {
		b.Fatalf("no cell of the sweep is a %s of a relay", kind)
	}
	return list[at]
}

// compareCell compares trials of one cell.
func (f floor) compareCell(b *testing.B, c plan.Cell) {
	r := f.run.withoutFindings()
	trials := make([]plan.Cell, speedTrials*len(r.Pool.Jobs))
	for i := range trials {
		trials[i] = c
	}
	b.Logf("%d times %s", len(trials), c)
	f.compare(b, func() float64 {
		took := timeInParallel(b, r, trials, func(ctx context.Context, worker int, c plan.Cell) error {
			return f.play(ctx, worker, c.Scenario)
		})
		return float64(len(trials)) / took.Seconds()
	}, func() float64 {
		took := timeInParallel(b, r, trials, func(ctx context.Context, worker int, c plan.Cell) error {
			_, err := benchVisit(ctx, b, r, worker, c)
			return err
		})
		return float64(len(trials)) / took.Seconds()
	})
}

// compareSweep compares the whole sweep, second faults included.
func (f floor) compareSweep(b *testing.B, list []plan.Cell, after *sweep.SecondFaults) {
	var scenarios []scenario.Scenario
	cells, restarts := 0, 0
	add := func(e plan.Cell) {
		s := e.Scenario
		scenarios = append(scenarios, s)
		cells++
		for _, f := range s.AllFaults() {
			if f.Do == faults.Kill {
				restarts++
			}
		}
	}
	for _, e := range list {
		add(e)
	}
	// The second faults are known only after the first faults have been tried.
	first := f.run.withoutFindings()
	firsts := slices.DeleteFunc(slices.Clone(list), func(e plan.Cell) bool { return !after.GetsSecondFaults(e) })
	var mu sync.Mutex
	timeInParallel(b, first, firsts, func(ctx context.Context, worker int, e plan.Cell) error {
		v, err := benchVisit(ctx, b, first, worker, e)
		mu.Lock()
		defer mu.Unlock()
		for _, second := range after.CellsAfter(e, v) {
			add(second)
		}
		return err
	})
	b.Logf("the floor of %d cells: %d databases, %d restarts", cells, len(scenarios), restarts)
	f.compare(b, func() float64 {
		return float64(cells) / timeInParallel(b, f.run, scenarios, f.play).Seconds()
	}, func() float64 {
		n, took := benchSweep(b, f.run.withoutFindings())
		if n != cells {
			b.Logf("the sweep visited %d cells", n)
		}
		return float64(n) / took.Seconds()
	})
}

// compare measures the floor and the harness alternately.
func (f floor) compare(b *testing.B, lower, harness func() float64) {
	b.Helper()
	b.ResetTimer()
	rates := measureAlternately(benchRounds(b), lower, harness)
	b.StopTimer()
	ratios := quotients(rates[1], rates[0])
	b.ReportMetric(0, "ns/op") // the benchmark's own duration is not a result
	b.ReportMetric(medianOf(rates[0]), "floor-cells/s")
	b.ReportMetric(medianOf(rates[1]), "cells/s")
	b.ReportMetric(medianOf(ratios), "of-floor")
	b.Logf("of-floor in each round: %.2f", ratios)
}
