package harness

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/stack"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Of three jobs two are at work, and only the third can be borrowed.
func TestOnlyIdleJobsAreBorrowed(t *testing.T) {
	t.Parallel()
	r := &run{jobs: make([]executor, 3)}
	var working, looked sync.WaitGroup
	working.Add(2)
	looked.Add(2)
	err := each(t.Context(), r, upTo(2), func(_ context.Context, worker, i int) error {
		working.Done()
		working.Wait()
		if i == 0 {
			got, giveBack := r.borrow(worker, 3)
			if len(got) != 2 || got[0] != worker {
				t.Errorf("job %d gets %v, want itself and the idle one", worker, got)
			}
			giveBack()
			if got, _ := r.borrow(worker, 1); !slices.Equal(got, []int{worker}) {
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
	if got, giveBack := r.borrow(1, 3); len(got) != 3 {
		t.Errorf("got %v, and all were given back", got)
	} else {
		giveBack()
	}
}

// meeting is a job whose replays wait for those of the others.
type meeting struct {
	all *sync.WaitGroup
}

func (j meeting) Run(context.Context, scenario.Scenario, *properties.Baseline, trial.Manner) (trial.Outcome, error) {
	j.all.Done()
	j.all.Wait()
	return trial.Outcome{}, nil
}

// One after another, the replays would never end.
func TestIdleJobsReplayAViolationAtOnce(t *testing.T) {
	t.Parallel()
	var all sync.WaitGroup
	all.Add(3)
	job := meeting{all: &all}
	r := &run{jobs: []executor{job, job, job}, options: Options{Log: slog.New(slog.DiscardHandler)}, findings: triage.NewFindings()}
	r.options.Out = t.TempDir()
	lost := triage.Visit{Judgement: properties.Judgement{Results: []properties.Result{{Property: properties.NoLostEvent, Violations: make([]properties.Violation, 1)}}}}
	if err := r.inquire(1).Take(t.Context(), lost, "stepwise"); err != nil {
		t.Fatal(err)
	}
	if got := violations(r)[0].Reproduced; got.Runs != 3 {
		t.Errorf("got %+v, want three replays", got)
	}
}

// Three things that wait for each other end only on three jobs. Each job has servers of its own, which
// go with the run. Without room the added jobs stay unused.
func TestJobsAreAddedWhileThereIsRoom(t *testing.T) {
	s := borrow(t)
	var room atomic.Bool
	room.Store(true)
	s.room = room.Load
	defer func() { s.room = nil }()
	r := prepared(t, s, reference(t))
	var all sync.WaitGroup
	all.Add(3)
	sc := parse(t, oneOrder)
	err := each(t.Context(), r, upTo(3), func(ctx context.Context, worker, _ int) error {
		all.Done()
		all.Wait()
		v, err := r.try(ctx, worker, sc)
		if v.Judgement.Verdict != properties.Pass {
			t.Errorf("on job %d: %s", worker, toldOf(v))
		}
		return err
	})
	room.Store(false)
	err = errors.Join(err, each(t.Context(), r, upTo(3), func(ctx context.Context, worker, _ int) error {
		if worker != 0 {
			t.Errorf("job %d works without room", worker)
		}
		_, err := r.try(ctx, worker, sc)
		return err
	}))
	if err := errors.Join(err, r.crew.dismiss()); err != nil {
		t.Fatal(err)
	}
	if left, _ := filepath.Glob(s.dir + "/job-*"); len(left) != 1 || r.environment().Jobs < 3 {
		t.Errorf("of %d jobs these are left: %v", r.environment().Jobs, left)
	}
}

func TestARunGoesOnWhenNoJobCanBeAdded(t *testing.T) {
	s := borrow(t)
	r := prepared(t, s, reference(t))
	refused := make(chan struct{}, maxJobs)
	r.session = &Session{stacks: s.stacks, room: func() bool { return true }, startStack: func(context.Context, string) (*stack.Stack, error) {
		refused <- struct{}{}
		return nil, errServer
	}}
	done := 0
	err := each(t.Context(), r, upTo(2), func(_ context.Context, _, i int) error {
		if done++; i == 0 {
			<-refused
		}
		return nil
	})
	if err := errors.Join(err, r.crew.dismiss()); err != nil || done != 2 {
		t.Errorf("%d of 2 are done: %v", done, err)
	}
}
