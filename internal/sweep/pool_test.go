package sweep

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Two of three jobs are busy, so only the third can be borrowed.
func TestOnlyIdleJobsAreBorrowed(t *testing.T) {
	t.Parallel()
	p := &Pool{Jobs: make([]Job, 3)}
	var working, looked sync.WaitGroup
	working.Add(2)
	looked.Add(2)
	err := parallel.Times(t.Context(), p, 2, func(_ context.Context, worker, i int) error {
		working.Done()
		working.Wait()
		if i == 0 {
			got, giveBack := p.borrowIdleWorkers(worker, 3)
			if len(got) != 2 || got[0] != worker {
				t.Errorf("job %d gets %v, want itself and the idle one", worker, got)
			}
			giveBack()
			if got, _ := p.borrowIdleWorkers(worker, 1); !slices.Equal(got, []int{worker}) {
				t.Errorf("job %d gets %v, want no other", worker, got)
			}
		}
		looked.Done()
		looked.Wait()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if got, giveBack := p.borrowIdleWorkers(1, 3); len(got) != 3 {
		t.Errorf("got %v, and all were given back", got)
	} else {
		giveBack()
	}
}

// meeting is a job whose replays wait for those of the others.
type meeting struct {
	Job
	all *sync.WaitGroup
}

func (meeting) EndSystem() error { return nil }

func (j meeting) Execute(context.Context, scenario.Scenario, *properties.Baseline, trial.Options) (trial.Outcome, error) {
	j.all.Done()
	j.all.Wait()
	return trial.Outcome{}, nil
}

// The replays wait for each other, so they end only if they run at the same time.
func TestIdleJobsReplayAViolationAtOnce(t *testing.T) {
	t.Parallel()
	var all sync.WaitGroup
	all.Add(3)
	job := meeting{all: &all}
	r := newTestRun(t, job, job, job)
	lost := triage.Trial{Judgement: properties.Judgement{Results: []properties.Result{{Property: properties.NoLostEvent, Violations: make([]properties.Violation, 1)}}}}
	if err := r.Worker(1).Triage(t.Context(), lost, "stepwise"); err != nil {
		t.Fatal(err)
	}
	if got := r.Result().Properties[0].Violations[0].Reproduced; got.Runs != 3 {
		t.Errorf("got %+v, want three replays", got)
	}
}

func TestARunGoesOnWhenNoJobCanBeAdded(t *testing.T) {
	refused := make(chan struct{}, MaxJobs)
	p := &Pool{Jobs: make([]Job, 1), HasCapacity: func() bool { return true }, Log: slog.New(slog.DiscardHandler)}
	p.StartJob = func(context.Context) (Job, func() error, error) {
		refused <- struct{}{}
		return nil, nil, errServer
	}
	done := 0
	err := parallel.Times(t.Context(), p, 2, func(_ context.Context, _, i int) error {
		if done++; i == 0 {
			<-refused
		}
		return nil
	})
	if err := errors.Join(err, p.StopAddedJobs()); err != nil || done != 2 {
		t.Errorf("%d of 2 are done: %v", done, err)
	}
}
