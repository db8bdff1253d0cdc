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
	k := keeper{image: noImage}
	for {
		var q Request
		streams, err := c.Receive(&q)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		r, sockets := k.answer(q, streams)
		CloseAll(streams)
		err = c.Send(r, sockets...)
		CloseAll(sockets)
		if err != nil {
			return err
		}
	}
}

// keeper is what one request leaves for the next.
type keeper struct{ image root }

const noImage root = -1

func (k *keeper) answer(q Request, received []int) (r Reply, sent []int) {
	var err error
	switch {
	case q.Prepare != nil:
		if r = prepare(*q.Prepare, k.image != noImage); r.FailedStep == "" {
			sent = listenAtMySQLSocket()
		}
	case q.Socket != nil:
		r, sent = createSocket(*q.Socket)
	case q.Launch != nil:
		r = forkForHarness(*q.Launch, received)
	case q.Image != nil:
		k.image, err = mountImage(*q.Image)
	case q.Attach != nil && len(received) == 1:
		err = k.attach(received[0], q.Attach.Target)
	case q.Attach != nil:
		err = k.image.bind(q.Attach.Source, q.Attach.Target)
	case q.Find != nil:
		r.Path, err = k.image.findProgram(*q.Find)
	case q.Files != nil:
		err = k.image.writeFiles(q.Files)
	case q.WithholdsCapabilities:
		err = unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0)
	case q.Volume != nil:
		r.IsFile, err = mountVolume(*q.Volume)
	case q.Lend != "":
		sent = make([]int, 1)
		sent[0], err = detachedCopyOf(q.Lend)
	case q.ProbeMemory != "":
		r.KeepsAttributes = memoryKeepsAttributes(q.ProbeMemory)
	}
	if err != nil {
		return FailedReply(StepOverlay, err), nil
	}
	return r, sent
}

func (k *keeper) attach(mount int, target string) error {
	if k.image != noImage {
		return k.image.attach(mount, target)
	}
	return withPath(target, unix.MoveMount(mount, "", unix.AT_FDCWD, target, unix.MOVE_MOUNT_F_EMPTY_PATH))
}

func prepare(q PrepareRequest, hasImage bool) Reply {
	if err := mountPrivateFiles(); err != nil {
		return FailedReply(StepMount, err)
	}
	if err := configureLoopback(); err != nil {
		return FailedReply(StepNetwork, err)
	}
	if err := makeAllAddressesLocal(unix.AF_INET); err != nil {
		return FailedReply(StepNetwork, err)
	}
	redirect, usesNAT := redirectByTproxy, os.Getenv(NoTproxyEnvVar) != "" || redirectByTproxy(ipv4(), q.OwnPort) != nil
	if usesNAT {
		if err := redirectByNAT(ipv4(), q.OwnPort); err != nil {
			return FailedReply(StepRedirect, err)
		}
		redirect = redirectByNAT
	}
	// Many machines have IPv6 turned off, and no name leads to an IPv6 address.
	hasIPv6 := KernelSetting("net.ipv6.conf.lo.disable_ipv6") == "0"
	if hasIPv6 && redirect(ipv6(), q.OwnPort) == nil {
		_ = makeAllAddressesLocal(unix.AF_INET6)
	}
	// The program may listen on port 80, as in a container. No client gets a port below 61000 for its own end, because a
	// client whose port is the one that it dials connects to itself. Both are only conveniences.
	_ = os.WriteFile("/proc/sys/net/ipv4/ip_unprivileged_port_start", []byte("0"), 0)
	_ = os.WriteFile("/proc/sys/net/ipv4/ip_local_port_range", []byte("61000 65535"), 0)
	if os.Geteuid() != 0 { // root's programs have its capabilities outside too
		if err := dropCapabilities(hasImage); err != nil {
			return FailedReply(StepUnshare, err)
		}
	}
	return Reply{HasIPv6: hasIPv6, UsesNAT: usesNAT}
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
	if q.Root != "" { // a FindRequest has done that
		openPipesToAllUsers(streams)
	} else if err := unix.Access(q.Path, unix.X_OK); err != nil {
		return FailedReply(StepLaunch, err)
	}
	attributes := syscall.ProcAttr{Dir: q.Dir, Env: q.Env, Sys: &syscall.SysProcAttr{Setpgid: true, Cloneflags: unix.CLONE_PARENT, Chroot: q.Root, Credential: q.User}}
	for _, fd := range streams {
		attributes.Files = append(attributes.Files, uintptr(fd))
	}
	pid, err := syscall.ForkExec(q.Path, q.Args, &attributes)
	if err != nil {
		return FailedReply(StepLaunch, err)
	}
	return Reply{PID: pid}
}
