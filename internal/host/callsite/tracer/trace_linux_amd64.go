package tracer

import (
	"encoding/json"
	"os"
	"os/signal"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/callsite"
)

const isSupported = true

const traceOptions = unix.PTRACE_O_TRACESECCOMP | unix.PTRACE_O_TRACECLONE | unix.PTRACE_O_TRACEFORK | unix.PTRACE_O_TRACEVFORK |
	unix.PTRACE_O_TRACEEXEC | unix.PTRACE_O_EXITKILL

// program reads the stacks of one process.
type program interface {
	// stack returns the stack of a stopped thread, or nil. It may be called concurrently.
	stack(*thread) []callsite.Frame
	// breakpoints lists the functions that hand a message to another thread.
	breakpoints() []breakpoint
}

type breakpoint struct {
	address uint64
	kind    callsite.Kind
}

// stopAtWrites makes this thread and the program that it executes stop for the tracer at each write. All other system calls
// keep their speed. If the kernel refuses, the journal stays empty.
func stopAtWrites() {
	runtime.LockOSThread()
	const jumpIfEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: jumpIfEqual, K: unix.SYS_WRITE, Jt: 3},
		{Code: jumpIfEqual, K: unix.SYS_WRITEV, Jt: 2},
		{Code: jumpIfEqual, K: unix.SYS_SENDTO, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_TRACE},
	}
	_ = unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0)
	_, _, _ = unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})))
}

// stop is a thread's stop or its end.
type stop struct {
	tid    int
	status unix.WaitStatus
}

type tracer struct {
	journal      *os.File // nil until the harness has created the file
	programByPID map[int]program
	portBySocket map[string]int
	// recorded gets the threads that may go on. A JVM needs its other threads to answer, so the tracer must not wait for it.
	recorded chan int
}

// traceChild starts this program once more, and traces it and its descendants until it ends.
func traceChild() (status int, hasRun bool) {
	runtime.LockOSThread() // the kernel takes requests only from the thread that began to trace
	child, err := syscall.ForkExec("/proc/self/exe", os.Args, &syscall.ProcAttr{
		Env: append(os.Environ(), tracedEnvVar+"=1"), Files: []uintptr{0, 1, 2}, Sys: &syscall.SysProcAttr{Ptrace: true},
	})
	if err != nil {
		return 0, false
	}
	stops := make(chan stop)
	go awaitStops(stops)
	if <-stops; unix.PtraceSetOptions(child, traceOptions) != nil {
		_ = unix.Kill(child, unix.SIGKILL)
		return 0, false
	}
	signal.Ignore(unix.SIGTERM) // the whole group gets it, and the tracer's death would kill the program before it can react
	t := &tracer{programByPID: map[int]program{}, portBySocket: map[string]int{}, recorded: make(chan int)}
	for resume(child, 0); ; {
		select {
		case tid := <-t.recorded:
			resume(tid, 0)
		case s := <-stops:
			switch {
			case s.status.Stopped():
				t.handle(s)
			case s.tid == child:
				return s.status.ExitStatus(), true
			default:
				delete(t.programByPID, s.tid)
			}
		}
	}
}

func awaitStops(stops chan<- stop) {
	for {
		var status unix.WaitStatus
		tid, err := unix.Wait4(-1, &status, unix.WALL, nil)
		if err == nil {
			stops <- stop{tid, status}
		} else if err != unix.EINTR {
			return
		}
	}
}

// resume ignores errors, because a thread may be killed at any time.
func resume(tid int, sig unix.Signal) { _ = unix.PtraceCont(tid, int(sig)) }

func (t *tracer) handle(s stop) {
	sig, cause := s.status.StopSignal(), s.status.TrapCause()
	switch {
	case cause == unix.PTRACE_EVENT_EXEC:
		t.programByPID[s.tid] = openProgram(s.tid)
		setBreakpoints(s.tid, t.programByPID[s.tid])
	case sig == unix.SIGSTOP: // a new thread or process
		setBreakpoints(s.tid, t.programByPID[processOf(s.tid)])
	case sig != unix.SIGTRAP:
		resume(s.tid, sig)
		return
	case cause == unix.PTRACE_EVENT_SECCOMP || cause == 0:
		if t.beginRecording(s.tid, cause == 0) {
			return
		}
	}
	resume(s.tid, 0)
}

// openProgram returns nil for a process of any other runtime.
func openProgram(pid int) program {
	for _, open := range []func(int) program{openJVM, openGo} {
		if p := open(pid); p != nil {
			return p
		}
	}
	return nil
}

// beginRecording reports whether the thread has to wait for its entry.
func (t *tracer) beginRecording(tid int, isBreakpoint bool) bool {
	if t.journal == nil {
		if t.journal, _ = os.OpenFile(os.Getenv(callsite.JournalEnvVar), os.O_WRONLY|os.O_APPEND, 0); t.journal == nil {
			return false
		}
	}
	th := &thread{id: tid, pid: processOf(tid), portBySocket: t.portBySocket}
	p := t.programByPID[th.pid]
	if p == nil || unix.PtraceGetRegs(tid, &th.registers) != nil {
		return false
	}
	var entry callsite.Entry
	if isBreakpoint {
		entry = th.call(p.breakpoints())
	} else {
		entry = th.write()
	}
	if entry.Kind == "" {
		return false
	}
	go func() {
		entry.Stack = p.stack(th)
		_ = json.NewEncoder(t.journal).Encode(entry) // the harness's marks fail too on a full disk
		t.recorded <- tid
	}()
	return true
}
