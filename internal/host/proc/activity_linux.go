package proc

import "slices"

// SleepingFamilies returns the given processes and their descendants, if none of their threads is at work.
func SleepingFamilies(pids []int) (family []int, isAsleep bool) {
	var w FamilyWatch
	defer w.Close()
	return w.Sleeping(pids)
}

// FamilyWatch is for a caller that asks about the same processes again and again. It searches for their children only if the
// machine has made a process or a thread since the last search. The caller must close it. It is not safe for concurrent use.
type FamilyWatch struct {
	files        openFiles
	machineStat  procFile
	pids, family []int
	threadsByPID map[int][]*thread
	// forks is the [forkCount] before the last search, or 0 if the family may have changed without a fork.
	forks int
	// lastAwake is the thread that was last seen at work, or nil. It is the likeliest to be at work still.
	lastAwake *thread
}

// Close closes the files that the watch has kept open.
func (w *FamilyWatch) Close() {
	w.keepOnly(nil)
	w.files.close(&w.machineStat)
}

// Sleeping is like [SleepingFamilies].
func (w *FamilyWatch) Sleeping(pids []int) (family []int, isAsleep bool) {
	if w.threadsByPID == nil {
		w.threadsByPID, w.machineStat = map[int][]*thread{}, procFile{path: machineStatPath}
	}
	if !slices.Equal(pids, w.pids) {
		w.pids, w.forks, w.lastAwake = slices.Clone(pids), 0, nil
	}
	if t := w.lastAwake; t != nil && !t.isAsleepOrDozing() && t.state.exists {
		return nil, false
	}
	forks := w.forkCount()
	if forks > 0 && forks == w.forks {
		if slices.ContainsFunc(w.family, w.isAtWork) {
			return nil, false
		}
		if forks = w.forkCount(); forks == w.forks {
			return slices.Clip(w.family), true
		}
	}
	w.forks = 0
	if w.family, isAsleep = w.search(); isAsleep {
		w.keepOnly(w.family)
		w.forks = forks
	}
	return slices.Clip(w.family), isAsleep
}

// HasForkedWorker reports whether a process still runs the program of the parent that has forked it. [FamilyWatch.Sleeping] must
// just have found the family asleep.
func (w *FamilyWatch) HasForkedWorker() bool {
	for _, threads := range w.threadsByPID {
		if threads[0].state.isForkedWithoutExec {
			return true
		}
	}
	return false
}

func (w *FamilyWatch) forkCount() int {
	text, _ := w.files.read(&w.machineStat)
	return parseForkCount(text)
}

func (w *FamilyWatch) search() (family []int, isAsleep bool) {
	family = slices.Clone(w.pids)
	for i := 0; i < len(family); i++ {
		if w.isAtWork(family[i]) {
			return nil, false
		}
		for _, t := range w.threadsByPID[family[i]] {
			var err error
			if family, err = t.appendChildren(family); err != nil {
				return w.searchAllProcesses()
			}
		}
	}
	return family, true
}

// searchAllProcesses takes much longer than following the lists of children, which some kernels lack.
func (w *FamilyWatch) searchAllProcesses() (family []int, isAsleep bool) {
	if family = Families(w.pids); slices.ContainsFunc(family, w.isAtWork) {
		return nil, false
	}
	return family, true
}

// isAtWork lists the threads of a process again only if one of them has ended, or if their number has changed.
func (w *FamilyWatch) isAtWork(pid int) bool {
	if known := w.threadsByPID[pid]; known != nil {
		if slices.ContainsFunc(known, w.isAwake) {
			if !w.lastAwake.state.exists {
				w.forget(pid)
			}
			return true
		}
		if known[len(known)-1].state.threadsOfProcess == len(known) {
			return false
		}
		w.forget(pid)
	}
	threads := threadsOf(pid, &w.files)
	if threads != nil {
		w.threadsByPID[pid] = threads
	}
	return slices.ContainsFunc(threads, w.isAwake)
}

func (w *FamilyWatch) isAwake(t *thread) bool {
	if t.isAsleepOrDozing() {
		return false
	}
	w.lastAwake = t
	return true
}

func (w *FamilyWatch) keepOnly(pids []int) {
	for pid := range w.threadsByPID {
		if !slices.Contains(pids, pid) {
			w.forget(pid)
		}
	}
}

func (w *FamilyWatch) forget(pid int) {
	for _, t := range w.threadsByPID[pid] {
		t.close()
	}
	delete(w.threadsByPID, pid)
	w.forks, w.lastAwake = 0, nil
}
