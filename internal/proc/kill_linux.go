package proc

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// awaitExit waits until a child process has exited, without reaping it.
func awaitExit(pid int) bool {
	var info unix.Siginfo
	_, err := retryOnEINTR(func() (int, error) { return 0, unix.Waitid(unix.P_PID, pid, &info, unix.WEXITED|unix.WNOWAIT, nil) })
	return err == nil
}

// status holds the needed fields of /proc/PID/stat.
type status struct {
	identity
	parent, group int
	dead          bool
	// noEnvironment is set while the process has no environment: in the middle of an exec, or in the middle of its
	// exit.
	noEnvironment bool
}

// parseStatus parses a line of /proc/PID/stat (see proc(5)). The name in parentheses may itself contain spaces and
// parentheses. The fields after it include state (3), ppid (4), pgrp (5), flags (9), num_threads (20), starttime
// (22) and env_end (51).
func parseStatus(pid int, line []byte) (status, bool) {
	end := bytes.LastIndexByte(line, ')')
	if end < 0 {
		return status{}, false
	}
	fields := bytes.Fields(line[end+1:])
	if len(fields) < 20 {
		return status{}, false
	}
	number := func(field int) uint64 {
		if field-3 >= len(fields) {
			return 0
		}
		n, err := strconv.ParseUint(string(fields[field-3]), 10, 64)
		if err != nil {
			return 0
		}
		return n
	}
	s := status{identity: identity{pid: pid, started: number(22)}, parent: int(number(4)), group: int(number(5))}
	// The state is also Z if the main thread has exited and other threads are still running.
	s.dead = (fields[0][0] == 'Z' && number(20) <= 1) || fields[0][0] == 'X'
	const kernelThread = 0x00200000 // PF_KTHREAD of include/linux/sched.h
	s.noEnvironment = number(51) == 0 && number(9)&kernelThread == 0
	return s, true
}

// procReader reads small files in /proc into one reused buffer.
type procReader struct{ buf []byte }

// read returns the content of a file. The result is valid until the next call.
func (r *procReader) read(name string) ([]byte, error) {
	if r.buf == nil {
		r.buf = make([]byte, 16<<10)
	}
	// Raw system calls are cheaper here: os.Open would try to register each file with the poller.
	fd, err := retryOnEINTR(func() (int, error) { return syscall.Open(name, syscall.O_RDONLY|syscall.O_CLOEXEC, 0) })
	if err != nil {
		return nil, err
	}
	defer func() { _ = syscall.Close(fd) }()
	size := 0
	for {
		if size == len(r.buf) {
			r.buf = append(r.buf, make([]byte, len(r.buf))...)
		}
		n, err := retryOnEINTR(func() (int, error) { return syscall.Read(fd, r.buf[size:]) })
		if err != nil {
			return nil, err
		}
		if n == 0 {
			return r.buf[:size], nil
		}
		size += n
	}
}

func retryOnEINTR(call func() (int, error)) (int, error) {
	for {
		n, err := call()
		if !errors.Is(err, syscall.EINTR) {
			return n, err
		}
	}
}

func (r *procReader) status(pid int) (status, bool) {
	line, err := r.read("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return status{}, false
	}
	return parseStatus(pid, line)
}

// hasMarker reports whether the process was started with the marker in its environment. The result unsure means
// that this cannot be decided right now.
func (r *procReader) hasMarker(pid int, marker string) (yes, unsure bool) {
	const maxReads = 3 // an empty environment is read again, because it may have appeared between two reads
	for range maxReads {
		// For a process without its own memory, some kernels return an error and others an empty file.
		env, err := r.read("/proc/" + strconv.Itoa(pid) + "/environ")
		if errors.Is(err, syscall.EACCES) || errors.Is(err, syscall.EPERM) {
			return false, false // the process belongs to another user
		}
		if len(env) > 0 {
			return containsEntry(env, marker), false
		}
		if now, ok := r.status(pid); !ok || now.dead {
			return false, false
		} else if now.noEnvironment {
			return false, true
		}
	}
	return false, false // the process was started with an empty environment
}

func containsEntry(env []byte, entry string) bool {
	for one := range bytes.SplitSeq(env, []byte{0}) {
		if string(one) == entry {
			return true
		}
	}
	return false
}

// livingProcesses lists the living processes whose pid is at least minPID, except the current process.
func (r *procReader) livingProcesses(minPID int) []status {
	self := os.Getpid()
	var all []status
	pids := listPIDs("/proc", minPID)
	if minPID > 0 && !slices.Contains(pids, minPID) { // this /proc may use other directory offsets
		pids = listPIDs("/proc", 0)
	}
	for _, pid := range pids {
		if pid == self || pid < minPID {
			continue
		}
		if s, ok := r.status(pid); ok && !s.dead {
			all = append(all, s)
		}
	}
	return all
}

// listPIDs lists the numbered entries in a folder of /proc, starting at a directory offset. A process's offset is
// slightly above its pid, so seeking skips the older servers of all jobs at no cost.
func listPIDs(folder string, from int) []int {
	dir, err := os.Open(folder)
	if err != nil {
		return nil
	}
	_, _ = dir.Seek(int64(from), io.SeekStart) // if the seek fails, all entries are read
	names, _ := dir.Readdirnames(-1)           // entries read before an error are still valid
	_ = dir.Close()
	var numbers []int
	for _, name := range names {
		if n, err := strconv.Atoi(name); err == nil {
			numbers = append(numbers, n)
		}
	}
	return numbers
}

// findMarked returns the start time of each process that has the entry in its environment, by pid.
func findMarked(entry string) (map[int]uint64, error) {
	var r procReader
	found := map[int]uint64{}
	all, _ := r.findMatching(selector{marker: entry})
	for _, p := range all {
		found[p.pid] = p.started
	}
	return found, nil
}

// startTime returns when a process started, in ticks since boot. It returns zero if the process does not exist.
func startTime(pid int) uint64 {
	var r procReader
	s, _ := r.status(pid)
	return s.started
}

// descendants lists the children of a process, their children, and so on.
func descendants(of ...int) []identity {
	var r procReader
	children := map[int][]identity{}
	for _, s := range r.livingProcesses(0) {
		children[s.parent] = append(children[s.parent], s.identity)
	}
	var family []identity
	for queue := slices.Clone(of); len(queue) > 0; queue = queue[1:] {
		for _, child := range children[queue[0]] {
			family = append(family, child)
			queue = append(queue, child.pid)
		}
	}
	return family
}

// noEnvironmentTimeout limits the wait for processes that currently have no environment. The full time passes only
// if a process hangs in that state.
const noEnvironmentTimeout = time.Second

// killMatching kills the selected processes until a scan finds none alive. It returns the pids that are still
// alive after killAllTimeout.
func killMatching(h selector) []int {
	var r procReader
	began := time.Now()
	for pause := 200 * time.Microsecond; ; pause = min(pause*2, 20*time.Millisecond) {
		matches, unsure := r.findMatching(h)
		if len(matches) == 0 && (!unsure || time.Since(began) > noEnvironmentTimeout) {
			return nil
		}
		var left []int
		for _, target := range matches {
			r.kill(target)
			left = append(left, target.pid)
			// A dying process loses its environment before it is dead, so it is tracked by its identity from now
			// on.
			if !slices.Contains(h.descendants, target) {
				h.descendants = append(slices.Clip(h.descendants), target)
			}
		}
		if time.Since(began) > killAllTimeout {
			return left
		}
		time.Sleep(pause) // give the kernel time to end them
	}
}

// findMatching scans the processes once. The result unsure means that some process cannot be classified yet.
func (r *procReader) findMatching(h selector) (matches []identity, unsure bool) {
	for _, s := range r.livingProcesses(h.minPID) {
		_, grouped := h.groups[s.group]
		switch {
		case grouped:
		case slices.Contains(h.descendants, s.identity):
			// A guard among the descendants belongs to a harness that is itself under test. It must survive to do
			// its own cleanup.
			if guard, _ := r.hasMarker(s.pid, guardVariable+"=1"); guard {
				continue
			}
		case h.marker != "" && s.started >= h.since:
			yes, blank := r.hasMarker(s.pid, h.marker)
			unsure = unsure || blank
			if !yes {
				continue
			}
		default:
			continue
		}
		matches = append(matches, s.identity)
	}
	return matches, unsure
}

// kill sends SIGKILL to exactly the process that the scan saw. Go uses a pidfd where the kernel supports it, so a
// pid that is reused between the check and the signal harms no other process.
func (r *procReader) kill(target identity) {
	held, err := os.FindProcess(target.pid)
	if err != nil {
		return
	}
	defer func() { _ = held.Release() }()
	if now, ok := r.status(target.pid); !ok || now.started != target.started {
		return
	}
	_ = held.Signal(syscall.SIGKILL) // it is fine if the process is already gone
}
