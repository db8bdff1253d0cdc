package harness

import (
	"context"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/parallel"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// The benchmarks of this room print ratios of what was measured in turns in one
// run, so that they can be compared between machines; docs/benchmarks.md says
// what each number means. Their rounds are fixed: b.N has no say.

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

// benchSession is a session with as many jobs as a run begins with.
func benchSession(b *testing.B) *Session {
	b.Helper()
	// The context of the benchmark ends before its cleanups run.
	s, err := Open(context.Background(), Options{Jobs: min(2*runtime.NumCPU(), 8)})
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

// benchRun is a run on all jobs of a session that has executed nothing yet.
func benchRun(b *testing.B, s *Session, target targets.Target, orders int) *run {
	b.Helper()
	r := prepared(b, s, target)
	r.Options.Orders = orders
	return r
}

// benchPolling is a run of the reference, with its fault-free runs recorded.
func benchPolling(b *testing.B, s *Session, orders int) *run {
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
		b.Fatalf("the fault-free runs of polling are not earned: %v", r.Findings.Result("").Why)
	}
	return r
}

// anew is the run with the same recordings and without findings.
func (r *run) anew() *run {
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

// benchErrands are what the sweep of a run does, as its jobs get it, without the
// second faults: these follow from what the first ones show.
func benchErrands(b *testing.B, r *run) (list []errand, after *sweep.SecondFaults) {
	b.Helper()
	cells, err := r.Plan()
	if err != nil {
		b.Fatal(err)
	}
	for _, shared := range r.PlannedTrials() {
		list = append(list, shared)
	}
	return list, r.NewSecondFaults(cells)
}

// errand is the cells that share a trial.
type errand []plan.Cell

// sideBySide gives the things to the jobs of a run and returns how long all took.
func sideBySide[T any](b *testing.B, r *run, things []T, do func(ctx context.Context, worker int, thing T) error) time.Duration {
	b.Helper()
	begin := time.Now()
	each := func(ctx context.Context, worker, i int) error { return do(ctx, worker, things[i]) }
	if err := parallel.Times(b.Context(), parallel.FixedPool(len(r.Pool.Jobs)), len(things), each); err != nil {
		b.Fatal(err)
	}
	return time.Since(begin)
}

// benchVisit executes a cell of a reference in a trial of its own, as a sweep
// does: one that comes to no verdict is told, and its time counts.
func benchVisit(ctx context.Context, b *testing.B, r *run, worker int, c plan.Cell) (triage.Trial, error) {
	v, err := r.Worker(worker).ExecuteCell(ctx, c)
	switch {
	case err != nil:
		return v, fmt.Errorf("%s: %w", c, err)
	case v.Judgement.Verdict == properties.Fail:
		return v, fmt.Errorf("%s: a reference fails: %s", c, toldOf(v))
	case v.Judgement.Verdict != properties.Pass || !v.AllFired():
		b.Logf("%s came to no verdict: %v %s", c, v.UnknownReasons(), v.WhyNotFired())
	}
	return v, nil
}

// inTurns measures several ways once in each round, each round beginning with
// another, so that what else the machine does hits all alike. It returns the
// measurements of each way.
func inTurns(rounds int, ways ...func() float64) [][]float64 {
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
