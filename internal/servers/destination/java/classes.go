package java

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// ensureClassArchive returns the path of the class data archive for the given java executable and jars. Such an
// archive holds preloaded classes, so that Java starts faster. The archive is kept in the cache folder. If the
// archive does not exist yet, ensureClassArchive calls the function "train" to create it. That function must run
// the server with the given Java flag, send the server some requests, and stop it with [StopGracefully].
func ensureClassArchive(program, libs, cache string, train func(flag string) error) (archive string, err error) {
	name, err := installationFingerprint(program, libs)
	if err != nil {
		return "", fmt.Errorf("look at what the server is started from: %w", err)
	}
	archive = filepath.Join(cache, "classes-"+name+".jsa")
	if _, err := os.Stat(archive); err == nil {
		return archive, nil
	}
	partial := filepath.Join(cache, "partial.jsa")
	if err = train("-XX:ArchiveClassesAtExit=" + partial); err == nil {
		err = os.Rename(partial, archive)
	}
	if err != nil {
		return "", fmt.Errorf("keep the classes of a server: %w", err)
	}
	return archive, nil
}

// StopGracefully sends SIGTERM and waits, because Java writes the class archive only on a normal exit. If the
// context ends first, the process is killed.
func StopGracefully(ctx context.Context, p *proc.Process) error {
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return errors.Join(err, p.Kill())
	}
	select {
	case <-p.Done():
		return nil
	case <-ctx.Done():
		return errors.Join(ctx.Err(), p.Kill())
	}
}

// installationFingerprint returns a hash that identifies a java executable together with a folder of jars. A class
// archive is valid only for the executable and jars that created it.
func installationFingerprint(program, libs string) (string, error) {
	h := sha256.New()
	program, err := filepath.EvalSymlinks(program)
	if err != nil {
		return "", err
	}
	entries, err := os.ReadDir(libs)
	if err != nil {
		return "", err
	}
	files := []string{program}
	for _, e := range entries {
		files = append(files, filepath.Join(libs, e.Name()))
	}
	for _, f := range files {
		info, err := os.Stat(f)
		if err != nil {
			return "", err
		}
		fmt.Fprintln(h, f, info.Size(), info.ModTime().UnixNano())
	}
	return hex.EncodeToString(h.Sum(nil)[:8]), nil
}
