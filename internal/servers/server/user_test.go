package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestPassable(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Dir(dir), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := checkOthersCanEnterDir(dir); err == nil || !strings.Contains(err.Error(), filepath.Dir(dir)+": use another folder") {
		t.Errorf("got %v", err)
	}
}
