package inside

import (
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

func init() {
	if os.Getenv(EnvVar) == "" {
		return
	}
	if err := serve(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

// serve returns when the harness has closed the namespace, or has died.
func serve() error {
	// Capabilities belong to a thread, and the programs must be forked by the thread that has dropped them.
	runtime.LockOSThread()
	const firstExtraFile = 3
	c, err := NewChannel(firstExtraFile)
	if err != nil {
		return fmt.Errorf("only the harness can start the keeper of a namespace: %w", err)
	}
	for {
		var q Request
		streams, err := c.Receive(&q)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		var r Reply
		var sockets []int
		switch {
		case q.Prepare != nil:
			if r = prepare(*q.Prepare); r.FailedStep == "" {
				sockets = listenAtMySQLSocket()
			}
		case q.Socket != nil:
			r, sockets = createSocket(*q.Socket)
		case q.Launch != nil:
			r = forkForHarness(*q.Launch, streams)
		}
		CloseAll(streams)
		err = c.Send(r, sockets...)
		CloseAll(sockets)
		if err != nil {
			return err
		}
	}
}

func prepare(q PrepareRequest) Reply {
	if err := mountPrivateFiles(); err != nil {
		return FailedReply(StepMount, err)
	}
	if err := configureLoopback(); err != nil {
		return FailedReply(StepNetwork, err)
	}
	if err := makeAllAddressesLocal(unix.AF_INET); err != nil {
		return FailedReply(StepNetwork, err)
	}
	if err := redirectConnections(ipv4(), q.OwnPort); err != nil {
		return FailedReply(StepRedirect, err)
	}
	// Many machines have IPv6 turned off, and no name leads to an IPv6 address.
	hasIPv6 := KernelSetting("net.ipv6.conf.lo.disable_ipv6") == "0"
	if hasIPv6 && redirectConnections(ipv6(), q.OwnPort) == nil {
		_ = makeAllAddressesLocal(unix.AF_INET6)
	}
	// The program may listen on port 80, as in a container. No client gets a port below 61000 for its own end, because a
	// client whose port is the one that it dials connects to itself. Both are only conveniences.
	_ = os.WriteFile("/proc/sys/net/ipv4/ip_unprivileged_port_start", []byte("0"), 0)
	_ = os.WriteFile("/proc/sys/net/ipv4/ip_local_port_range", []byte("61000 65535"), 0)
	if os.Geteuid() != 0 { // root's programs have its capabilities outside too
		var none [2]unix.CapUserData
		if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
			return FailedReply(StepUnshare, err)
		}
	}
	return Reply{HasIPv6: hasIPv6}
}

// KernelSetting returns the value of a sysctl, or "" if the kernel has none of that name.
func KernelSetting(name string) string {
	text, _ := os.ReadFile("/proc/sys/" + strings.ReplaceAll(name, ".", "/"))
	return strings.TrimSpace(string(text))
}

func createSocket(q SocketRequest) (Reply, []int) {
	fd, err := unix.Socket(q.Family, q.Type|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return FailedReply(StepSocket, err), nil
	}
	return Reply{}, []int{fd}
}

// forkForHarness starts a program as a child of the harness, which can then wait for it as for any other.
func forkForHarness(q LaunchRequest, streams []int) Reply {
	// After a failed exec nobody would know which child to reap, so the usual failures are found first.
	if err := unix.Access(q.Path, unix.X_OK); err != nil {
		return FailedReply(StepLaunch, err)
	}
	attributes := syscall.ProcAttr{Dir: q.Dir, Env: q.Env, Sys: &syscall.SysProcAttr{Setpgid: true, Cloneflags: unix.CLONE_PARENT}}
	for _, fd := range streams {
		attributes.Files = append(attributes.Files, uintptr(fd))
	}
	pid, err := syscall.ForkExec(q.Path, q.Args, &attributes)
	if err != nil {
		return FailedReply(StepLaunch, err)
	}
	return Reply{PID: pid}
}
