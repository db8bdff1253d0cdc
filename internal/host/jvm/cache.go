package jvm

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// maxCachedFiles limits the cache folder. The archive of a large service has about 100 MB, and each build needs a new one.
const maxCachedFiles = 8

// Cache is the folder of class archives, as one run sees it. An empty file stands for a command whose JVM writes no usable
// archive, so that later runs do not try again. A Cache is safe for concurrent use.
type Cache struct {
	dir string // empty if the user has no cache folder

	mu          sync.Mutex
	wantedPaths []string
}

// NewCache returns the user's cache.
func NewCache() *Cache {
	dir, err := os.UserCacheDir()
	if err != nil {
		return &Cache{}
	}
	return &Cache{dir: filepath.Join(dir, "outboxtest", "class-archives")}
}

// LacksArchive reports whether a command that [Cache.Find] has seen could have an archive and has none.
func (c *Cache) LacksArchive() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.ContainsFunc(c.wantedPaths, func(path string) bool { return fileSize(path) < 0 })
}

// pathOfArchive returns a path that changes whenever java or a jar file does, because a JVM then ignores the archive. It
// returns "" for a command without a jar file: a JVM archives no class from a folder.
func (c *Cache) pathOfArchive(name string, s proc.Spec) string {
	java, err := s.Program()
	jars := jarsOf(s)
	// A JVM takes a colon in the path for the separator between two archives.
	if err != nil || len(jars) == 0 || c.dir == "" || strings.Contains(c.dir, ":") || os.MkdirAll(c.dir, 0o700) != nil {
		return ""
	}
	key := name
	for _, file := range append(jars, java) {
		info, err := os.Stat(file)
		if err != nil {
			return ""
		}
		key += fmt.Sprintf("\n%s %d %d", file, info.Size(), info.ModTime().UnixNano())
	}
	sum := sha256.Sum256([]byte(key))
	path := filepath.Join(c.dir, fmt.Sprintf("%x.jsa", sum[:12]))
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.wantedPaths, path) {
		c.wantedPaths = append(c.wantedPaths, path)
	}
	return path
}

// jarsOf returns the existing jar files that the arguments name, also in a class path and by its wildcard.
func jarsOf(s proc.Spec) (jars []string) {
	for _, arg := range s.Argv[1:] {
		for _, entry := range filepath.SplitList(arg) {
			if !filepath.IsAbs(entry) {
				entry, _ = filepath.Abs(filepath.Join(s.Dir, entry)) // after an error it names no file
			}
			found := []string{entry}
			if filepath.Base(entry) == "*" {
				found, _ = filepath.Glob(entry) // a folder whose name is no valid pattern gets no archive
			}
			jars = append(jars, slices.DeleteFunc(found, func(path string) bool {
				return filepath.Ext(path) != ".jar" && filepath.Ext(path) != ".war" || fileSize(path) < 0
			})...)
		}
	}
	return jars
}

// removeOldest keeps the folder within [maxCachedFiles]. A JVM that has a removed archive open is not disturbed.
func removeOldest(dir string) {
	entries, _ := os.ReadDir(dir) // a cache that cannot be tidied still works
	var files []os.FileInfo
	for _, entry := range entries {
		if info, err := entry.Info(); err == nil {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b os.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, old := range files[min(len(files), maxCachedFiles):] {
		_ = os.Remove(filepath.Join(dir, old.Name()))
	}
}
