package goclock

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
)

// cache is the folder for one version of Go. A file's name follows from its content, so runs at the same time cannot disturb
// each other, and Go's build cache serves the next run.
type cache struct{ dir string }

func cacheFor(goVersion string) (cache, error) {
	dir, err := os.UserCacheDir()
	return cache{filepath.Join(dir, "outboxtest", "goclock", digest(goVersion))}, err
}

func digest(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

func (c cache) path(name, content string) string {
	return filepath.Join(c.dir, digest(content)+"-"+name)
}

// failurePath is the file that says why the last attempt to prepare this version has failed.
func (c cache) failurePath() string { return filepath.Join(c.dir, "failure.txt") }

func (c cache) store(name, content string) (path string, err error) {
	if path = c.path(name, content); exists(path) {
		return path, nil
	}
	return path, atomicfile.WriteBytes(path, []byte(content))
}

// link returns a second path of a folder.
func (c cache) link(dir string) (string, error) {
	path := c.path("link", dir)
	if err := os.Symlink(dir, path); !errors.Is(err, os.ErrExist) {
		return path, err
	}
	return path, nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
