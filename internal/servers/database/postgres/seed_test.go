package postgres

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

// Several servers begin with what one initdb made, and go on by themselves.
func TestServersOfOneSeed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "seed")
	makeTraversable(t, dir)
	seed := NewSeed(dir)
	servers := make([]*Server, 3)
	errs := make([]error, len(servers))
	var all sync.WaitGroup
	for i := range servers {
		o := serverOptions(t)
		o.Seed = seed
		all.Go(func() { servers[i], errs[i] = Start(t.Context(), o) })
	}
	all.Wait()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		for _, s := range servers {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}
	})
	made := 0
	for _, s := range servers {
		if _, err := os.Stat(filepath.Join(s.Options.Dir, "initdb.log")); err == nil {
			made++
		}
		if err := s.SetTemplate(t.Context(), schema); err != nil {
			t.Errorf("its own template: %v", err)
		}
		freshDatabase(t, s)
	}
	if made != 1 {
		t.Errorf("initdb ran %d times, want 1", made)
	}
}

// makeTraversable lets the server's user pass to a test's folder.
func makeTraversable(t *testing.T, dir string) {
	t.Helper()
	for at := filepath.Dir(dir); at != os.TempDir() && len(at) > 1; at = filepath.Dir(at) {
		if err := os.Chmod(at, 0o755); err != nil {
			t.Fatal(err)
		}
	}
}
