package goclock

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"runtime"

	"github.com/outboxtest/outboxtest/internal/host/atomicfile"
	"github.com/outboxtest/outboxtest/internal/host/usercache"
)

// cache is the folder for one version of Go and of our sources. Runs at the same time write the same content to a file, so they
// cannot disturb each other.
type cache struct{ dir string }

func cacheFor(goVersion string) (cache, error) {
	dir, err := usercache.Path("goclock")
	return cache{filepath.Join(dir, digest(fmt.Sprintf("%s %s %s", goVersion, runtime.GOARCH, sourceByName())))}, err
}

func digest(text string) string { return fmt.Sprintf("%.8x", sha256.Sum256([]byte(text))) }

// failurePath is the file that says why the last attempt to prepare this version has failed.
func (c cache) failurePath() string { return filepath.Join(c.dir, "failure.txt") }

func (c cache) store(name, content string) (path string, err error) {
	if path = filepath.Join(c.dir, digest(content)+"-"+name); exists(path) {
		return path, nil
	}
	return path, atomicfile.WriteBytes(path, []byte(content))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
