package jvm

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/usercache"
	"github.com/outboxtest/outboxtest/internal/host/wait"
)

// layoutVersion is part of each folder's key. Raise it when the content of a folder changes.
const layoutVersion = 1

// Cache is the user's folder of extracted jars and class archives, as one session sees it. It is safe for concurrent use,
// also by several processes.
type Cache struct {
	dir    string // empty if the user has no usable cache folder
	runDir string
	log    *slog.Logger

	// An archive is written beside the trials, and outlives the one that has caused it.
	ctx       context.Context
	cancel    context.CancelFunc
	archivers sync.WaitGroup

	mu          sync.Mutex
	programs    map[string]*program // nil for a command that runs as it is given
	heldFolders []*os.File
}

// NewCache returns the user's cache. The JVMs list their classes in runDir. The log may be nil.
func NewCache(runDir string, log *slog.Logger) *Cache {
	c := &Cache{runDir: runDir, log: cmp.Or(log, slog.New(slog.DiscardHandler)), programs: map[string]*program{}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	// A JVM takes a colon for the separator between two paths, and an exclamation mark for the end of a jar's path.
	if dir, err := usercache.Path("class-archives"); err == nil && !strings.ContainsAny(dir, ":!") {
		c.dir = dir
	}
	return c
}

// Close gives up the archives that are being written, and lets other runs remove the folders. Call it when all JVMs have
// ended. The cache may be nil.
func (c *Cache) Close() {
	if c == nil {
		return
	}
	c.cancel()
	c.archivers.Wait()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, held := range c.heldFolders {
		_ = held.Close() // nothing was written to it
	}
	c.heldFolders = nil
}

// AwaitArchives waits for the archives that are being written, or until the context ends. The cache may be nil.
func (c *Cache) AwaitArchives(ctx context.Context) {
	const interval = 10 * time.Millisecond
	for c != nil && c.isArchiving() {
		if wait.Sleep(ctx, interval) != nil {
			return
		}
	}
}

func (c *Cache) isArchiving() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.programs {
		if p != nil && p.isArchiving.Load() {
			return true
		}
	}
	return false
}

// programOf returns the same program for all roles that run the same jar files, or nil.
func (c *Cache) programOf(s proc.Spec, line commandLine) *program {
	java, err := s.Program()
	if err != nil || line.classPathIndex == 0 || c.dir == "" {
		return nil
	}
	p := &program{cache: c, java: line.bareJava(java, s), classPath: s.Argv[line.classPathIndex]}
	jars := jarsOf(p.classPath, s.Dir)
	if len(jars) == 0 {
		return nil
	}
	javaKey := fmt.Sprintln(stampsOf(java), p.java.Argv)
	key := fmt.Sprintln(javaKey, line.isJar, p.classPath, stampsOf(jars...))
	c.mu.Lock()
	defer c.mu.Unlock()
	if known, isKnown := c.programs[key]; isKnown {
		return known
	}
	c.programs[key] = nil
	defer removeLeastUsed(c.dir)
	if line.isJar {
		if err := p.extractIfBootJar(jars[0], javaKey); err != nil {
			c.log.Info("a jar is not extracted", "jar", jars[0], "why", err)
		}
	}
	if !p.isExtracted {
		if p.dir, err = c.hold(key); err != nil {
			c.log.Info("a JVM gets no class archive", "why", err)
			return nil
		}
	}
	p.adoptArchive()
	c.programs[key] = p
	return p
}

// hold returns the folder for a key, and keeps it until the cache is closed. The caller holds the mutex.
func (c *Cache) hold(key string) (string, error) {
	sum := sha256.Sum256(fmt.Append(nil, layoutVersion, key))
	held, err := holdFolder(filepath.Join(c.dir, fmt.Sprintf("%x", sum[:12])))
	if err != nil {
		return "", err
	}
	c.heldFolders = append(c.heldFolders, held)
	return held.Name(), nil
}

// stampsOf returns what a JVM compares before it accepts an archive.
func stampsOf(files ...string) (stamps []string) {
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			stamps = append(stamps, fmt.Sprintln(file, info.Size(), info.ModTime().UnixNano()))
		}
	}
	return stamps
}
