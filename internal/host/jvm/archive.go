package jvm

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	archiveName = "classes.jsa"
	listName    = "classes.txt" // what the archive holds
)

func (p *program) archivePath() string { return filepath.Join(p.dir, archiveName) }

// adoptArchive uses the archive of an earlier run, if the JVM still accepts it.
func (p *program) adoptArchive() {
	if fileSize(p.archivePath()) < 0 || p.verify(p.archivePath()) != nil {
		return
	}
	entries, _ := readClassList(filepath.Join(p.dir, listName), 0)
	p.classes.add(entries)
	p.classes.markArchived()
	p.hasArchive.Store(true)
}

// verify is needed because a JVM crashes on an archive that was cut short.
func (p *program) verify(archive string) error {
	return p.runJava(append(archiveFlags(archive), "-Xshare:on", "-XX:+VerifySharedSpaces", "-cp", p.classPath, "-version")...)
}

// learn takes note of what a JVM has loaded, and begins to write an archive if that pays. No start waits for it.
func (p *program) learn(entries []string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.classes.add(entries)
	if p.isArchiving.Load() || p.cannotArchive.Load() || !p.classes.isWorthArchiving() {
		return
	}
	p.isArchiving.Store(true)
	all := p.classes.markArchived()
	p.cache.archivers.Go(func() { p.archive(all) })
}

func (p *program) archive(entries []string) {
	defer p.isArchiving.Store(false)
	begin := time.Now()
	err := withScratchFolder(p.cache.dir, func(scratch string) error { return p.writeArchive(entries, scratch) })
	p.cannotArchive.Store(err != nil)
	if err == nil {
		p.hasArchive.Store(true)
		p.cache.log.Debug("a class archive is ready", "entries", len(entries), "took", time.Since(begin))
	} else if p.cache.ctx.Err() == nil {
		p.cache.log.Info("a JVM gets no class archive", "why", err)
	}
}

// writeArchive runs none of the program's code. The rename does not disturb a JVM that has the former archive open.
func (p *program) writeArchive(entries []string, scratch string) error {
	list, archive := filepath.Join(scratch, listName), filepath.Join(scratch, archiveName)
	if err := os.WriteFile(list, []byte(strings.Join(entries, "\n")+"\n"), 0o600); err != nil {
		return err
	}
	// Without -Xmixed the JVM interprets its class loader, only to make the archive reproducible. Java 21 always does.
	if err := p.runJava(append(archiveFlags(archive), "-Xshare:dump", "-Xmixed", "-XX:SharedClassListFile="+list, "-cp", p.classPath)...); err != nil {
		return err
	}
	if err := p.verify(archive); err != nil {
		return err
	}
	return errors.Join(os.Rename(archive, p.archivePath()), os.Rename(list, filepath.Join(p.dir, listName)))
}
