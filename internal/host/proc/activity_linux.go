package proc

import (
	"bytes"
	"slices"
	"strconv"
	"time"
)

// SleepingFamilies returns the given processes and their descendants, if none of their threads is at work.
func SleepingFamilies(pids []int) (family []int, isAsleep bool) {
	return new(FamilyWatch).Sleeping(pids)
}

// FamilyWatch is for a caller that asks about the same processes again and again. It searches for their threads and children
// only if the machine has made a process or a thread since the last search. It is not safe for concurrent use.
type FamilyWatch struct {
	reader       procReader
	pids, family []int
	threads      []string
	// forks is the [forkCount] before the last search, or 0 if that search did not reach its end.
	forks int
	// lastAwake is the thread that was last seen at work. It is the likeliest to be at work still.
	lastAwake string
}

// Sleeping is like [SleepingFamilies].
func (w *FamilyWatch) Sleeping(pids []int) (family []int, isAsleep bool) {
	if !slices.Equal(pids, w.pids) || w.lastAwake != "" && !w.exists(w.lastAwake) {
		w.forks, w.lastAwake = 0, ""
	}
	if w.lastAwake != "" && w.isAwake(w.lastAwake) {
		return nil, false
	}
	forks := w.reader.forkCount()
	if forks > 0 && forks == w.forks {
		if slices.ContainsFunc(w.threads, w.isAwake) {
			return nil, false
		}
		if forks = w.reader.forkCount(); forks == w.forks {
			return slices.Clip(w.family), true
		}
	}
	w.pids, w.threads, w.forks, w.lastAwake = slices.Clone(pids), w.threads[:0], 0, ""
	if w.family, isAsleep = w.search(pids); isAsleep {
		w.forks = forks
	}
	return slices.Clip(w.family), isAsleep
}

func (w *FamilyWatch) exists(thread string) bool {
	_, exists := w.reader.isAsleep(thread)
	return exists
}

func (w *FamilyWatch) isAwake(thread string) bool {
	if w.reader.isAsleepOrDozing(thread) {
		return false
	}
	w.lastAwake = thread
	return true
}

func (w *FamilyWatch) search(pids []int) (family []int, isAsleep bool) {
	r := &w.reader
	family = append(family, pids...)
	hasChildLists := true
	for i := 0; i < len(family); i++ {
		tasks := "/proc/" + strconv.Itoa(family[i]) + "/task/"
		for _, thread := range listPIDs(tasks, 0) {
			dir := tasks + strconv.Itoa(thread)
			if w.threads = append(w.threads, dir); w.isAwake(dir) {
				return nil, false
			}
			if !hasChildLists {
				continue
			}
			children, err := r.read(dir + "/children")
			for field := range bytes.FieldsSeq(children) {
				child, _ := strconv.Atoi(string(field))
				family = append(family, child)
			}
			if err != nil { // some kernels lack the file, and a search through all processes takes much longer
				hasChildLists = false
				for _, member := range descendants(pids...) {
					family = append(family, member.pid)
				}
			}
		}
	}
	return family, true
}

// isAsleepOrDozing reports whether a thread sleeps, or has only woken to look at the time. On a busy machine some such thread
// nearly always waits for a processor, so it gets a moment to show that it has nothing to do.
func (r *procReader) isAsleepOrDozing(thread string) bool {
	const interval, patience, longestLook = 200 * time.Microsecond, 20 * time.Millisecond, 60 * time.Microsecond
	if isAsleep, exists := r.isAsleep(thread); isAsleep || !exists { // a thread that has just ended may have woken another
		return isAsleep
	}
	ran := func() time.Duration {
		line, _ := r.read(thread + "/schedstat")
		total, _ := parseSchedstat(line)
		return total
	}
	before := ran()
	for begin := time.Now(); before > 0 && time.Since(begin) < patience; {
		time.Sleep(interval)
		if isAsleep, exists := r.isAsleep(thread); isAsleep || !exists || ran()-before > longestLook {
			return isAsleep && ran()-before <= longestLook
		}
	}
	return false
}

// isAsleep reports whether a thread neither can run nor waits for a disk.
func (r *procReader) isAsleep(thread string) (isAsleep, exists bool) {
	line, err := r.read(thread + "/stat")
	state := bytes.TrimSpace(line[bytes.LastIndexByte(line, ')')+1:])
	return err == nil && len(state) > 0 && state[0] != 'R' && state[0] != 'D', err == nil
}

// IsForkedWorker reports whether a process still runs the program of the parent that has forked it.
func IsForkedWorker(pid int) bool {
	const flagsField, forkedWithoutExec = 6, 0x40 // counted from the state; the kernel's PF_FORKNOEXEC
	var r procReader
	line, _ := r.read("/proc/" + strconv.Itoa(pid) + "/stat") // a process that has ended has no fields
	fields := bytes.Fields(line[bytes.LastIndexByte(line, ')')+1:])
	if len(fields) <= flagsField {
		return false
	}
	flags, _ := strconv.ParseUint(string(fields[flagsField]), 10, 64)
	return flags&forkedWithoutExec != 0
}
