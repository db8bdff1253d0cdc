package target

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestEachTrialGetsTheDataOfTheSchemaAndNothingElse(t *testing.T) {
	files := newFiles(t.TempDir())
	at := func(name string) string { return filepath.Join(files.dataDir, name) }
	err := files.keepDataOf(func() error {
		return errors.Join(os.Mkdir(at("keys"), 0o700), os.WriteFile(at("keys/a"), []byte("schema"), 0o600), os.Symlink(at("keys/a"), at("link")), os.Chmod(at("keys"), 0o500))
	})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		created := files.CreateDataFolder()
		text, readErr := os.ReadFile(at("link"))
		info, statErr := os.Stat(at("keys/a"))
		if err := errors.Join(created, readErr, statErr); err != nil || string(text) != "schema" || info.Mode().Perm() != 0o600 {
			t.Fatalf("the trial has %q, %v: %v", text, info, err)
		}
		if err := errors.Join(os.WriteFile(at("link"), []byte("trial"), 0o600), os.Mkdir(at("new"), 0o500), files.RemoveDataFolder()); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(files.dataDir); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("the folder is left: %v", err)
		}
	}
	// Another target on the same job.
	err = errors.Join(files.keepDataOf(func() error { return nil }), files.CreateDataFolder())
	if entries, readErr := os.ReadDir(files.dataDir); len(entries) > 0 || err != nil || readErr != nil {
		t.Errorf("the next target has %v: %v, %v", entries, err, readErr)
	}
}
