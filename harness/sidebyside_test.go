package harness

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"

	"github.com/outboxtest/outboxtest/internal/session"
	"github.com/outboxtest/outboxtest/internal/stack"
)

// divided is a session of so many jobs whose servers were not started.
func divided(t *testing.T, jobs int) *Session {
	s := &Session{&session.Session{Dir: t.TempDir()}}
	for range jobs {
		s.servers.Stacks = append(s.servers.Stacks, &stack.Stack{})
	}
	return s
}

func TestPartsHaveAllJobsAmongThem(t *testing.T) {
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
		s := divided(t, c.jobs)
		all := slices.Clone(s.servers.Stacks)
		var mu sync.Mutex
		shares := map[*Session][]*stack.Stack{}
		done := make([]int, c.things)
		err := s.SideBySide(t.Context(), c.things, func(_ context.Context, part *Session, i int) error {
			mu.Lock()
			defer mu.Unlock()
			shares[part] = slices.Clone(part.servers.Stacks)
			done[i]++
			return part.Close()
		})
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(done, func(n int) bool { return n != 1 }) {
			t.Errorf("%d jobs: each thing is done once, got %v", c.jobs, done)
		}
		parts, err := s.servers.Split(c.things)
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
		if !slices.Equal(s.servers.Stacks, all) {
			t.Error("a part that was closed took its servers along")
		}
		for part, stacks := range shares {
			if len(stacks) == 0 || part.servers.Dir == s.servers.Dir {
				t.Errorf("a part has %d jobs and the folder %s", len(stacks), part.servers.Dir)
			}
		}
	}
}

// Both wait for each other: one after another, they would never end.
func TestThingsAreDoneAtOnce(t *testing.T) {
	t.Parallel()
	var both sync.WaitGroup
	both.Add(2)
	err := divided(t, 2).SideBySide(t.Context(), 2, func(context.Context, *Session, int) error {
		both.Done()
		both.Wait()
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestAnErrorCancelsWhatIsUnderWay(t *testing.T) {
	t.Parallel()
	wrong := errors.New("wrong")
	err := divided(t, 2).SideBySide(t.Context(), 5, func(ctx context.Context, _ *Session, i int) error {
		switch i {
		case 0:
			<-ctx.Done()
			return ctx.Err()
		case 1:
			return wrong
		}
		t.Errorf("%d was begun after an error", i)
		return nil
	})
	if !errors.Is(err, wrong) {
		t.Errorf("got %v, want %v", err, wrong)
	}
}
