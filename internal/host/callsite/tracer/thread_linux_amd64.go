package tracer

import (
	"encoding/binary"
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/callsite"
)

const (
	wordSize       = 8
	maxWriteParts  = 1024
	maxBreakpoints = 4
	// These are offsets in the kernel's struct user.
	firstDebugRegister   = 848
	debugControlRegister = firstDebugRegister + 7*wordSize
)

// thread is a stopped thread.
type thread struct {
	id, pid   int
	registers unix.PtraceRegs
	// portBySocket is shared by all threads, since the table of sockets is slow to read.
	portBySocket map[string]int
}

// processOf returns 0 if the thread is gone.
func processOf(tid int) (pid int) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", tid))
	_, rest, _ := strings.Cut(string(status), "\nTgid:")
	_, _ = fmt.Sscan(rest, &pid)
	return pid
}

// setBreakpoints uses the processor's debug registers, so the program's code stays as it is.
func setBreakpoints(tid int, p program) {
	if p == nil {
		return
	}
	var enabled uint64
	for i, b := range p.breakpoints()[:min(len(p.breakpoints()), maxBreakpoints)] {
		enabled |= 1 << (2 * i)
		_, _ = unix.PtracePokeUser(tid, uintptr(firstDebugRegister+i*wordSize), binary.LittleEndian.AppendUint64(nil, b.address))
		_, _ = unix.PtracePokeUser(tid, debugControlRegister, binary.LittleEndian.AppendUint64(nil, enabled))
	}
}

// read returns zeros for memory that cannot be read.
func (t *thread) read(address, size uint64) []byte {
	data := make([]byte, size)
	if size > 0 {
		_, _ = unix.ProcessVMReadv(t.id, []unix.Iovec{{Base: &data[0], Len: size}}, []unix.RemoteIovec{{Base: uintptr(address), Len: len(data)}}, 0)
	}
	return data
}

func (t *thread) word(address uint64) uint64 {
	return binary.LittleEndian.Uint64(t.read(address, wordSize))
}

// call returns the entry for the breakpoint at which the thread stands.
func (t *thread) call(breakpoints []breakpoint) callsite.Entry {
	for _, b := range breakpoints {
		if b.address == t.registers.Rip {
			return callsite.Entry{Kind: b.kind}
		}
	}
	return callsite.Entry{}
}

// write returns the entry for the thread's system call. It is empty unless the call writes to a network socket.
func (t *thread) write() callsite.Entry {
	descriptor, address, count := t.registers.Rdi, t.registers.Rsi, t.registers.Rdx
	e := callsite.Entry{Kind: callsite.Write, Port: t.localPort(int(descriptor))}
	if e.Port == 0 {
		return callsite.Entry{}
	}
	if t.registers.Orig_rax != unix.SYS_WRITEV {
		e.Data = t.appendTail(nil, address, count)
		return e
	}
	for i := range min(count, maxWriteParts) {
		part := address + i*unix.SizeofIovec
		e.Data = t.appendTail(e.Data, t.word(part), t.word(part+wordSize))
	}
	return e
}

func (t *thread) appendTail(data []byte, address, size uint64) []byte {
	kept := min(size, callsite.MaxDataBytes)
	data = append(data, t.read(address+size-kept, kept)...)
	return data[max(0, len(data)-callsite.MaxDataBytes):]
}

// localPort returns 0 unless the descriptor is a TCP socket. It asks /proc, because a container may not copy descriptors.
func (t *thread) localPort(descriptor int) (port int) {
	path, protocol := fmt.Sprintf("/proc/%d/fd/%d", t.id, descriptor), make([]byte, 32)
	_, _ = unix.Getxattr(path, "system.sockprotoname", protocol)
	table := map[string]string{"TCP": "tcp", "TCPv6": "tcp6"}[unix.ByteSliceToString(protocol)]
	if table == "" {
		return 0
	}
	link, _ := os.Readlink(path)
	if known, isKnown := t.portBySocket[link]; isKnown {
		return known
	}
	sockets, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", t.id, table))
	for line := range strings.Lines(string(sockets)) {
		const localAddress, inode = 1, 9
		if fields := strings.Fields(line); len(fields) > inode && link == "socket:["+fields[inode]+"]" {
			_, digits, _ := strings.Cut(fields[localAddress], ":")
			_, _ = fmt.Sscanf(digits, "%x", &port)
			t.portBySocket[link] = port
		}
	}
	return port
}
