//go:build containers

package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/moby/moby/client"
)

// image is any one with a shell and cat in it.
func image() string {
	return strings.Fields(cmp.Or(os.Getenv("OUTBOXTEST_TEST_POSTGRES_IMAGES"), "postgres:16"))[0]
}

// connect fails where there is no engine: these tests are asked for by name.
func connect(t *testing.T, run string) *Engine {
	t.Helper()
	e, err := Connect(t.Context(), Options{RunID: run})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
		if left, err := e.listByLabel(context.Background(), runLabel+"="+run); err != nil || len(left) > 0 {
			t.Errorf("left after Close: %v, %v", left, err)
		}
	})
	return e
}

func start(t *testing.T, e *Engine, s Spec) *Container {
	t.Helper()
	s.Image = cmp.Or(s.Image, image())
	c, err := e.Start(t.Context(), s)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func read(t *testing.T, c *Container) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	l, err := c.ReadLine(ctx)
	if err != nil {
		t.Fatalf("%v; it %s and said %s", err, c.State(), c.Tail())
	}
	return l.Text
}

func shell(script string) []string { return []string{"sh", "-c", script} }

func TestContainerLife(t *testing.T) {
	e := connect(t, "life")
	if e.Version() == "" || e.Host() == "" {
		t.Errorf("the engine is %q at %q", e.Version(), e.Host())
	}
	c := start(t, e, Spec{
		Name: "echo", Entrypoint: shell(`echo "$GREETING secret" >&2; cat /etc/made/given; exec cat`), Env: []string{"GREETING=hello=there"},
		Files:     map[string]File{"/etc/made/given": {Text: []byte("given\n"), Mode: 0o644}},
		PipeStdin: true, PipeStdout: true, Secrets: []string{"secret"}, LogPath: t.TempDir() + "/log",
	})
	if got := read(t, c); got != "given" {
		t.Errorf("the file holds %q", got)
	}
	for _, text := range []string{"one", "two"} {
		if _, err := fmt.Fprintln(c.Stdin(), text); err != nil {
			t.Fatal(err)
		}
		if got := read(t, c); got != text {
			t.Errorf("%q came back as %q", text, got)
		}
	}
	if s := c.State(); s.Exited {
		t.Errorf("it %s", s)
	}
	if err := c.WriteFile(t.Context(), "/etc/made/given", File{Text: []byte("changed\n"), Mode: 0o600}); err != nil {
		t.Fatal(err)
	}
	if err := c.Kill(); err != nil {
		t.Fatal(err)
	}
	if s := c.State(); !s.Exited || s.Signal != "killed" || s.Code != -1 {
		t.Errorf("a killed container %s: %+v", s, s)
	}
	if _, err := c.ReadLine(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("behind the end comes %v", err)
	}
	if err := c.Signal(syscall.SIGTERM); !errors.Is(err, os.ErrProcessDone) {
		t.Errorf("a signal to the dead: %v", err)
	}
	if err := c.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	if got := read(t, c); got != "changed" {
		t.Errorf("after a restart the file holds %q", got)
	}
	if err := c.Stdin().Close(); err != nil {
		t.Fatal(err)
	}
	<-c.Done()
	if s := c.State(); !s.Exited || s.Code != 0 || s.Signal != "" {
		t.Errorf("at the end of its input it %s", s)
	}
	if got := c.Tail(); got != "hello=there ***\n" {
		t.Errorf("its output is %q", got)
	}
	if log, err := os.ReadFile(c.spec.LogPath); err != nil || string(log) != strings.Repeat("hello=there ***\n", 2) {
		t.Errorf("its log is %q, %v", log, err)
	}
	for range 2 {
		if err := c.Remove(); err != nil {
			t.Error(err)
		}
	}
}

func TestContainerSignals(t *testing.T) {
	e := connect(t, "signals")
	c := start(t, e, Spec{Name: "trap", PipeStdout: true, Entrypoint: shell(`trap 'exit 7' TERM; echo up; while :; do sleep 0.01; date +%N; done`)})
	read(t, c)
	if err := c.Signal(syscall.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	// What had been said before is read to its end; then there is silence.
	for quiet := false; !quiet; {
		ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
		_, err := c.ReadLine(ctx)
		quiet = errors.Is(err, context.DeadlineExceeded)
		cancel()
	}
	if err := c.Signal(syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	read(t, c)
	if err := c.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	<-c.Done()
	if s := c.State(); s.Code != 7 {
		t.Errorf("it %s", s)
	}
	paused := start(t, e, Spec{Name: "paused", Entrypoint: shell("sleep 1000")})
	if err := errors.Join(paused.Signal(syscall.SIGSTOP), paused.Kill()); err != nil {
		t.Errorf("kill a paused container: %v", err)
	}
}

func TestContainerPortsStay(t *testing.T) {
	e := connect(t, "ports")
	s := Spec{Name: "postgres", Env: []string{"POSTGRES_HOST_AUTH_METHOD=trust"}, Ports: map[int]int{5432: 0}}
	c := start(t, e, s)
	addr := c.Addr(5432)
	for range 2 {
		conn, err := net.Dial("tcp", addr)
		if err != nil {
			t.Errorf("the port of a running container: %v", err)
		} else {
			_ = conn.Close()
		}
		if err := c.Restart(t.Context()); err != nil {
			t.Fatal(err)
		}
		if c.Addr(5432) != addr {
			t.Errorf("the port moved from %s to %s", addr, c.Addr(5432))
		}
	}
	s.Ports, s.Image = c.hostPortByContainerPort, image()
	if _, err := e.Start(t.Context(), s); !errors.Is(err, ErrPortTaken) {
		t.Errorf("a port that is taken: %v", err)
	}
	// The image exposes a port, and nobody has asked for it.
	response, err := e.client.ContainerInspect(t.Context(), start(t, e, Spec{Name: "none", Env: s.Env}).ID(), client.ContainerInspectOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for port, bindings := range response.Container.NetworkSettings.Ports {
		if len(bindings) > 0 {
			t.Errorf("port %s is open at %v", port, bindings)
		}
	}
}

func TestContainerNetwork(t *testing.T) {
	e := connect(t, "network")
	n, err := e.CreateNetwork(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	l, err := net.Listen("tcp", net.JoinHostPort(n.GatewayIP, "0"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = l.Close() }()
	_, port, _ := net.SplitHostPort(l.Addr().String())
	accepted := make(chan error, 1)
	go func() {
		conn, err := l.Accept()
		if err == nil {
			err = conn.Close()
		}
		accepted <- err
	}()
	start(t, e, Spec{Name: "first", Network: n, Entrypoint: shell("sleep 1000")})
	c := start(t, e, Spec{
		Name: "second", Network: n, ExtraHosts: map[string]string{"harness": n.GatewayIP}, PipeStdout: true,
		Entrypoint: []string{"bash", "-c", "getent hosts first >/dev/null && echo found; exec 3<>/dev/tcp/harness/" + port + " && echo through"},
	})
	if a, b := read(t, c), read(t, c); a != "found" || b != "through" {
		t.Errorf("it said %q, %q", a, b)
	}
	if err := <-accepted; err != nil {
		t.Error(err)
	}
}

func TestContainerBuild(t *testing.T) {
	e := connect(t, "build")
	dir := t.TempDir()
	write := func(text string) {
		if err := os.WriteFile(dir+"/Dockerfile", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("FROM " + image() + "\nARG WORD\nRUN echo built with $WORD > /word\nENTRYPOINT [\"cat\", \"/word\"]\n")
	built, err := e.Build(t.Context(), Dockerfile{Dir: dir, Args: map[string]string{"WORD": "care"}})
	if err != nil {
		t.Fatal(err)
	}
	if got := read(t, start(t, e, Spec{Name: "built", Image: built, PipeStdout: true})); got != "built with care" {
		t.Errorf("it says %q", got)
	}
	write("FROM " + image() + "\nRUN echo no such thing; false\n")
	if _, err := e.Build(t.Context(), Dockerfile{Dir: dir}); err == nil || !strings.Contains(err.Error(), "no such thing") {
		t.Errorf("a build that fails: %v", err)
	}
}

func TestContainerNoImage(t *testing.T) {
	e := connect(t, "image")
	e.options.PullPolicy = PullNever
	if _, err := e.Start(t.Context(), Spec{Name: "x", Image: "outboxtest/nothing:1"}); err == nil || !strings.Contains(err.Error(), "does not have the image outboxtest/nothing:1") {
		t.Errorf("got %v", err)
	}
}

// A run whose process is no more is cleaned up after; this one is not. Others may clean
// up at the same time.
func TestContainerClean(t *testing.T) {
	alive, dead := connect(t, "cleanalive"), connect(t, "cleandead")
	start(t, alive, Spec{Name: "living", Entrypoint: shell("sleep 1000")})
	dead.harnessProcessIdentity = "1 0@long-ago"
	n, err := dead.CreateNetwork(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	start(t, dead, Spec{Name: "orphan", Network: n, Entrypoint: shell("sleep 1000")})
	list, err := Clean(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	kept := 0
	for _, l := range list {
		if l.RunID == "cleanalive" && l.Kind == kindContainer && l.KeepReason != "" {
			kept++
		}
	}
	if kept != 1 {
		t.Errorf("the container of the living run is not told as kept: %+v", list)
	}
	for run, want := range map[string]int{"cleanalive": 1, "cleandead": 0} {
		if left, err := alive.listByLabel(t.Context(), runLabel+"="+run); err != nil || len(left) != want {
			t.Errorf("%d things of %s are left, %v, want %d", len(left), run, err, want)
		}
	}
}

func TestContainerUndo(t *testing.T) {
	e := connect(t, "undo")
	c := start(t, e, Spec{Name: "left", Entrypoint: shell("sleep 1000")})
	if err := CleanUpRun(t.Context(), "undo"); err != nil {
		t.Fatal(err)
	}
	<-c.Done()
	if left, err := e.listByLabel(t.Context(), runLabel+"=undo"); err != nil || len(left) > 0 {
		t.Errorf("left are %v, %v", left, err)
	}
}
