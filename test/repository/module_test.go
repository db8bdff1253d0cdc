package repository

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/zip"
)

// checkModuleFiles checks a module's files as "go install" does: one invalid file name makes the module impossible to
// install. It ignores the size, because a checkout may contain builds of the third-party targets. "make
// install-check" checks the size of the commit.
func checkModuleFiles(dir string) error {
	files, err := zip.CheckDir(dir)
	if files.SizeError == nil {
		return err
	}
	files.SizeError = nil
	return files.Err()
}

func TestTheModuleCanBeInstalled(t *testing.T) {
	dependOnAllFolders(t)
	if err := checkModuleFiles("."); err != nil {
		t.Error(err)
	}
}

func TestAnInvalidFileNameIsFound(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"go.mod", "a'b"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("module "+module+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := checkModuleFiles(dir); err == nil || !strings.Contains(err.Error(), "a'b") {
		t.Errorf("the archive with a'b in it: %v", err)
	}
}
