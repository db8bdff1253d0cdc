package fileopens

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyTheOpensOfAWatchedFileCount(t *testing.T) {
	watched, other := filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "b")
	if err := errors.Join(os.WriteFile(watched, nil, 0o600), os.WriteFile(other, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	counter := Watch([]string{watched, watched + ".missing"})
	defer counter.Close()
	for path, want := range map[string]int{watched: 2, other: 0} {
		for range 2 {
			if _, err := os.ReadFile(path); err != nil {
				t.Fatal(err)
			}
		}
		if got := counter.Take(); got != want {
			t.Errorf("%s: got %d, want %d", path, got, want)
		}
	}
}
