package outer

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/host/engine"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// This file is the inner command's side.

// IsInside reports whether this process runs in the outer container.
func IsInside() bool { return os.Getenv(socketEnvVar) != "" }

// ChosenImage returns the image of the container around this process, or "" unless the user has named it.
func ChosenImage() string { return os.Getenv(chosenImageEnvVar) }

// IsTerminalOnHost reports whether a standard stream of the inner command leads to a terminal.
func IsTerminalOnHost(f *os.File) bool {
	return IsInside() && slices.Contains(strings.Fields(os.Getenv(terminalsEnvVar)), strconv.Itoa(int(f.Fd())))
}

// open sends a request. The host gives it up when the connection is closed.
func open(q request) (*net.UnixConn, error) {
	conn, err := net.DialUnix("unix", nil, &net.UnixAddr{Name: os.Getenv(socketEnvVar)})
	if err != nil {
		return nil, fmt.Errorf("reach the command outside the container: %w", err)
	}
	if err := send(conn, q); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return conn, nil
}

func ask(ctx context.Context, q request, output io.Writer) (reply, error) {
	conn, err := open(q)
	if err != nil {
		return reply{}, err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	r, err := receiveOutput(conn, output)
	if ctx.Err() != nil {
		return r, ctx.Err()
	}
	return r, err
}

// HostImages is an [engine.ImageSource] that uses the engine of the host.
type HostImages struct{}

// BuildWithCache is [engine.Engine.BuildWithCache].
func (HostImages) BuildWithCache(ctx context.Context, d engine.Dockerfile) (image string, err error) {
	r, err := ask(ctx, request{Build: &d}, io.Discard)
	return r.Text, err
}

// Inspect is [engine.Engine.Inspect].
func (HostImages) Inspect(ctx context.Context, name string) (engine.Image, error) {
	r, err := ask(ctx, request{Inspect: name}, io.Discard)
	return r.Image, err
}

// Export is [engine.Engine.Export]. Its errors come when the archive is read.
func (HostImages) Export(ctx context.Context, imageID string) (io.ReadCloser, error) {
	archive, w := io.Pipe()
	go func() {
		_, err := ask(ctx, request{Export: imageID}, w)
		w.CloseWithError(err)
	}()
	return archive, nil
}

// RemoveFolderAfterCrash does nothing, because no guard outlives the container. The next unpacking removes such a folder.
func (HostImages) RemoveFolderAfterCrash(string) (cancel func(), err error) { return func() {}, nil }

// Listen is [net.Listen] for TCP on the user's machine.
func Listen(network, addr string) (net.Listener, error) {
	if !IsInside() {
		return net.Listen(network, addr)
	}
	holder, r, err := openAndHold(request{Listen: &address{network, addr}})
	if err != nil {
		return nil, err
	}
	local, err := net.ResolveTCPAddr(network, r.Text)
	if err != nil {
		return nil, errors.Join(err, holder.Close())
	}
	return hostListener{holder, local}, nil
}

// openAndHold returns the connection of a request after its reply.
func openAndHold(q request) (*net.UnixConn, reply, error) {
	conn, err := open(q)
	if err != nil {
		return nil, reply{}, err
	}
	r, err := receiveOutput(conn, io.Discard)
	if err != nil {
		return nil, r, errors.Join(err, conn.Close())
	}
	return conn, r, nil
}

// hostListener listens for as long as the connection of its request is open.
type hostListener struct {
	io.Closer
	addr *net.TCPAddr
}

func (l hostListener) Addr() net.Addr { return l.addr }

func (l hostListener) Accept() (net.Conn, error) {
	conn, _, err := openAndHold(request{Accept: l.addr.String()})
	if err != nil {
		return nil, err
	}
	return hostConn{conn, l.addr}, nil
}

type hostConn struct {
	*net.UnixConn
	local *net.TCPAddr
}

func (c hostConn) LocalAddr() net.Addr { return c.local }

// OnHost returns a spec whose command runs on the user's machine. In the outer container, the process is then a stand-in, which has the
// command's output and status, and whose death ends the command. The command gets no input.
func OnHost(s proc.Spec) proc.Spec {
	self, err := os.Executable()
	if !IsInside() || err != nil {
		return s
	}
	inherited := os.Environ()
	added, _ := json.Marshal(slices.DeleteFunc(slices.Clone(s.Env), func(entry string) bool { return slices.Contains(inherited, entry) })) // strings always encode
	s.Argv, s.Env = append([]string{self}, s.Argv...), append(inherited, roleEnvVar+"="+string(standInRole), addedEnvVar+"="+string(added))
	return s
}

func runStandIn() (status int, err error) {
	c := command{Args: os.Args[1:]}
	c.Dir, err = os.Getwd()
	if err := errors.Join(err, json.Unmarshal([]byte(os.Getenv(addedEnvVar)), &c.Env)); err != nil {
		return 0, err
	}
	r, err := ask(context.Background(), request{Run: &c}, os.Stdout)
	return r.Status, err
}
