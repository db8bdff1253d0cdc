package proc

import (
	"encoding/binary"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// Client is the end of a TCP connection that has dialed, with the processes that have it open. It never changes.
type Client struct {
	// network is the target of the link by which a process names its network namespace.
	network string
	socket  Socket
	holders []socketHolder
}

type socketHolder struct {
	pid int
	// fds are the numbers of the socket, and pollers those of the process's epoll instances.
	fds, pollers []int
}

// FindClient looks for a connection by its ports, in the network namespace of a process.
func FindClient(pidInNamespace, clientPort, dialedPort int) *Client {
	c := &Client{network: networkOf(pidInNamespace)}
	for _, table := range []string{"tcp", "tcp6"} {
		if c.socket = findInTable(fmt.Sprintf("/proc/%d/net/%s", pidInNamespace, table), clientPort, dialedPort); c.socket != 0 {
			break
		}
	}
	return c.Again()
}

func networkOf(pid int) string {
	name, _ := os.Readlink("/proc/" + strconv.Itoa(pid) + "/ns/net") // the process may have exited, or belong to another user
	return name
}

func findInTable(path string, localPort, remotePort int) Socket {
	const localField, remoteField, inodeField = 1, 2, 9
	local, remote := fmt.Sprintf(":%04X", localPort), fmt.Sprintf(":%04X", remotePort)
	text, _ := os.ReadFile(path) // a kernel without IPv6 has no tcp6
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) > inodeField && strings.HasSuffix(fields[localField], local) && strings.HasSuffix(fields[remoteField], remote) {
			if inode, _ := strconv.ParseUint(fields[inodeField], 10, 32); inode != 0 { // an ended connection has none
				return Socket(inode)
			}
		}
	}
	return 0
}

// Again returns the same client with the processes that have it now, such as a child that has inherited it.
func (c *Client) Again() *Client {
	found := &Client{network: c.network, socket: c.socket}
	if c.socket == 0 {
		return found
	}
	for _, pid := range listPIDs("/proc", 0) {
		if networkOf(pid) != c.network {
			continue
		}
		if h := holderOf(pid, c.socket); len(h.fds) > 0 {
			found.holders = append(found.holders, h)
		}
	}
	return found
}

func holderOf(pid int, socket Socket) socketHolder {
	h, folder, name := socketHolder{pid: pid}, fmt.Sprintf("/proc/%d/fd/", pid), fmt.Sprintf("socket:[%d]", socket)
	entries, _ := os.ReadDir(folder) // a process that has exited has no files
	for _, entry := range entries {
		fd, _ := strconv.Atoi(entry.Name())
		switch target, _ := os.Readlink(folder + entry.Name()); target {
		case name:
			h.fds = append(h.fds, fd)
		case "anon_inode:[eventpoll]":
			h.pollers = append(h.pollers, fd)
		}
	}
	return h
}

// State looks at the threads twice. They count as asleep only if none has run in between, because one may wake another while they are read.
func (c *Client) State() ClientState {
	if len(c.holders) == 0 {
		return ClientUnseen
	}
	turns, isAsleep := c.turnsOfThreads()
	isReading, isReadable := c.isAnyThreadReading()
	if isAsleep {
		isPolled := slices.ContainsFunc(c.holders, func(h socketHolder) bool { return h.polls(c.socket) })
		if later, isStillAsleep := c.turnsOfThreads(); isStillAsleep && slices.Equal(turns, later) {
			return stateOfSleeper(isReading || isPolled, isReadable)
		}
	}
	if isReading {
		return ClientBusyAndReading
	}
	return ClientBusy
}

func stateOfSleeper(awaitsSocket, areCallsReadable bool) ClientState {
	switch {
	case awaitsSocket:
		return ClientWaiting
	case !areCallsReadable:
		return ClientUnseen
	}
	return ClientIdle
}

func (h socketHolder) threadFolders() (folders []string) {
	tasks := fmt.Sprintf("/proc/%d/task/", h.pid)
	for _, id := range listPIDs(tasks, 0) {
		folders = append(folders, tasks+strconv.Itoa(id))
	}
	return folders
}

// turnsOfThreads returns a text for each thread that changes whenever it runs. A stopped thread does not sleep: it may be about to write.
func (c *Client) turnsOfThreads() (turns []string, isAsleep bool) {
	for _, h := range c.holders {
		for _, thread := range h.threadFolders() {
			status, _ := os.ReadFile(thread + "/status") // a thread that has just ended may have woken another
			text := string(status)
			if !strings.Contains(text, "\nState:\tS") && !strings.Contains(text, "\nState:\tZ") {
				return nil, false
			}
			_, switches, _ := strings.Cut(text, "\nvoluntary_ctxt_switches:")
			turns = append(turns, thread+switches)
		}
	}
	return turns, true
}

// isAnyThreadReading needs the right to trace the processes.
func (c *Client) isAnyThreadReading() (isReading, isReadable bool) {
	for _, h := range c.holders {
		for _, thread := range h.threadFolders() {
			call, err := os.ReadFile(thread + "/syscall")
			if isReadable = isReadable || err == nil; !h.isReadBy(thread, string(call)) {
				continue
			}
			// A thread that has gone on meanwhile may have put something else into its memory.
			if again, _ := os.ReadFile(thread + "/syscall"); slices.Equal(again, call) {
				return true, true
			}
		}
	}
	return false, isReadable
}

// isReadBy takes the system call in which a thread waits, as /proc shows it.
func (h socketHolder) isReadBy(thread, call string) bool {
	var number int64
	var first, second uint64
	if _, err := fmt.Sscan(call, &number, &first, &second); err != nil {
		return false
	}
	const pollOnAMD64, selectOnAMD64 = 7, 23 // newer processors lack these two
	switch isAMD64 := runtime.GOARCH == "amd64"; {
	case slices.Contains([]int64{unix.SYS_READ, unix.SYS_READV, unix.SYS_RECVFROM, unix.SYS_RECVMSG}, number):
		return slices.Contains(h.fds, int(int32(first)))
	case number == unix.SYS_PPOLL, isAMD64 && number == pollOnAMD64:
		const entryBytes = 8
		return slices.ContainsFunc(slices.Collect(slices.Chunk(readMemory(thread, first, uint64(uint32(second))*entryBytes), entryBytes)), h.isReadByPoll)
	case number == unix.SYS_PSELECT6, isAMD64 && number == selectOnAMD64:
		set := readMemory(thread, second, (uint64(uint32(first))+7)/8)
		return slices.ContainsFunc(h.fds, func(fd int) bool { return fd/8 < len(set) && set[fd/8]&(1<<(fd%8)) != 0 })
	}
	return false
}

func (h socketHolder) isReadByPoll(entry []byte) bool {
	return slices.Contains(h.fds, int(binary.NativeEndian.Uint32(entry))) && binary.NativeEndian.Uint16(entry[4:])&(unix.POLLIN|unix.EPOLLRDNORM) != 0
}

// readMemory returns all of the bytes, or none.
func readMemory(thread string, address, length uint64) []byte {
	const maxBytes = 1 << 20
	memory, err := openForReading(thread + "/mem") // it cannot stay open, because an exec replaces the memory
	if err != nil {
		return nil
	}
	defer func() { _ = unix.Close(memory) }()
	b := make([]byte, min(length, maxBytes))
	if n, _ := unix.Pread(memory, b, int64(address)); n != len(b) {
		return nil
	}
	return b
}

// polls reports whether an event loop of the process has asked for the socket's bytes.
func (h socketHolder) polls(socket Socket) bool {
	inode := fmt.Sprintf(" ino:%x ", socket)
	for _, poller := range h.pollers {
		info, _ := os.ReadFile(fmt.Sprintf("/proc/%d/fdinfo/%d", h.pid, poller)) // it may have been closed
		for line := range strings.Lines(string(info)) {
			var fd, events int64
			if _, err := fmt.Sscanf(line, "tfd: %d events: %x", &fd, &events); err == nil && events&unix.EPOLLIN != 0 && strings.Contains(line, inode) {
				return true
			}
		}
	}
	return false
}
