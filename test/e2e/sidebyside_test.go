package e2e

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// fakeSession returns a session with the given number of jobs, and starts no servers.
func fakeSession(t *testing.T, jobs int) *harness.Session {
	s := new(harness.Session((&session.Session{Dir: t.TempDir(), Options: session.Options{JobCount: jobs}}).Handle()))
	for range jobs {
		serversOf(s).Stacks = append(serversOf(s).Stacks, &stack.Stack{})
	}
	return s
}

func TestSideBySideSharesOutAllJobs(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		jobs, things int
		shares       []int
	}{
		{4, 10, []int{1, 1, 1, 1}},
		{4, 1, []int{4}},
		{5, 2, []int{2, 3}},
		{1, 3, []int{1}},
		{4, 0, nil},
	} {
		s := fakeSession(t, c.jobs)
		all := slices.Clone(serversOf(s).Stacks)
		var mu sync.Mutex
		shares := map[*harness.Session][]*stack.Stack{}
		done := make([]int, c.things)
		err := s.SideBySide(t.Context(), c.things, func(_ context.Context, part *harness.Session, i int) error {
			mu.Lock()
			defer mu.Unlock()
			shares[part] = slices.Clone(serversOf(part).Stacks)
			done[i]++
			return part.Close()
		})
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(done, func(n int) bool { return n != 1 }) {
			t.Errorf("%d jobs: each thing is done once, got %v", c.jobs, done)
		}
		parts, err := serversOf(s).Split(t.Context(), c.things)
		if err != nil {
			t.Fatal(err)
		}
		var lent []*stack.Stack
		for i, part := range parts {
			if len(part.Stacks) != c.shares[i] {
				t.Errorf("%d jobs for %d things: part %d has %d, want %d", c.jobs, c.things, i, len(part.Stacks), c.shares[i])
			}
			lent = append(lent, part.Stacks...)
		}
		if c.things > 0 && !slices.Equal(lent, all) {
			t.Errorf("%d jobs for %d things: the parts have %d of the jobs", c.jobs, c.things, len(lent))
		}
		if !slices.Equal(serversOf(s).Stacks, all) {
			t.Error("closing a part removed its servers from the session")
		}
		for part, stacks := range shares {
			if len(stacks) == 0 || serversOf(part).Dir == serversOf(s).Dir {
				t.Errorf("a part has %d jobs and the folder %s", len(stacks), serversOf(part).Dir)
			}
		}
	}
}

// The two tasks wait for each other, so they end only if they run in parallel.
func TestSideBySideRunsTasksInParallel(t *testing.T) {
	t.Parallel()
	var both sync.WaitGroup
	both.Add(2)
	err := fakeSession(t, 2).SideBySide(t.Context(), 2, func(context.Context, *harness.Session, int) error {
		both.Done()
		both.Wait()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnErrorCancelsTheRunningTasks(t *testing.T) {
	t.Parallel()
	wrong := errors.New("wrong")
	err := fakeSession(t, 2).SideBySide(t.Context(), 5, func(ctx context.Context, _ *harness.Session, i int) error {
		switch i {
		case 0:
			<-ctx.Done()
			return ctx.Err()
		case 1:
			return wrong
		}
		t.Errorf("%d was started after an error", i)
		return nil
	})
	if !errors.Is(err, wrong) {
		t.Errorf("got %v, want %v", err, wrong)
	}
}
