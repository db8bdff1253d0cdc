package outer

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"sync"
	"syscall"

	"github.com/xtaci/smux"
	"golang.org/x/sys/unix"
)

// runBridge returns when the host has hung up. The kernel then ends all other processes of the container.
func runBridge() error {
	session, err := smux.Server(stdio{os.Stdin, os.Stdout}, muxConfig())
	if err != nil {
		return err
	}
	var streams [4]*smux.Stream
	for i := range streams {
		if streams[i], err = session.AcceptStream(); err != nil {
			return err
		}
	}
	control := streams[0]
	c, err := receive[command](control)
	if err != nil {
		return err
	}
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt, syscall.SIGTERM) // somebody has stopped the container
	go func() {
		status, err := runInner(c, session, [3]*smux.Stream(streams[1:]), interrupts)
		_ = send(control, lastReply(reply{Status: status}, err)) // the loop below notices a host that is gone
	}()
	for {
		if _, err := receive[interrupt](control); err != nil {
			return nil //nolint:nilerr // this is how the host ends the bridge
		}
		select {
		case interrupts <- os.Interrupt:
		default:
		}
	}
}

type stdio struct {
	io.Reader
	io.WriteCloser
}

// runInner returns the command's status as a shell would, when all of its output has been sent.
func runInner(c command, session *smux.Session, streams [3]*smux.Stream, interrupts <-chan os.Signal) (status int, err error) {
	for _, path := range c.SharedPaths {
		if _, err := os.Lstat(path); err != nil {
			return 0, fmt.Errorf("the container engine does not show %s to the container: add its folder to the engine's shared folders", path)
		}
	}
	// Only the container's own network has this socket, so no isolated process reaches it.
	socket := "@outboxtest-" + rand.Text()
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return 0, err
	}
	go passRequests(listener, session)
	files, copying, err := pipesTo(streams, c.JoinsOutputs)
	if err != nil {
		return 0, err
	}
	defer copying.Wait()
	process, err := startInner(c, socket, files)
	for _, file := range files {
		_ = file.Close() // one may be there twice
	}
	if err != nil {
		return 0, err
	}
	go func() {
		for range interrupts {
			_ = process.Signal(os.Interrupt) // it may have ended
		}
	}()
	status, err = reapUntil(process.Pid)
	if os.Getpid() == 1 { // a stray process would keep the pipes open
		_ = unix.Kill(-1, unix.SIGKILL)
	}
	return status, err
}

func startInner(c command, socket string, files []*os.File) (*os.Process, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	withoutRepeats := exec.Cmd{Env: slices.Concat(os.Environ(), c.Env, []string{roleEnvVar + "=", socketEnvVar + "=" + socket})}
	attributes := &os.ProcAttr{Dir: c.Dir, Env: withoutRepeats.Environ(), Files: files}
	if c.User != nil {
		attributes.Sys = &syscall.SysProcAttr{Credential: c.User, AmbientCaps: []uintptr{unix.CAP_SYS_ADMIN}}
	}
	return os.StartProcess(self, append([]string{self}, c.Args...), attributes)
}

// pipesTo returns the standard files of a process. The outputs have been copied when the group is done.
func pipesTo(streams [3]*smux.Stream, joinsOutputs bool) (files []*os.File, copying *sync.WaitGroup, _ error) {
	copying = &sync.WaitGroup{}
	for i, stream := range streams {
		r, w, err := os.Pipe()
		if err != nil {
			return nil, nil, err
		}
		if i == 0 {
			files = append(files, r)
			go func() { _, _ = io.Copy(w, stream); _ = w.Close() }()
			continue
		}
		_ = w.Chmod(0o666) // another user may want to open /dev/stdout
		if files = append(files, w); i == 2 && joinsOutputs {
			files[i], _ = files[1], w.Close()
		}
		copying.Go(func() { _, _ = io.Copy(stream, r); _, _ = r.Close(), stream.CloseWrite() })
	}
	return files, copying, nil
}

func passRequests(listener net.Listener, session *smux.Session) {
	for {
		client, err := listener.Accept()
		stream, openErr := session.OpenStream()
		if cmp.Or(err, openErr) != nil {
			return
		}
		go join(client.(*net.UnixConn), stream)
	}
}

// reapUntil also collects the orphans, which a container's first process inherits.
func reapUntil(pid int) (status int, _ error) {
	const signalBase = 128
	for {
		var state unix.WaitStatus
		ended, err := unix.Wait4(-1, &state, 0, nil)
		switch {
		case err != nil && !errors.Is(err, unix.EINTR):
			return 0, err
		case ended != pid:
		case state.Signaled():
			return signalBase + int(state.Signal()), nil
		default:
			return state.ExitStatus(), nil
		}
	}
}
