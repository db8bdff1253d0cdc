package isolate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/outboxtest/outboxtest/internal/host/isolate/inside"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// keeper is the harness's side of the process that holds the namespaces.
type keeper struct {
	process *proc.Process
	// usesNAT means that the kernel lacks tproxy.
	hasIPv6, usesNAT bool
	// mysqlSocket is nil if the machine lacks the folder of MySQL's Unix socket. The namespace closes it.
	mysqlSocket *net.UnixListener

	mu      sync.Mutex // held from a inside.Request to its inside.Reply
	channel *inside.Channel
}

// duty is a set of things that a keeper provides.
type duty int

const (
	network duty = 1 << iota
	overlays
)

func (d duty) namespacesAndCapabilities() (cloneFlags uintptr, capabilities []uintptr) {
	cloneFlags, capabilities = unix.CLONE_NEWUSER|unix.CLONE_NEWNS, []uintptr{unix.CAP_SYS_ADMIN}
	if d&network != 0 {
		cloneFlags, capabilities = cloneFlags|unix.CLONE_NEWNET, append(capabilities, unix.CAP_NET_ADMIN, unix.CAP_NET_BIND_SERVICE)
	}
	if d&overlays != 0 { // the kernel changes an overlay's files with the rights of whoever has mounted it
		cloneFlags, capabilities = cloneFlags|unix.CLONE_NEWUTS, append(capabilities, unix.CAP_SYS_CHROOT, unix.CAP_DAC_OVERRIDE, unix.CAP_FOWNER, unix.CAP_CHOWN)
	}
	return cloneFlags, capabilities
}

// spawnKeeper returns a keeper that has prepared nothing yet.
func spawnKeeper(ctx context.Context, o Options, duties duty) (*keeper, error) {
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("make a socket for the keeper of a namespace: %w", err)
	}
	k, keepersEnd := &keeper{}, os.NewFile(uintptr(pair[1]), "keeper")
	if k.channel, err = inside.NewChannel(pair[0]); err != nil {
		return nil, errors.Join(err, keepersEnd.Close())
	}
	k.process, err = startInNewNamespaces(ctx, o, keepersEnd, duties)
	_ = keepersEnd.Close() // so that a read fails when the keeper has exited
	if err != nil {
		return nil, errors.Join(err, k.channel.Close())
	}
	return k, nil
}

func startKeeper(ctx context.Context, o Options) (*keeper, error) {
	duties := network
	if o.Image != nil {
		duties |= overlays
	}
	k, err := spawnKeeper(ctx, o, duties)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = k.channel.Close() })()
	if o.Image != nil {
		err = k.mountImage(o.Image)
	} else {
		err = o.Folders.mountAll(k)
	}
	if err != nil {
		return nil, errors.Join(cmp.Or(ctx.Err(), err), k.close())
	}
	r, sockets, err := k.call(inside.Request{Prepare: &inside.PrepareRequest{OwnPort: o.Port}})
	if err == nil && r.FailedStep != "" {
		err = cannotIsolateError(r, inside.KernelSetting)
	}
	if err == nil && len(sockets) == 1 {
		k.mysqlSocket, err = unixListener(sockets[0])
	}
	if err != nil {
		return nil, errors.Join(cmp.Or(ctx.Err(), err), k.close())
	}
	k.hasIPv6, k.usesNAT = r.HasIPv6, r.UsesNAT
	return k, nil
}

// unixListener takes over the file descriptor.
func unixListener(fd int) (*net.UnixListener, error) {
	file := os.NewFile(uintptr(fd), inside.MySQLSocketPath)
	defer file.Close()
	listener, err := net.FileListener(file)
	if err != nil {
		return nil, err
	}
	return listener.(*net.UnixListener), nil
}

// startInNewNamespaces starts the keeper. Users and groups keep their numbers, so a program does not take itself for
// root. Only root may map other users than itself, and it needs them to read their files. Any other user gets the ids
// of the image's user.
func startInNewNamespaces(ctx context.Context, o Options, socket *os.File, duties duty) (*proc.Process, error) {
	argv, env := o.SelfCommand(KeeperRole)
	env = append(env, inside.EnvVar+"=1")
	start := func(users, groups []syscall.SysProcIDMap) (*proc.Process, error) {
		return proc.Start(ctx, proc.Spec{Name: "the keeper of a namespace", Argv: argv, Env: append(os.Environ(), env...), Guard: o.Guard, Launch: func(cmd *exec.Cmd) error {
			cmd.ExtraFiles = []*os.File{socket}
			a := cmd.SysProcAttr
			a.Cloneflags, a.AmbientCaps = duties.namespacesAndCapabilities()
			a.UidMappings, a.GidMappings, a.GidMappingsEnableSetgroups = users, groups, len(groups) > 1 || len(groups) == 1 && groups[0].Size > 1
			return cmd.Start()
		}})
	}
	if os.Geteuid() == 0 {
		if p, err := start(allIDs("/proc/self/uid_map"), allIDs("/proc/self/gid_map")); err == nil {
			return p, nil
		}
	}
	user := syscall.SysProcIDMap{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}
	group := syscall.SysProcIDMap{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}
	if o.Image != nil {
		user.ContainerID, group.ContainerID = o.Image.UID, o.Image.GID
	}
	p, err := start([]syscall.SysProcIDMap{user}, []syscall.SysProcIDMap{group})
	if errno, ok := errors.AsType[syscall.Errno](err); ok && errno != unix.ENOENT {
		return nil, cannotIsolateError(inside.FailedReply(inside.StepUnshare, errno), inside.KernelSetting)
	}
	return p, err
}

// allIDs maps each id that this process knows to itself.
func allIDs(mapFile string) (ranges []syscall.SysProcIDMap) {
	text, _ := os.ReadFile(mapFile) // without a map the keeper reports what it cannot do
	for line := range strings.Lines(string(text)) {
		var first, outside, size int
		if _, err := fmt.Sscan(line, &first, &outside, &size); err == nil {
			ranges = append(ranges, syscall.SysProcIDMap{ContainerID: first, HostID: first, Size: size})
		}
	}
	return ranges
}

// cannotIsolateError explains a failed step by the kernel's settings.
func cannotIsolateError(r inside.Reply, setting func(name string) string) error {
	const appArmor, debian, limit = "kernel.apparmor_restrict_unprivileged_userns", "kernel.unprivileged_userns_clone", "user.max_user_namespaces"
	isDenied := r.Errno == unix.EPERM || r.Errno == unix.EACCES
	fix := "use a machine that allows user namespaces, which most containers do not"
	switch {
	case isDenied && setting(appArmor) == "1":
		fix = "AppArmor restricts user namespaces, so run `sudo sysctl -w " + appArmor + "=0`"
	case isDenied && setting(debian) == "0":
		fix = "run `sudo sysctl -w " + debian + "=1`"
	case r.Errno == unix.ENOSPC:
		fix = "raise the sysctl " + limit + " (now " + setting(limit) + ") and user.max_net_namespaces"
	case !isDenied && r.FailedStep == inside.StepRedirect:
		fix = "run `sudo modprobe -a nf_tables nft_socket nft_tproxy`, or else `sudo modprobe -a nf_tables nft_chain_nat nft_redir`"
	}
	return fmt.Errorf("this machine cannot isolate a process, because outboxtest cannot %s (%s): %s; or do without isolate, and hand over the addresses with env",
		r.FailedStep, r.Failure, fix)
}

// call sends a request and waits for the reply. The error says only that the keeper is gone.
func (k *keeper) call(q inside.Request, fds ...int) (r inside.Reply, received []int, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if err = k.channel.Send(q, fds...); err == nil {
		received, err = k.channel.Receive(&r)
	}
	if err != nil {
		_ = k.process.Kill() // this completes its output
		return r, nil, fmt.Errorf("the keeper of the namespace does not answer (%w); it %s, and wrote %q", err, k.process.State(), k.process.Tail())
	}
	return r, received, nil
}

func (k *keeper) launch(cmd *exec.Cmd) error {
	null, err := os.OpenFile(os.DevNull, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer null.Close()
	var streams []int
	for _, stream := range []any{cmd.Stdin, cmd.Stdout, cmd.Stderr} {
		file, _ := stream.(*os.File)
		streams = append(streams, int(cmp.Or(file, null).Fd())) // Fd makes a pipe blocking, as a program expects it
	}
	q := inside.LaunchRequest{Path: cmd.Path, Dir: cmd.Dir, Args: cmd.Args, Env: cmd.Environ()}
	if a := cmd.SysProcAttr; a != nil && a.Chroot != "" {
		q.Root, q.User = a.Chroot, a.Credential
	} else if q.Dir, err = filepath.Abs(cmd.Dir); err != nil { // the keeper's own directory lies beneath any overlay
		return err
	}
	r, _, err := k.call(inside.Request{Launch: &q}, streams...)
	if err != nil {
		return err
	}
	if r.FailedStep != "" {
		return &fs.PathError{Op: "fork/exec", Path: cmd.Path, Err: r.Errno}
	}
	cmd.Process, err = os.FindProcess(r.PID)
	return err
}

// replaceSocket is a Control function for package net. It puts a socket of the namespace in the place of the one that
// package net has just created. A socket stays in its namespace, whichever process uses it.
func (k *keeper) replaceSocket(network, _ string, c syscall.RawConn) error {
	q := inside.SocketRequest{Family: unix.AF_INET, Type: unix.SOCK_STREAM}
	if strings.HasSuffix(network, "6") {
		q.Family = unix.AF_INET6
	}
	if strings.HasPrefix(network, "udp") {
		q.Type = unix.SOCK_DGRAM
	}
	r, received, err := k.call(inside.Request{Socket: &q})
	if err != nil {
		return err
	}
	defer inside.CloseAll(received)
	if len(received) != 1 {
		return fmt.Errorf("%s: %s", inside.StepSocket, cmp.Or(r.Failure, "too many open files"))
	}
	return control(c, func(fd int) error { return unix.Dup3(received[0], fd, unix.O_CLOEXEC) })
}

// replaceWithTransparentSocket is like replaceSocket, for a listener that takes connections to other addresses. The
// harness may set that option because its user owns the namespace.
func (k *keeper) replaceWithTransparentSocket(network, addr string, c syscall.RawConn) error {
	if err := k.replaceSocket(network, addr, c); err != nil {
		return err
	}
	return control(c, func(fd int) error {
		// An accepted connection inherits SO_REUSEADDR. Without it, a program that has dialed its own port could not listen there.
		return cmp.Or(unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_TRANSPARENT, 1), unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1))
	})
}

func control(c syscall.RawConn, use func(fd int) error) (err error) {
	if controlErr := c.Control(func(fd uintptr) { err = use(int(fd)) }); controlErr != nil {
		return controlErr
	}
	return err
}

func (k *keeper) listeningPorts() (ports []int) {
	if k.process.State().Exited {
		return nil // another process may have its id
	}
	for _, table := range []string{"tcp", "tcp6"} {
		text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/net/%s", k.process.Pid(), table)) // a kernel without IPv6 has no tcp6
		for line := range strings.Lines(string(text)) {
			const localAddr, state, listening = 1, 3, "0A"
			if fields := strings.Fields(line); len(fields) > state && fields[state] == listening {
				_, hex, _ := strings.Cut(fields[localAddr], ":")
				if port, err := strconv.ParseUint(hex, 16, 16); err == nil {
					ports = append(ports, int(port))
				}
			}
		}
	}
	return ports
}

func (k *keeper) findClient(clientPort, dialedPort int) *proc.Client {
	return proc.FindClient(k.process.Pid(), clientPort, dialedPort)
}

func (k *keeper) close() error {
	_ = k.channel.Close() // it may be closed already
	return k.process.Kill()
}
