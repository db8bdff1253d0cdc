//go:build !linux

package isolate

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os/exec"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// keeper exists only on Linux.
type keeper struct {
	hasIPv6, usesNAT bool
	mysqlSocket      *net.UnixListener
}

func noNamespacesError() error {
	return errors.New("this machine cannot isolate a process, because only Linux has network namespaces: use Linux, or hand over the addresses with env")
}

func startKeeper(context.Context, Options) (*keeper, error)        { return nil, noNamespacesError() }
func (*keeper) launch(*exec.Cmd) error                             { return noNamespacesError() }
func (*keeper) replaceSocket(_, _ string, _ syscall.RawConn) error { return noNamespacesError() }
func (*keeper) replaceWithTransparentSocket(_, _ string, _ syscall.RawConn) error {
	return noNamespacesError()
}
func (*keeper) undoNAT(socket *net.TCPConn) netip.AddrPort { return localAddrOf(socket) }
func (*keeper) dialOwnListener(context.Context, netip.AddrPort) (net.Conn, error) {
	return nil, noNamespacesError()
}
func (*keeper) listeningPorts() []int            { return nil }
func (*keeper) findClient(_, _ int) *proc.Client { return &proc.Client{} }
func (*keeper) close() error                     { return nil }

func startVolumeKeeper(context.Context, Options) (*keeper, error) { return nil, noNamespacesError() }
func startChrootKeeper(context.Context, Options) (*keeper, error) { return nil, noNamespacesError() }
func (*keeper) bind(_, _ string) error                            { return noNamespacesError() }
func (*keeper) writeFiles(map[string]string) error                { return noNamespacesError() }
func (*keeper) findProgram(_, _, _ string) (string, error)        { return "", noNamespacesError() }
func startViewKeeper(context.Context, Options) (*keeper, error)   { return nil, noNamespacesError() }
func (*keeper) memoryKeepsAttributes(string) (bool, error)        { return false, noNamespacesError() }
func (*keeper) mountVolume(_ Volume, _, _ string) (bool, error)   { return false, noNamespacesError() }
func (*keeper) lend(string, *keeper, string) error                { return noNamespacesError() }
func (*keeper) fromOutside(path string) string                    { return path }
