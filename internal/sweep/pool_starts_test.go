package sweep

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// acquiresWithin reports whether the pool gives out a worker within the time, which is virtual in these tests.
func acquiresWithin(t *testing.T, p *Pool, d time.Duration) bool {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	_, ok := p.Acquire(ctx)
	return ok
}

func stopAddedJobs(t *testing.T, p *Pool) {
	t.Helper()
	if err := p.StopAddedJobs(); err != nil {
		t.Error(err)
	}
}

func TestASecondTrialWaitsOnlyForSlowStartsOnBusyProcessors(t *testing.T) {
	const many = 10_000 // more than any machine has processors
	for name, c := range map[string]struct {
		underWay    int
		needed      time.Duration
		hasCapacity bool
		want        bool
	}{
		"slow starts use the processors": {many, 20 * time.Second, false, false},
		"the slow starts only wait":      {many, 20 * time.Second, true, true},
		"the slow starts are over":       {0, 20 * time.Second, false, true},
		"the starts are quick":           {many, 50 * time.Millisecond, false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			p := &Pool{Jobs: make([]Job, 2), HasCapacity: func() bool { return c.hasCapacity }, Starts: func() (int, time.Duration) { return c.underWay, c.needed }}
			if !acquiresWithin(t, p, time.Millisecond) {
				t.Errorf("%s: the first trial has to wait", name)
			}
			if got := acquiresWithin(t, p, time.Minute); got != c.want {
				t.Errorf("%s: the second trial begins: %t", name, got)
			}
		})
	}
}

// The processors are idle until the first trial has launched its processes. That must not let a second slow trial in.
func TestSlowTrialsDoNotBeginAtTheSameMoment(t *testing.T) {
	for needed, want := range map[time.Duration]bool{20 * time.Second: false, 50 * time.Millisecond: true} {
		synctest.Test(t, func(t *testing.T) {
			p := &Pool{Jobs: make([]Job, 2), HasCapacity: func() bool { return true }, Starts: func() (int, time.Duration) { return 0, needed }}
			first, second := acquiresWithin(t, p, time.Microsecond), acquiresWithin(t, p, time.Microsecond)
			if got := first && second; got != want {
				t.Errorf("with starts of %v, two trials begin at once: %t", needed, got)
			}
		})
	}
}

func TestAPoolGrowsToItsBaseOnABusyMachine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var started atomic.Int64
		p := &Pool{Jobs: make([]Job, 1), BaseJobCount: 4, StartJob: func(context.Context) (Job, func() error, error) {
			started.Add(1)
			time.Sleep(time.Second)
			return nil, nil, nil
		}}
		defer stopAddedJobs(t, p)
		trials := 0
		for acquiresWithin(t, p, time.Minute) {
			trials++
		}
		if trials != 4 || started.Load() != 3 {
			t.Errorf("%d trials run, and %d jobs were added", trials, started.Load())
		}
	})
}

func TestJobsOfAQuickTargetAreStartedDuringTheFirstTrial(t *testing.T) {
	for needed, want := range map[time.Duration]int64{50 * time.Millisecond: 3, 20 * time.Second: 0} {
		synctest.Test(t, func(t *testing.T) {
			var started atomic.Int64
			p := &Pool{Jobs: make([]Job, 1), BaseJobCount: 4, HasCapacity: func() bool { return true }, Starts: func() (int, time.Duration) { return 0, needed }}
			p.StartJob = func(context.Context) (Job, func() error, error) {
				started.Add(1)
				return nil, nil, nil
			}
			defer stopAddedJobs(t, p)
			acquiresWithin(t, p, time.Second)
			if time.Sleep(time.Minute); started.Load() != want {
				t.Errorf("with starts of %v, %d jobs were added, want %d", needed, started.Load(), want)
			}
		})
	}
}

func TestTheStartOfAJobEndsWithTheRunAndNotWithItsPhase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hasEnded, isStopped atomic.Bool
		p := &Pool{Jobs: make([]Job, 1), BaseJobCount: 2, Log: slog.New(slog.DiscardHandler)}
		p.StartJob = func(ctx context.Context) (Job, func() error, error) {
			<-ctx.Done()
			hasEnded.Store(true)
			return nil, func() error { isStopped.Store(true); return nil }, ctx.Err()
		}
		acquiresWithin(t, p, time.Second)
		acquiresWithin(t, p, time.Second)
		if synctest.Wait(); hasEnded.Load() {
			t.Error("the end of the phase has cancelled the start")
		}
		if stopAddedJobs(t, p); !hasEnded.Load() || !isStopped.Load() {
			t.Errorf("the start has ended: %t, and its servers are stopped: %t", hasEnded.Load(), isStopped.Load())
		}
	})
}

func TestTheBudgetEndsTheSchemaStep(t *testing.T) {
	const schemaTime = 20 * time.Second
	for name, c := range map[string]struct {
		options Options
		want    time.Duration
	}{
		"a short budget":   {Options{Budget: 5 * time.Second}, 5 * time.Second},
		"a long budget":    {Options{Budget: time.Minute}, schemaTime},
		"no budget":        {Options{}, schemaTime},
		"random scenarios": {Options{Budget: 5 * time.Second, ExploreTrials: 1}, schemaTime},
	} {
		synctest.Test(t, func(t *testing.T) {
			r, start := newTestRun(t, nil, nil), time.Now()
			r.Options = c.options
			err := r.CreateJobs(t.Context(), func(ctx context.Context, _ int) (Job, error) {
				select {
				case <-time.After(schemaTime):
					return &fakeJob{}, nil
				case <-ctx.Done():
					return nil, errServer // a cancelled statement can look like any other error
				}
			})
			if _, hasSchema := r.Pool.Jobs[0].(*fakeJob); err != nil || time.Since(start) != c.want || hasSchema != (c.want == schemaTime) {
				t.Errorf("%s: after %v, the job has a schema: %t, %v", name, time.Since(start), hasSchema, err)
			}
		})
	}
}

func TestASchemaErrorWithinTheBudgetIsReturned(t *testing.T) {
	r := newTestRun(t, nil, nil)
	r.Options.Budget = time.Hour
	if err := r.CreateJobs(t.Context(), func(context.Context, int) (Job, error) { return nil, errServer }); !errors.Is(err, errServer) {
		t.Errorf("got %v", err)
	}
}

// With known failures, the budget lets a trial prove a loss. The replays of that loss get no such exception.
func TestTheBudgetEndsReplaysThatWaitForAnOverdueEvent(t *testing.T) {
	r, job := newFakeRun(t, nil)
	r.Options.FinishOverdueTrials = true
	var givesUp []bool
	job.answer = func(c call) answer {
		budget := r.Budget
		r.Budget = NewBudget(time.Second, time.Now().Add(-time.Hour))
		givesUp, r.Budget = append(givesUp, c.options.ShouldGiveUp(true)), budget
		return loss("o1")
	}
	visit(t, r, killCells(t, "a"))
	wantEqual(t, "the trial and its first replay are given up", givesUp[:2], false, true)
}

func TestAFurtherJobHasToBePaidForWithIdleTime(t *testing.T) {
	const bootCost = 10 * time.Second
	for idleCPUs, want := range map[float64]int64{0.2: 0, 0.5: 1} {
		synctest.Test(t, func(t *testing.T) {
			var started atomic.Int64
			begin := time.Now()
			p := &Pool{Jobs: make([]Job, 1), HasCapacity: func() bool { return true }, BootCost: func() time.Duration { return bootCost }}
			p.IdleTime = func() time.Duration { return time.Duration(idleCPUs * float64(time.Since(begin))) }
			p.StartJob = func(context.Context) (Job, func() error, error) {
				started.Add(1)
				return nil, nil, nil
			}
			defer stopAddedJobs(t, p)
			for time.Since(begin) < time.Minute {
				acquiresWithin(t, p, time.Second)
			}
			if started.Load() != want {
				t.Errorf("with %v idle processors, %d jobs were added in a minute, want %d", idleCPUs, started.Load(), want)
			}
		})
	}
}

func TestALentJobGoesBackToItsWorkerFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, hasItBack := &Pool{Jobs: make([]Job, 1)}, make(chan struct{})
		acquiresWithin(t, p, time.Second)
		go func() {
			p.lendJob(0, func() { time.Sleep(time.Minute) })
			close(hasItBack)
		}()
		if !acquiresWithin(t, p, time.Second) {
			t.Fatal("no other trial gets the job")
		}
		time.Sleep(2 * time.Minute)
		if p.Release(0); acquiresWithin(t, p, time.Second) {
			t.Fatal("a third trial has taken the job")
		}
		<-hasItBack
	})
}

func TestCostlyBootsGetOneJobForEachBusyProcessor(t *testing.T) {
	jobs := min(MaxJobs, 2*runtime.GOMAXPROCS(0)+1)
	for needed, want := range map[time.Duration]int{costlyBootTime: min(jobs, max(2, runtime.GOMAXPROCS(0))), slowStartTime: jobs} {
		synctest.Test(t, func(t *testing.T) {
			p := &Pool{Jobs: make([]Job, jobs), BootCost: func() time.Duration { return needed }}
			trials := 0
			for trials < jobs && acquiresWithin(t, p, 2*time.Second) {
				trials++
			}
			if trials != want {
				t.Errorf("with boots of %v, %d trials begin, want %d", needed, trials, want)
			}
		})
	}
}
