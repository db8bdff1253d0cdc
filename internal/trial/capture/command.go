package capture

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/outer"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// StartCommand starts a test command. If the service is isolated, the command gets a network in which each database and each broker
// is that of [Service.DialLike], because tests fill and empty them. All other connections lead where they would without it.
// It also shares the service's overlays, because tests write files for the service and read those that it has written.
func (p *Proxy) StartCommand(ctx context.Context, command proc.Spec, isIsolated bool, self isolate.SelfCommand) (_ *proc.Process, err error) {
	command.Env = withoutCachedResults(command.Env)
	if outer.IsInside() { // only the user's machine has the command, and there it cannot be isolated
		return proc.Start(ctx, outer.OnHost(command))
	}
	if !isIsolated {
		return proc.Start(ctx, command)
	}
	if p.network != nil { // it may have the overlays of an earlier start
		_ = p.network.Close() // the guard ends what is left
	}
	folders, greetings := p.isolationOfService()
	greetings.Env = command.Env
	routes := isolate.Routes{DialAll: p.dialForCommand, AppPorts: p.listeningPorts(), Greetings: greetings}
	if p.network, err = isolate.Open(ctx, isolate.Options{SelfCommand: self, Guard: command.Guard, Routes: routes, Folders: folders}); err != nil {
		return nil, err
	}
	command.Launch = p.network.Launch
	process, err := proc.Start(ctx, command)
	if err == nil && folders.Volumes != nil {
		folders.Volumes.HoldUntil(process.Done())
	}
	return process, err
}

// withoutCachedResults makes the runners that remember a passed test run it again. It takes nil for this process's environment.
// Go's cache compares GODEBUG, and unlike GOFLAGS that variable hides none of the user's stored settings.
func withoutCachedResults(env []string) []string {
	if env == nil {
		env = os.Environ()
	}
	settings := strings.TrimPrefix(os.Getenv("GODEBUG")+",outboxtest="+rand.Text(), ",")
	return append(slices.Clip(env), "GODEBUG="+settings, "TURBO_FORCE=true", "NX_SKIP_NX_CACHE=true")
}

// Isolated is a [Service] that has namespaces of its own.
type Isolated interface {
	Folders() isolate.Folders
	Greetings() isolate.Greetings
}

func (p *Proxy) isolationOfService() (isolate.Folders, isolate.Greetings) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.current != nil {
		if s, isIsolated := p.current.Service.(Isolated); isIsolated {
			return s.Folders(), s.Greetings()
		}
	}
	return isolate.Folders{}, isolate.Greetings{}
}

func (p *Proxy) dialForCommand(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	if !isolate.IsToStore(a) {
		return p.dialOnHost(ctx, a)
	}
	s, _, err := p.awaitStart(ctx)
	if err != nil {
		return nil, err
	}
	return s.DialLike(ctx, a)
}

// dialOnHost takes a command's first requests for the service's if nothing listens at their port, which the folder may not show.
func (p *Proxy) dialOnHost(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	var dialer net.Dialer
	conn, err := dialer.DialContext(ctx, "tcp", a.Addr())
	isMissed := errors.Is(err, syscall.ECONNREFUSED) && a.Host == "localhost" && a.Protocol == isolate.ProtocolHTTP
	if !isMissed || p.usedPort.Load() != 0 {
		return conn, err
	}
	p.ListenIfFree(a.Port)
	return dialer.DialContext(ctx, "tcp", a.Addr())
}
