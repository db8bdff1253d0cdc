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

// procStat holds the fields of /proc/PID/stat that this package needs.
type procStat struct {
	processIdentity
	parentPID, processGroupID int
	isDead, isStopped         bool
	isForkedWithoutExec       bool
	// hasNoEnvironment is true in the middle of an exec or an exit, when the process briefly has no environment.
	hasNoEnvironment bool
	environmentSize  uint64
	// endedChildrenTicks is the processor time of the children that the process has reaped.
	endedChildrenTicks uint64
}

// parseProcStat parses the content of /proc/PID/stat (see proc(5)). The process name is in parentheses, and may
// itself contain spaces and parentheses. The fields after the name include state (3), ppid (4), pgrp (5), flags
// (9), cutime (16), cstime (17), num_threads (20), starttime (22), startcode (26), env_start (50) and env_end (51).
func parseProcStat(pid int, line []byte) (procStat, bool) {
	end := bytes.LastIndexByte(line, ')')
	if end < 0 {
		return procStat{}, false
	}
	fields := bytes.Fields(line[end+1:])
	if len(fields) < 20 {
		return procStat{}, false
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
	s := procStat{processIdentity: processIdentity{pid: pid, startTicks: number(22)}, parentPID: int(number(4)), processGroupID: int(number(5))}
	// State Z (zombie) alone does not prove that the process is dead. Linux also reports Z if the main thread has
	// exited while other threads still run.
	s.isDead = (fields[0][0] == 'Z' && number(20) <= 1) || fields[0][0] == 'X'
	s.isStopped, s.isForkedWithoutExec = fields[0][0] == 'T', number(9)&forkedWithoutExec != 0
	const kernelThread = 0x00200000 // PF_KTHREAD of include/linux/sched.h
	// An exec first sets both ends of the environment to one address, and sets startcode only when it has filled them in.
	s.hasNoEnvironment = (number(51) == 0 || number(26) == 0) && number(9)&kernelThread == 0
	s.environmentSize = number(51) - number(50)
	s.endedChildrenTicks = number(16) + number(17)
	return s, true
}

// firstReadSize is how much of a file in /proc the first read takes.
const firstReadSize = 16 << 10

// procReader reads small files in /proc into one reused buffer.
type procReader struct{ buf []byte }

// read returns the content of a file. The result is valid until the next call.
func (r *procReader) read(name string) ([]byte, error) {
	if r.buf == nil {
		r.buf = make([]byte, firstReadSize)
	}
	fd, err := openForReading(name)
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

func (r *procReader) readProcStat(pid int) (procStat, bool) {
	line, err := r.read("/proc/" + strconv.Itoa(pid) + "/stat")
	if err != nil {
		return procStat{}, false
	}
	return parseProcStat(pid, line)
}

// hasEnvMarker reports whether the process was started with marker (NAME=value) in its environment. The second
// result, "unsure", is true if an exec or an exit has kept the environment from being read.
func (r *procReader) hasEnvMarker(pid int, marker string) (yes, unsure bool) {
	const maxReads = 3 // an exec between the open and a read leaves nothing more to read
	for range maxReads {
		// If a process has no memory of its own, some kernels fail this read and other kernels return an empty
		// file.
		env, err := r.read("/proc/" + strconv.Itoa(pid) + "/environ")
		if errors.Is(err, syscall.EACCES) || errors.Is(err, syscall.EPERM) {
			return false, false // the process belongs to another user
		}
		if yes = containsEnvEntry(env, marker); yes || len(env) > 0 && len(env) < firstReadSize {
			return yes, false
		}
		switch now, ok := r.readProcStat(pid); {
		case !ok || now.isDead:
			return false, false
		case now.hasNoEnvironment:
			return false, true
		case now.environmentSize == uint64(len(env)):
			return false, false
		}
	}
	return false, true
}

func containsEnvEntry(env []byte, entry string) bool {
	for one := range bytes.SplitSeq(env, []byte{0}) {
		if string(one) == entry {
			return true
		}
	}
	return false
}

// livingProcesses lists the living processes whose pid is at least minPID, except the current process.
func (r *procReader) livingProcesses(minPID int) []procStat {
	self := os.Getpid()
	var all []procStat
	pids := listPIDs("/proc", minPID)
	if minPID > 0 && !slices.Contains(pids, minPID) { // the seek skipped too many entries, so read all of /proc
		pids = listPIDs("/proc", 0)
	}
	for _, pid := range pids {
		if pid == self || pid < minPID {
			continue
		}
		if s, ok := r.readProcStat(pid); ok && !s.isDead {
			all = append(all, s)
		}
	}
	return all
}

// listPIDs returns the process or thread ids in a folder of /proc. The parameter "from" is the directory offset at
// which the listing starts. In /proc, the directory offset of a process is slightly above its pid. Seeking to a
// pid therefore skips the older processes, such as the servers of all jobs.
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

// findByEnvMarker finds the processes that have entry (NAME=value) in their environment. The result is a map from
// pid to start time.
func findByEnvMarker(entry string) (map[int]uint64, error) {
	var r procReader
	found := map[int]uint64{}
	all, _ := r.findMatching(killSelector{envMarker: entry})
	for _, p := range all {
		found[p.pid] = p.startTicks
	}
	return found, nil
}

// startTime returns when a process started, in ticks since boot. It returns zero if the process does not exist.
func startTime(pid int) uint64 {
	var r procReader
	s, _ := r.readProcStat(pid)
	return s.startTicks
}

// descendants returns the children of the given processes, the children of those children, and so on.
func descendants(of ...int) []processIdentity {
	var r procReader
	children := map[int][]processIdentity{}
	for _, s := range r.livingProcesses(0) {
		children[s.parentPID] = append(children[s.parentPID], s.processIdentity)
	}
	var family []processIdentity
	for queue := slices.Clone(of); len(queue) > 0; queue = queue[1:] {
		for _, child := range children[queue[0]] {
			family = append(family, child)
			queue = append(queue, child.pid)
		}
	}
	return family
}

// killDescendants sends SIGKILL to the processes, except to a guard process. It does not wait for their exits.
func killDescendants(family []processIdentity) {
	var r procReader
	for _, member := range family {
		if guard, _ := r.hasEnvMarker(member.pid, guardEnvVar+"=1"); !guard {
			r.kill(member)
		}
	}
}

// noEnvironmentTimeout is how long killMatching waits for a process that has no environment because it is in an
// exec or an exit. The timeout expires only if the process hangs there.
const noEnvironmentTimeout = time.Second

// killMatching kills the selected processes until a scan finds none alive. It returns the pids that are still
// alive after killAllTimeout.
func killMatching(h killSelector) []int {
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
			// A dying process loses its environment variables before it is dead. Later scans of /proc therefore
			// recognize the process by its pid and start time.
			if !slices.Contains(h.descendants, target) {
				h.descendants = append(slices.Clip(h.descendants), target)
			}
		}
		if time.Since(began) > killAllTimeout {
			return left
		}
		time.Sleep(pause) // give the killed processes time to exit
	}
}

// findMatching scans /proc once and returns the selected processes. The second result, "unsure", is true if the
// environment variables of some process cannot be read yet.
func (r *procReader) findMatching(h killSelector) (matches []processIdentity, unsure bool) {
	for _, s := range r.livingProcesses(h.minPID) {
		_, grouped := h.leaderStartTicksByGroup[s.processGroupID]
		switch {
		case grouped:
		case slices.Contains(h.descendants, s.processIdentity):
			// A descendant can be the guard process of another harness, when a test runs that harness as a child.
			// That guard process must survive, so that it can clean up after its own harness.
			if guard, _ := r.hasEnvMarker(s.pid, guardEnvVar+"=1"); guard {
				continue
			}
		case h.envMarker != "" && s.startTicks >= h.minStartTicks:
			yes, blank := r.hasEnvMarker(s.pid, h.envMarker)
			unsure = unsure || blank
			if !yes {
				continue
			}
		default:
			continue
		}
		matches = append(matches, s.processIdentity)
	}
	return matches, unsure
}

func (r *procReader) kill(target processIdentity) { r.signal(target, syscall.SIGKILL) }

// signal sends a signal to the target process, but never to a later process that has reused the pid. Where the kernel
// supports it, Go sends the signal through a pidfd, which cannot refer to another process.
func (r *procReader) signal(target processIdentity, sig syscall.Signal) {
	held, err := os.FindProcess(target.pid)
	if err != nil {
		return
	}
	defer func() { _ = held.Release() }()
	if now, ok := r.readProcStat(target.pid); !ok || now.startTicks != target.startTicks {
		return
	}
	_ = held.Signal(sig) // it is fine if the process is already gone
}
