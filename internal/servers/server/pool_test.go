package server

import (
	"errors"
	"os"
	"testing"
)

type fakeServer struct {
	Managed
	exitErr error
}

func (f *fakeServer) Check() error { return f.exitErr }
func (f *fakeServer) Close() error { return f.Kill() }

func (f *fakeServer) Kill() error {
	f.exitErr = os.ErrProcessDone
	return nil
}

func join(t *testing.T, p *Pool) *Tenant {
	t.Helper()
	tenant, err := p.Join(t.Context(), func(string) (Managed, error) { return &fakeServer{}, nil })
	if err != nil {
		t.Fatal(err)
	}
	return tenant
}

func TestOnlyTheLastTenantEndsASharedServer(t *testing.T) {
	p := &Pool{Dir: t.TempDir()}
	first, second := join(t, p), join(t, p)
	for _, err := range []error{first.Kill(), first.RequestShutdown()} {
		if !errors.Is(err, ErrShared) {
			t.Errorf("ending a shared server: %v", err)
		}
	}
	if err := errors.Join(first.Close(), first.Close(), second.Check(), second.Close()); err != nil {
		t.Fatal(err)
	}
	if left, _ := os.ReadDir(p.Dir); second.Check() == nil || len(left) > 0 {
		t.Errorf("the server is in the state %v, and has left %v", second.Check(), left)
	}
}

func TestWhenAServerTakesAnotherTenant(t *testing.T) {
	joinMore := func(n int) func(*Pool, *Tenant) {
		return func(p *Pool, _ *Tenant) {
			for range n {
				join(t, p)
			}
		}
	}
	for name, c := range map[string]struct {
		before   func(*Pool, *Tenant)
		isShared bool
	}{
		"nearly full": {joinMore(MaxTenants - 2), true},
		"full":        {joinMore(MaxTenants - 1), false},
		"taken over":  {func(_ *Pool, first *Tenant) { first.TakeOver() }, false},
		"dead":        {func(_ *Pool, first *Tenant) { _ = first.Managed.Kill() }, false},
	} {
		p := &Pool{Dir: t.TempDir()}
		first := join(t, p)
		c.before(p, first)
		if isShared := join(t, p).Managed == first.Managed; isShared != c.isShared {
			t.Errorf("%s: shared is %v", name, isShared)
		}
	}
}

func TestAFailedStartLeavesThePoolUsable(t *testing.T) {
	p := &Pool{Dir: t.TempDir()}
	if _, err := p.Join(t.Context(), func(string) (Managed, error) { return nil, os.ErrNotExist }); !errors.Is(err, os.ErrNotExist) {
		t.Fatal(err)
	}
	if !join(t, p).TakeOver() {
		t.Error("the tenant whose start has failed still counts")
	}
}
