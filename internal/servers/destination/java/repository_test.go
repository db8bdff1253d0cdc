package java

import (
	"path/filepath"
	"slices"
	"testing"
)

func TestOnlyAnAccountWithoutAHomeGetsARepositoryInTheCache(t *testing.T) {
	home := t.TempDir()
	if flags := repositoryFlags(home, "cache"); flags != nil {
		t.Errorf("an account with a home folder gets %q, want Maven's own repository", flags)
	}
	want := []string{"-Dmaven.repo.local=cache/repository"}
	if flags := repositoryFlags(filepath.Join(home, "missing"), "cache"); !slices.Equal(flags, want) {
		t.Errorf("an account without a home folder gets %q, want %q", flags, want)
	}
}
