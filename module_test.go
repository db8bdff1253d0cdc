package outboxtest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/zip"
)

// archive checks the files of the module in a folder as the go command does for whoever installs it: one
// name that it refuses, and nobody can. The size is left to make install-check, which takes the commit:
// a checkout may hold what the third-party targets have built.
func archive(dir string) error {
	files, err := zip.CheckDir(dir)
	if files.SizeError == nil {
		return err
	}
	files.SizeError = nil
	return files.Err()
}

func TestTheModuleCanBeInstalled(t *testing.T) {
	dependOnAllFolders(t)
	if err := archive("."); err != nil {
		t.Error(err)
	}
}

func TestANameThatTheGoCommandRefuses(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"go.mod", "a'b"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("module "+module+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := archive(dir); err == nil || !strings.Contains(err.Error(), "a'b") {
		t.Errorf("the archive with a'b in it: %v", err)
	}
}
