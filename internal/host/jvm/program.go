package jvm

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// javaTimeout ends a JVM that hangs while it checks or archives. That only costs the later starts time.
const javaTimeout = 5 * time.Minute

// program is one class path on one Java, with its folder in the cache.
type program struct {
	cache       *Cache
	java        proc.Spec // see [commandLine.bareJava]
	dir         string
	classPath   string
	isExtracted bool

	hasArchive, isArchiving, cannotArchive atomic.Bool

	mu      sync.Mutex
	classes classTally
}

// extractIfBootJar makes the program run from plain jars. An error says why the jar runs as it is.
func (p *program) extractIfBootJar(path, javaKey string) error {
	r, err := zip.OpenReader(path)
	if err != nil {
		return err
	}
	defer r.Close()
	jar, err := readBootJar(&r.Reader)
	if errors.Is(err, errNoBootJar) {
		return nil
	} else if err != nil {
		return err
	}
	digest, err := jar.digest()
	if err != nil {
		return err
	}
	dir, err := p.cache.hold(javaKey + digest)
	if err != nil {
		return err
	}
	jarsDir := filepath.Join(dir, "jars")
	if err := p.ensureExtracted(jar, jarsDir); err != nil {
		return err
	}
	p.dir, p.classPath, p.isExtracted = dir, filepath.Join(jarsDir, ownJarName), true
	return nil
}

func (p *program) ensureExtracted(jar *bootJar, dir string) error {
	if fileSize(dir) >= 0 {
		if jar.isWholeIn(dir) {
			return nil
		}
		_ = os.RemoveAll(dir) // the rename fails if anything is left
	}
	return withScratchFolder(p.cache.dir, func(scratch string) error {
		if err := jar.extractTo(scratch); err != nil {
			return err
		}
		// Spring Boot's launcher accepts main methods that Java's does not. A dry run loads the class, and runs none of it.
		if err := p.runJava("--dry-run", "-jar", filepath.Join(scratch, ownJarName)); err != nil {
			return err
		}
		if err := os.Rename(scratch, dir); err != nil && !jar.isWholeIn(dir) { // another run may have been first
			return err
		}
		return nil
	})
}

func (p *program) runJava(args ...string) error {
	ctx, cancel := context.WithTimeout(p.cache.ctx, javaTimeout)
	defer cancel()
	s := p.java
	// A JVM that is killed or crashes leaves no file behind with these.
	s.Argv = slices.Concat(s.Argv, []string{"-XX:-UsePerfData", "-XX:+SuppressFatalErrorMessage"}, args)
	process, err := proc.Start(ctx, s)
	if err != nil {
		return err
	}
	select {
	case <-process.Done():
	case <-ctx.Done():
		return errors.Join(ctx.Err(), process.Kill())
	}
	if state := process.State(); state.Code != 0 || state.Err != nil {
		return fmt.Errorf("java %s: %s", state, process.Tail())
	}
	return nil
}
