package proc

import (
	"bytes"
	"strconv"
	"time"
)

// forkedWithoutExec is the kernel's flag PF_FORKNOEXEC.
const forkedWithoutExec = 0x40

// thread is one thread of a [FamilyWatch].
type thread struct {
	files                              *openFiles
	dir                                string
	stat, schedstat, children, syscall procFile
	// state is the result of the last [thread.readState].
	state threadState
}

type threadState struct {
	// isAsleep means that the thread neither can run nor waits for a disk.
	exists, isAsleep    bool
	isForkedWithoutExec bool
	threadsOfProcess    int
}

// threadsOf returns the threads of a process. The main thread is the first.
func threadsOf(pid int, files *openFiles) (threads []*thread) {
	tasks := "/proc/" + strconv.Itoa(pid) + "/task/"
	for _, id := range listPIDs(tasks, 0) {
		dir := tasks + strconv.Itoa(id)
		file := func(name string) procFile { return procFile{path: dir + "/" + name} }
		threads = append(threads, &thread{files: files, dir: dir, stat: file("stat"), schedstat: file("schedstat"), children: file("children"), syscall: file("syscall")})
	}
	return threads
}

func (t *thread) close() { t.files.close(&t.stat, &t.schedstat, &t.children, &t.syscall) }

func (t *thread) readState() threadState {
	const stateField, flagsField, threadsField = 3, 9, 20 // as proc(5) numbers them
	line, err := t.files.read(&t.stat)
	t.state = threadState{exists: err == nil}
	number := stateField
	for field := range bytes.FieldsSeq(line[bytes.LastIndexByte(line, ')')+1:]) {
		switch number {
		case stateField:
			t.state.isAsleep = field[0] != 'R' && field[0] != 'D'
		case flagsField:
			flags, _ := strconv.ParseUint(string(field), 10, 64)
			t.state.isForkedWithoutExec = flags&forkedWithoutExec != 0
		case threadsField:
			t.state.threadsOfProcess, _ = strconv.Atoi(string(field))
			return t.state
		}
		number++
	}
	return t.state
}

// isAsleepOrDozing reports whether the thread sleeps, or has only woken to look at the time. On a busy machine some such thread
// nearly always waits for a processor, so it gets a moment to show that it has nothing to do.
func (t *thread) isAsleepOrDozing() bool {
	const interval, patience, longestLook = 200 * time.Microsecond, 20 * time.Millisecond, 60 * time.Microsecond
	if s := t.readState(); s.isAsleep || !s.exists { // a thread that has just ended may have woken another
		return s.isAsleep
	}
	before := t.processorTime()
	for begin := time.Now(); before > 0 && time.Since(begin) < patience; {
		time.Sleep(interval)
		s := t.readState()
		if hasWorked := t.processorTime()-before > longestLook; s.isAsleep || !s.exists || hasWorked {
			return s.isAsleep && !hasWorked
		}
	}
	return false
}

func (t *thread) processorTime() time.Duration {
	line, _ := t.files.read(&t.schedstat)
	ran, _ := parseSchedstat(line)
	return ran
}

// appendChildren fails on a kernel that does not list them.
func (t *thread) appendChildren(pids []int) ([]int, error) {
	children, err := t.files.read(&t.children)
	for field := range bytes.FieldsSeq(children) {
		child, _ := strconv.Atoi(string(field))
		pids = append(pids, child)
	}
	return pids, err
}
