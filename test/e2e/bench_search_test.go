package e2e

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// The search strategies that are compared.
const (
	bySweep    = iota // every cell, likeliest first
	byShuffle         // every cell, in an order that a seed gives
	byMoment          // random moments of the stepwise run
	byClock           // random times, as chaos tools do
	strategies        // how many there are
)

var strategyNames = [strategies]string{"sweep", "shuffled", "moments", "clock"}

// BenchmarkSearch compares how many trials each strategy needs until a mutant violates its expected property. The
// strategies are the sweep in its default order, the shuffled sweep, random moments and random clock times. Every
// trial has one order, and none is retried or replayed. A search gives up after as many trials as the
// sweep has cells.
func BenchmarkSearch(b *testing.B) {
	s := benchSession(b)
	var table searchTable
	for _, m := range builtin.All() {
		if m.ExpectedViolation == "" || m.Incident != "" || m.Brokers != nil || !m.SupportsDatabase(databases.Postgres) {
			continue
		}
		b.Run(m.Name, func(b *testing.B) {
			h := newMutantSearch(b, s, m)
			row := searchRow{name: m.Name, code: m.NeutralName, failingRun: h.failingRun}
			if h.failingRun == "" {
				h.runAll(b, &row)
			}
			row.report(b)
			table.set(row)
			if err := table.save(os.Getenv("OUTBOXTEST_BENCH_OUT")); err != nil {
				b.Fatal(err)
			}
		})
	}
	fmt.Println(table.String())
}

// mutantSearch holds the state of all searches for one mutant's violation.
type mutantSearch struct {
	run    *run
	mutant builtin.Builtin
	// failingRun names the fault-free run that the mutant fails. It is empty if there is none.
	failingRun string
	cells      []plan.Cell
	space      plan.ScenarioSpace

	mu     sync.Mutex
	budget int // trials; grows when a sweep goes on to second faults
	known  map[string]outcome
}

// outcome is the result and the duration of a trial.
type outcome struct {
	visit triage.Trial
	took  time.Duration
}

// newMutantSearch records the fault-free runs.
func newMutantSearch(b *testing.B, s *harness.Session, m builtin.Builtin) *mutantSearch {
	b.Helper()
	const orders = 1
	h := &mutantSearch{run: benchRun(b, s, m.Target, orders), mutant: m, known: map[string]outcome{}}
	r := h.run
	runs := plan.Runs(sweep.TargetShape(r.Target, r.Options.Orders))
	r.Recorder.Recordings = make([]plan.Recording, len(runs))
	failed := make([]bool, len(runs))
	places := make([]int, len(runs))
	for i := range places {
		places[i] = i
	}
	timeInParallel(b, r, places, func(ctx context.Context, worker, i int) error {
		v, err := r.try(ctx, worker, runs[i].Scenario)
		if err != nil {
			return fmt.Errorf("the fault-free %s run: %w", runs[i].Name, err)
		}
		r.Baselines.AddFaultFreeTrial(v)
		r.Recorder.Recordings[i] = plan.Recording{Run: runs[i], History: v.History}
		failed[i] = triage.Violates(v.Judgement, m.ExpectedViolation)
		return nil
	})
	if i := slices.Index(failed, true); i >= 0 {
		h.failingRun = runs[i].Name
		return h
	}
	var err error
	if h.cells, err = r.Plan(b.Context()); err != nil {
		b.Fatal(err)
	}
	h.budget = len(h.cells)
	h.space = plan.NewSpace(sweep.TargetShape(r.Target, r.Options.Orders), r.Recorder.Recordings, max(1, r.Target.Relays(sweep.MaxExploredRelays)), r.Options.Faults)
	return h
}

// searchResult is the cost and the result of one search.
type searchResult struct {
	strategy int
	seed     uint64 // none for the sweep
	trials   int
	took     time.Duration
	found    bool
	unfired  int // trials whose fault did not fire
}

// runAll runs the searches. The sweeps run first, because they set the budget of the others. The sweep has no seed,
// and runs once for each job.
func (h *mutantSearch) runAll(b *testing.B, row *searchRow) {
	b.Helper()
	var sweeps, others []searchResult
	for range h.run.Pool.Jobs {
		sweeps = append(sweeps, searchResult{strategy: bySweep})
	}
	for seed := range benchSetting(b, "OUTBOXTEST_BENCH_SEEDS", 20) {
		for _, strategy := range []int{byClock, byMoment, byShuffle} {
			others = append(others, searchResult{strategy: strategy, seed: uint64(seed + 1)})
		}
	}
	for _, list := range [][]searchResult{sweeps, others} {
		timeInParallel(b, h.run, list, func(ctx context.Context, worker int, s searchResult) error {
			if err := h.search(ctx, worker, &s); err != nil {
				return fmt.Errorf("%s: %w", s, err)
			}
			h.mu.Lock()
			defer h.mu.Unlock()
			row.results = append(row.results, s)
			row.budget = h.budget
			fmt.Fprintf(os.Stderr, "%s: %d of %d searches done; %s\n", h.mutant.NeutralName, len(row.results), len(sweeps)+len(others), s)
			return nil
		})
	}
}

func (s searchResult) String() string {
	what := "nothing found"
	if s.found {
		what = "found"
	}
	return fmt.Sprintf("%s, seed %d: %s, %d trials, %.1f s", strategyNames[s.strategy], s.seed, what, s.trials, s.took.Seconds())
}

func (h *mutantSearch) search(ctx context.Context, worker int, s *searchResult) error {
	switch s.strategy {
	case bySweep:
		return h.sweep(ctx, worker, s, func(list []plan.Cell) []plan.Cell {
			list = slices.Clone(list)
			plan.SortByRank(list)
			return list
		})
	case byShuffle:
		return h.sweep(ctx, worker, s, func(list []plan.Cell) []plan.Cell { return plan.Shuffle(list, s.seed) })
	case byMoment:
		return h.draw(ctx, worker, s, h.space.DrawAtRandomPoint)
	default:
		return h.draw(ctx, worker, s, h.randomClock())
	}
}

// randomClock draws from a fixed set of random times, twice as large as the budget, in an order that depends on
// the seed. Trials are independent, so all seeds share the result of a trial. Otherwise the searches for a rare
// bug would take hours.
func (h *mutantSearch) randomClock() func(seed uint64, i int) scenario.Scenario {
	h.mu.Lock()
	times := 2 * h.budget
	h.mu.Unlock()
	return func(seed uint64, i int) scenario.Scenario {
		order := rand.New(rand.NewPCG(seed, 0)).Perm(times)
		return h.space.DrawAtRandomTime(1, order[i])
	}
}

// sweep visits the cells in the given order, and then does the same for the cells of the second faults.
func (h *mutantSearch) sweep(ctx context.Context, worker int, s *searchResult, order func([]plan.Cell) []plan.Cell) error {
	after := h.run.NewSecondFaults(h.cells)
	var seconds []plan.Cell
	visit := func(list []plan.Cell) error {
		for _, c := range order(list) {
			v, err := h.try(ctx, worker, s, c.Scenario)
			if err != nil || s.found {
				return err
			}
			seconds = append(seconds, after.CellsAfter(c, v)...)
		}
		return nil
	}
	if err := visit(h.cells); err != nil || s.found {
		return err
	}
	h.mu.Lock()
	h.budget = max(h.budget, len(h.cells)+len(seconds))
	h.mu.Unlock()
	return visit(seconds)
}

// draw tries one random scenario after the other.
func (h *mutantSearch) draw(ctx context.Context, worker int, s *searchResult, scenario func(seed uint64, i int) scenario.Scenario) error {
	h.mu.Lock()
	budget := h.budget
	h.mu.Unlock()
	for i := range budget {
		if _, err := h.try(ctx, worker, s, scenario(s.seed, i)); err != nil || s.found {
			return err
		}
	}
	return nil
}

func (h *mutantSearch) try(ctx context.Context, worker int, s *searchResult, sc scenario.Scenario) (triage.Trial, error) {
	out, err := h.outcome(ctx, worker, sc)
	if err != nil {
		return out.visit, err
	}
	s.trials++
	s.took += out.took
	s.found = triage.Violates(out.visit.Judgement, h.mutant.ExpectedViolation)
	if !out.visit.AllFaultsFired() {
		s.unfired++
	}
	return out.visit, nil
}

// outcome executes a scenario only once. Later searches reuse its result and its duration.
func (h *mutantSearch) outcome(ctx context.Context, worker int, sc scenario.Scenario) (outcome, error) {
	text, err := scenario.Format(sc)
	if err != nil {
		return outcome{}, err
	}
	h.mu.Lock()
	known, ok := h.known[string(text)]
	h.mu.Unlock()
	if ok {
		return known, nil
	}
	begin := time.Now()
	v, err := h.run.try(ctx, worker, sc)
	out := outcome{v, time.Since(begin)}
	if err == nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.known[string(text)] = out
	}
	return out, err
}

// medianSearch returns the median of the searches, measured with by. Searches that found nothing sort last. If the
// median is such a search, known is false: the true median is above the budget.
func medianSearch(list []searchResult, by func(searchResult) float64) (median float64, known bool) {
	sorted := slices.SortedFunc(slices.Values(list), func(a, b searchResult) int {
		if a.found != b.found {
			if a.found {
				return -1
			}
			return 1
		}
		return cmp.Compare(by(a), by(b))
	})
	n := len(sorted)
	low, high := sorted[(n-1)/2], sorted[n/2]
	return (by(low) + by(high)) / 2, high.found
}
