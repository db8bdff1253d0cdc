package e2e

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// The benchmarks of this package print ratios of alternating measurements from one run, so that results from
// different machines are comparable. docs/internals/benchmarks.md explains each number. The number of rounds is fixed, and
// b.N is ignored.

// benchRounds is how often the benchmarks of speed measure each side.
func benchRounds(b *testing.B) int { return benchSetting(b, "OUTBOXTEST_BENCH_ROUNDS", 3) }

// benchSetting reads a number from the environment.
func benchSetting(b *testing.B, name string, usual int) int {
	b.Helper()
	text := os.Getenv(name)
	if text == "" {
		return usual
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		b.Fatalf("%s is %q: want a number from 1, such as %d", name, text, usual)
	}
	return n
}

// benchSession opens a session with as many jobs as a run starts with by default.
func benchSession(b *testing.B) *harness.Session {
	b.Helper()
	// The context of the benchmark ends before its cleanups run.
	s, err := harness.Open(context.Background(), harness.Options{Jobs: min(2*runtime.NumCPU(), 8)})
	if err != nil {
		b.Fatalf("open a session: %v", err)
	}
	b.Cleanup(func() {
		if err := s.Close(); err != nil {
			b.Error(err)
		}
	})
	return s
}

// benchRun returns a new run that uses all jobs of a session.
func benchRun(b *testing.B, s *harness.Session, target targets.Target, orders int) *run {
	b.Helper()
	r := prepareRun(b, s, target)
	r.Options.Orders = orders
	return r
}

// benchPolling is a run of the reference, with its fault-free runs recorded.
func benchPolling(b *testing.B, s *harness.Session, orders int) *run {
	b.Helper()
	reference, known := builtin.Find("polling")
	if !known {
		b.Fatal("there is no built-in target polling")
	}
	r := benchRun(b, s, reference.Target, orders)
	if err := r.Recorder.RecordAll(b.Context()); err != nil {
		b.Fatal(err)
	}
	if !r.Recorder.AllPassed {
		b.Fatalf("the fault-free runs of polling do not pass: %v", r.Findings.Result("").Why)
	}
	return r
}

// withoutFindings returns a copy of the run with the same recordings and no findings.
func (r *run) withoutFindings() *run {
	fresh := sweep.New(r.Target, r.Options, r.Servers, r.Pool, time.Now())
	fresh.Recorder.Recordings, fresh.Baselines = r.Recorder.Recordings, r.Baselines
	return &run{fresh, r.session}
}

// benchSweep does the sweep of a run and returns how many cells it visited.
func benchSweep(b *testing.B, r *run) (cells int, took time.Duration) {
	b.Helper()
	before := r.Result().Trials
	begin := time.Now()
	if err := r.Sweep(b.Context()); err != nil {
		b.Fatal(err)
	}
	took = time.Since(begin)
	if n := len(violations(r)); n > 0 {
		b.Errorf("the sweep of a reference shows %d violations", n)
	}
	return r.Result().Trials - before, took
}

// benchTrials returns the cells that the sweep gives to its jobs. Second faults are left out, because they
// depend on the results of the first faults.
func benchTrials(b *testing.B, r *run) (list []plan.Cell, after *sweep.SecondFaults) {
	b.Helper()
	cells, err := r.Plan(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	return r.PlannedCells(), r.NewSecondFaults(cells)
}

// timeInParallel processes the items in parallel on the jobs of a run, and returns the total time.
func timeInParallel[T any](b *testing.B, r *run, things []T, do func(ctx context.Context, worker int, thing T) error) time.Duration {
	b.Helper()
	begin := time.Now()
	each := func(ctx context.Context, worker, i int) error { return do(ctx, worker, things[i]) }
	if err := parallel.Times(b.Context(), parallel.FixedPool(len(r.Pool.Jobs)), len(things), each); err != nil {
		b.Fatal(err)
	}
	return time.Since(begin)
}

// benchVisit executes a cell of a reference in its own trial, as a sweep does. A trial without a verdict is
// logged, and its time still counts.
func benchVisit(ctx context.Context, b *testing.B, r *run, worker int, c plan.Cell) (triage.Trial, error) {
	v, err := r.Worker(worker).ExecuteCell(ctx, c)
	switch {
	case err != nil:
		return v, fmt.Errorf("%s: %w", c, err)
	case v.Judgement.Verdict == properties.Fail:
		return v, fmt.Errorf("%s: a reference fails: %s", c, judgementText(v))
	case v.Judgement.Verdict != properties.Pass || !v.AllFaultsFired():
		b.Logf("%s has no verdict: %v %s", c, v.UnknownReasons(), v.WhyNotFired())
	}
	return v, nil
}

// measureAlternately calls each function once per round, and returns the measurements of each function. Each round starts
// with a different function, so that other load on the machine affects all equally.
func measureAlternately(rounds int, ways ...func() float64) [][]float64 {
	all := make([][]float64, len(ways))
	for round := range rounds {
		for i := range ways {
			way := (round + i) % len(ways)
			all[way] = append(all[way], ways[way]())
		}
	}
	return all
}

// quotients divides round by round.
func quotients(of, by []float64) (all []float64) {
	for i := range of {
		all = append(all, of[i]/by[i])
	}
	return all
}

func medianOf(of []float64) float64 {
	sorted := slices.Sorted(slices.Values(of))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}
