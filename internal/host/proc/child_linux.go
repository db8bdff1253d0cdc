package proc

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// WorkerWithPort returns the forked worker that has a TCP connection from a port. One that it shares with its master does not count.
func WorkerWithPort(pids []int, port int) (_ Worker, isFound bool) {
	for _, w := range ForkedWorkers(pids) {
		isOwn := func(s Socket) bool { return hasSocket(w.own.pid, s) && !hasSocket(w.master.pid, s) }
		if slices.ContainsFunc(socketsFromPort(w.own.pid, port), isOwn) {
			return w, true
		}
	}
	return Worker{}, false
}

// socketsFromPort looks into the network of a process, which may be a namespace.
func socketsFromPort(pid, port int) (sockets []Socket) {
	const localField, inodeField = 1, 9
	for _, table := range []string{"tcp", "tcp6"} {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", pid, table)) // the process may be gone, and the system may lack IPv6
		for line := range strings.Lines(string(text)) {
			fields := strings.Fields(line)
			if len(fields) <= inodeField {
				continue
			}
			local, isAddr := parseProcNetAddr(fields[localField])
			inode, err := strconv.ParseUint(fields[inodeField], 10, 32)
			if isAddr && err == nil && int(local.Port()) == port {
				sockets = append(sockets, Socket(inode))
			}
		}
	}
	return sockets
}

// Kill sends SIGKILL to the worker alone, and waits until it is dead.
func (w Worker) Kill() error {
	const interval, patience = time.Millisecond, 10 * time.Second
	var r procReader
	r.signal(w.own, syscall.SIGKILL)
	for begin := time.Now(); r.isAlive(w.own); time.Sleep(interval) {
		if time.Since(begin) > patience {
			return fmt.Errorf("the process %d has outlived SIGKILL by %v", w.own.pid, patience)
		}
	}
	return nil
}
