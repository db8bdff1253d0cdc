package filetree

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func write(dir, name, text string) error {
	path := filepath.Join(dir, name)
	return errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644))
}

func TestARestoreWritesOnlyWhatDiffers(t *testing.T) {
	dir, past := t.TempDir(), time.Unix(1e9, 0)
	tree, changed, same := &Tree{Path: dir}, filepath.Join(dir, "changed"), filepath.Join(dir, "same")
	must(t, write(dir, "changed", "old"), write(dir, "same", "same"), os.Chtimes(changed, past, past))
	saved, err := tree.Save(nil)
	open, openErr := os.Open(changed)
	before, statErr := os.Stat(same)
	must(t, err, openErr, statErr)
	defer func() { _ = open.Close() }()

	// Neither the size nor the time shows this change.
	must(t, write(dir, "changed", "new"), os.Chtimes(changed, past, past), tree.Restore(saved, nil))
	if text, err := io.ReadAll(open); string(text) != "old" {
		t.Errorf("the open file has %q: %v", text, err)
	}
	if after, err := os.Stat(same); err != nil || !changeTime(after).Equal(changeTime(before)) {
		t.Errorf("an unchanged file was written: %v", err)
	}
}

func TestARestoreFollowsNoLink(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	tree := &Tree{Path: dir}
	must(t, write(dir, "in/a", "saved"), write(outside, "a", "mine"))
	saved, err := tree.Save(nil)
	must(t, err, os.RemoveAll(filepath.Join(dir, "in")), os.Symlink(outside, filepath.Join(dir, "in")), tree.Restore(saved, nil))
	for path, want := range map[string]string{filepath.Join(dir, "in/a"): "saved", filepath.Join(outside, "a"): "mine"} {
		if text, err := os.ReadFile(path); string(text) != want {
			t.Errorf("%s has %q: %v", path, text, err)
		}
	}
}

func TestAFilterKeepsCachesAndTheFilesOfProcesses(t *testing.T) {
	staysByName := map[string]bool{
		"app/__pycache__/a.pyc": true, "app/a.pyc": false, "rust/out/CACHEDIR.TAG": true, "tmp/cache/a": true, "uploads/cache/a": false,
		"java/target/a.class": true, "uploads/target/a": false, "net/obj/a": true, "uploads/obj/a": false,
		"log/app.log": true, "queue/000001.log": false, "tmp/server.pid": true,
	}
	dir := t.TempDir()
	tree := &Tree{Path: dir}
	must(t, write(dir, "java/pom.xml", ""), write(dir, "net/shop.csproj", ""))
	saved, err := tree.Save(nil)
	for name := range staysByName {
		must(t, err, write(dir, name, ""))
	}
	staysByName["tmp/pipe"] = true
	must(t, syscall.Mkfifo(filepath.Join(dir, "tmp/pipe"), 0o600), tree.Restore(saved, func(i Item) bool { return IsCache(i) || IsOfProcess(i) }))
	for name, stays := range staysByName {
		if _, err := os.Lstat(filepath.Join(dir, name)); (err == nil) != stays {
			t.Errorf("%s should stay: %v, but %v", name, stays, err)
		}
	}
	must(t, tree.Restore(Snapshot{}, nil))
	if entries, _ := os.ReadDir(dir); len(entries) > 0 {
		t.Errorf("without a filter %v is left", entries)
	}
}
