//go:build whole

package e2e

import (
	"context"
	"errors"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/parallel"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/properties"
)

// Three tasks that wait for each other need three jobs, so the pool must grow. Each added job has its own servers,
// which the session's next run takes over. When the machine has no capacity, the added jobs stay unused.
func TestJobsAreAddedWhileTheMachineHasCapacity(t *testing.T) {
	s := openOwnSession(t, session.Options{})
	var room atomic.Bool
	room.Store(true)
	r := prepareRun(t, s, reference(t))
	r.Pool.HasCapacity = room.Load
	var all sync.WaitGroup
	all.Add(3)
	sc := parseScenario(t, oneOrder)
	err := parallel.Times(t.Context(), r.Pool, 3, func(ctx context.Context, worker, _ int) error {
		all.Done()
		all.Wait()
		v, err := r.try(ctx, worker, sc)
		if v.Judgement.Verdict != properties.Pass {
			t.Errorf("on job %d: %s", worker, judgementText(v))
		}
		return err
	})
	room.Store(false)
	err = errors.Join(err, parallel.Times(t.Context(), r.Pool, 3, func(ctx context.Context, worker, _ int) error {
		if worker != 0 {
			t.Errorf("job %d works although the machine has no capacity", worker)
		}
		_, err := r.try(ctx, worker, sc)
		return err
	}))
	if err := errors.Join(err, r.Pool.StopAddedJobs()); err != nil {
		t.Fatal(err)
	}
	jobs := r.Result().Environment.Jobs
	before, _ := filepath.Glob(serversOf(s).Dir + "/job-*")
	_, stop, err := prepareRun(t, s, reference(t)).Pool.StartJob(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if after, _ := filepath.Glob(serversOf(s).Dir + "/job-*"); jobs < 3 || len(after) != len(before) {
		t.Errorf("the first run had %d jobs in %v, and the next one has added a job to get %v", jobs, before, after)
	}
	if err := stop(); err != nil {
		t.Error(err)
	}
}
