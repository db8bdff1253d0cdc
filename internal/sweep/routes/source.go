package routes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/host/logcause"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/request/har"
	"github.com/outboxtest/outboxtest/internal/spec/secret"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
	"github.com/outboxtest/outboxtest/internal/trial/capture"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/trial/testservers"
)

// source is the manifest's key requests.
type source struct {
	manifest.Target
	session *session.Session
	secrets *secret.Set
}

func (s source) serviceOf(p *Player) service {
	return service{player: p, Instance: p.live.Instances.Get(faults.App.Instance(0)), secrets: s.secrets}
}

func (s source) sendAll(ctx context.Context, p *Player) error {
	app := s.serviceOf(p)
	for _, r := range s.Requests.Send {
		p.WatchListed(ctx, r, func() manifest.Request {
			s.send(ctx, app, r)
			return r
		})
	}
	switch {
	case len(s.Requests.Run) > 0:
		return s.runCommand(ctx, app)
	case s.Requests.File != "":
		return s.playFile(ctx, app)
	}
	return nil
}

func (s source) send(ctx context.Context, app service, r manifest.Request) {
	live := app.player.live
	if manifest.HasPipedApp(s.Manifest) {
		live.Place(ctx, scenario.Order{Order: "o1", Customer: "c1"})
	} else {
		live.Instances.SendSetupRequest(ctx, app.Instance, r)
	}
}

func errorOfRequests(fix, format string, args ...any) error {
	return &target.TargetError{Stage: target.StageManifest, What: fmt.Sprintf(format, args...), Mend: fix}
}

func (s source) playFile(ctx context.Context, app service) error {
	var exchanges []har.Exchange
	data, err := manifest.Folder(s.Dir).ReadFile(s.Requests.File)
	if err == nil {
		reveal := har.RevealFrom(os.DirFS(s.Dir))
		exchanges, err = har.Load(data, func(name string) (string, error) {
			value, err := reveal(name)
			s.secrets.Add(name, value)
			return value, err
		})
	}
	if err != nil {
		return errorOfRequests("correct that, or record again with outboxtest init --record --force", "requests.file %s: %v", s.Requests.File, err)
	}
	return capture.Play(ctx, app, exchanges)
}

func (s source) runCommand(ctx context.Context, app service) error {
	p := app.player
	app.servers, app.hasOwnServers = p.live.NewTestServers(s.Requests.Servers), s.Requests.Servers.AreOwn()
	p.live.OnExit(func(*target.Instance) bool { return app.servers.MayHaveEndedProcess(ctx) })
	var tests Tests
	err := s.awaitCommand(ctx, app)
	if err == nil && app.hasOwnServers {
		tests, err = ReadTests(ctx, p.live, app.servers)
		tests.HasFailed = p.commandFailure != ""
	}
	if err := errors.Join(err, app.servers.Close(context.WithoutCancel(ctx))); err != nil {
		return err
	}
	return p.PlayTests(ctx, tests)
}

func (s source) awaitCommand(ctx context.Context, app service) error {
	call, err := manifest.NewCall(manifest.Request{Run: s.Requests.Run}, manifest.Addresses{})
	if err != nil {
		return errorOfRequests("correct the command", "requests.%v", err)
	}
	proxy, err := capture.Listen(s.Requests.Port)
	if err != nil {
		return errorOfRequests("the command of requests.run needs that port for itself", "requests.port: %v", err)
	}
	defer proxy.Close()
	proxy.Attach(ctx, app, app.Watch)
	var output lastLines
	spec := proc.Spec{Name: "requests.run", Argv: call.Argv, Dir: s.CommandDir(manifest.Command{Dir: s.Requests.Dir}), Guard: s.session.Guard, OnLine: output.add}
	app.trace.Wrap(&spec, s.session.RoleCommand)
	command, err := proxy.StartCommand(ctx, spec, s.Isolate, s.session.RoleCommand)
	if err != nil {
		return errorOfRequests("write the program and its arguments as a list", "%v", err)
	}
	defer func() { _ = command.Kill() }() // the guard ends what is left
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-command.Done():
	}
	if refusal := proxy.Refusal(); refusal != "" {
		app.player.commandFailure = s.Requests.Run[0] + " " + refusal
	} else if state := command.State(); state.Code != 0 {
		app.player.commandFailure = fmt.Sprintf("%s has failed (%v) with: %s", s.Requests.Run[0], state, &output)
	}
	return nil
}

// failedTestPattern matches the line by which the common test runners name a test that has failed.
var failedTestPattern = lazyregexp.New(`^(FAIL(ED)?:?|--- FAIL:|not ok|\[ERROR\]) +\S`)

// lastLines keeps the end of a command's output, and the first test that has failed.
type lastLines struct {
	mu         sync.Mutex
	lines      []string
	failedTest string
}

func (l *lastLines) add(line string) {
	const maxLines, maxBytes = 2, 200
	l.mu.Lock()
	defer l.mu.Unlock()
	line = strings.TrimSpace(logcause.Clean(line))
	if len(line) > maxBytes {
		line = line[:maxBytes] + "..." // the mark lets the beginning of a secret be masked
	}
	if l.failedTest == "" && failedTestPattern.MatchString(line) {
		l.failedTest = strings.ToValidUTF8(line, "")
	}
	if line != "" {
		l.lines = append(l.lines[max(0, len(l.lines)-maxLines+1):], strings.ToValidUTF8(line, ""))
	}
}

func (l *lastLines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return cmp.Or(l.failedTest, strings.Join(l.lines, " "))
}

// service implements [capture.Service].
type service struct {
	player *Player
	*target.Instance
	secrets *secret.Set
	// servers is nil without a command.
	servers       *testservers.Servers
	hasOwnServers bool
	// trace is nil unless the command runs only to show its lines. The player then keeps no request.
	trace *testservers.Trace
}

// DialLike implements [capture.Service].
func (s service) DialLike(ctx context.Context, a isolate.Attempt) (net.Conn, error) {
	if s.hasOwnServers {
		return s.servers.Dial(ctx, a)
	}
	return s.servers.DialShared(ctx, a, s.player.live.Instances)
}

// Watch implements [capture.Service].
func (s service) Watch(ctx context.Context, x *har.Exchange, send func()) {
	x.AddSecretsTo(s.secrets)
	if s.trace != nil {
		send()
		return
	}
	s.player.Watch(ctx, x, send)
}

// FinishWork implements [capture.Worker]. It waits once for each request that has worked, so that a broken login costs little.
func (s service) FinishWork(ctx context.Context) bool {
	p := s.player
	if p.countAtLastRest == len(p.played) {
		return false
	}
	p.countAtLastRest = len(p.played)
	return p.live.AwaitRest(ctx, route.Background{RestTime: route.MinRestTime}) == nil
}
