package jvm

import (
	"io"
	"os"
	"slices"
	"strings"
	"sync"
)

const (
	maxListBytes  = 32 << 20
	maxEntryBytes = 4000 // a JVM refuses a list with a line of more than 4096
	// minArchivedEntries leaves out a program that loads little more than Java's own archive holds.
	minArchivedEntries = 2000
	// loadsPerArchiving is about how often a class can be loaded from its jar in the time that it takes to archive it.
	loadsPerArchiving = 4
)

// ClassList is the file in which one JVM lists the classes that it loads. Unlike an archive that a JVM writes at its exit,
// the list survives a kill, so any start of any trial can give it. A nil list does nothing.
type ClassList struct {
	program *program
	path    string

	mu        sync.Mutex
	readBytes int64
}

// Collect takes the classes that are listed so far. Call it when the JVM is ready.
func (l *ClassList) Collect() {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	entries, size := readClassList(l.path, l.readBytes)
	l.readBytes += size
	l.program.learn(entries)
}

// Close takes the remaining classes, and removes the file. Call it when the JVM has ended.
func (l *ClassList) Close() {
	if l != nil {
		l.Collect()
		_ = os.Remove(l.path) // the run's folder is removed anyway
	}
}

// readClassList reads from an offset. What cannot be read is only missing in the archive.
func readClassList(path string, offset int64) (entries []string, size int64) {
	f, err := os.Open(path)
	if err != nil {
		return nil, 0
	}
	defer f.Close()
	text, _ := io.ReadAll(io.NewSectionReader(f, offset, maxListBytes-offset))
	return parseClassList(string(text))
}

// parseClassList returns the classes and lambdas of the whole lines, and the size of these lines. It drops the ids, which
// differ between starts, and the classes of custom loaders, which refer to ids.
func parseClassList(text string) (entries []string, size int64) {
	text = text[:strings.LastIndexByte(text, '\n')+1]
	for line := range strings.SplitSeq(text, "\n") {
		entry, details, _ := strings.Cut(line, " id: ")
		if entry == "" || len(entry) > maxEntryBytes || strings.Contains(details, " ") {
			continue
		}
		if strings.HasPrefix(entry, "@lambda-") || !strings.ContainsAny(entry, "@# ") {
			entries = append(entries, entry)
		}
	}
	return entries, int64(len(text))
}

// classTally joins the lists of all starts, and counts what the archive has lacked.
type classTally struct {
	entries       []string // in the order of their first load; the archived ones come first
	indexByEntry  map[string]int
	archivedCount int
	missCount     int
}

func (t *classTally) add(entries []string) {
	if t.indexByEntry == nil {
		t.indexByEntry = map[string]int{}
	}
	for _, entry := range entries {
		index, isKnown := t.indexByEntry[entry]
		if !isKnown {
			index, entry = len(t.entries), strings.Clone(entry) // it would keep its whole list in memory
			t.indexByEntry[entry], t.entries = index, append(t.entries, entry)
		}
		if index >= t.archivedCount {
			t.missCount++
		}
	}
}

// isWorthArchiving is true at once for the first archive. That may come from a start that failed early, or from a
// smaller role, so it is replaced when the missing classes have cost as much time as writing it did.
func (t *classTally) isWorthArchiving() bool {
	return len(t.entries) >= minArchivedEntries && t.missCount >= loadsPerArchiving*t.archivedCount
}

func (t *classTally) markArchived() []string {
	t.archivedCount, t.missCount = len(t.entries), 0
	return slices.Clone(t.entries)
}
