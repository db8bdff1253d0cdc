package target

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func TestAConnectionGoesToTheInstanceThatOpenedIt(t *testing.T) {
	app, first, second := faults.App.Instance(0), faults.Relay.Instance(0), faults.Relay.Instance(1)
	direct, inShell := []string{os.Args[0]}, []string{"sh", "-c", `"$0"; true`, os.Args[0]}
	for _, c := range []struct {
		name            string
		caller, dialled faults.Instance // the zero values are a stranger, and the shared address
		argv            []string
		want            string
	}{
		{name: "the shared address", caller: second, argv: direct, want: "relay.1"},
		{name: "a child process", caller: second, argv: inShell, want: "relay.1"},
		{name: "an app that publishes", caller: app, argv: direct, want: "app.0"},
		{name: "the address of another instance", caller: first, dialled: app, argv: direct, want: "relay.0"},
		{name: "a stranger at an instance's address", dialled: first, argv: direct, want: "relay.0"},
		{name: "a stranger at the shared address", argv: direct, want: "belongs to no instance"},
	} {
		t.Run(c.name, func(t *testing.T) {
			var s switchboard
			defer s.Close()
			var client *proc.Process
			started, got := make(chan struct{}), make(chan string, 1)
			var lines []switchboardLine
			for _, id := range []faults.Instance{app, first, second} {
				lines = append(lines, switchboardLine{
					Instance: id, IsPublisher: id != app,
					Admit: func(conn *net.TCPConn) { got <- id.String(); _ = conn.Close() },
					Process: func() *proc.Process {
						if <-started; id != c.caller {
							return nil
						}
						return client
					},
				})
			}
			s.Connect(lines, func(why string, _ bool) { got <- why })
			addr, err := s.Addr(faults.Link{Instance: c.dialled})
			if err != nil {
				t.Fatal(err)
			}
			client, err = proc.Start(t.Context(), proc.Spec{Name: "client", Argv: c.argv, Env: append(os.Environ(), dialEnvVar+"="+addr), LogPath: filepath.Join(t.TempDir(), "log")})
			if close(started); err != nil {
				t.Fatal(err)
			}
			defer func() { _ = client.Kill() }()
			if text := <-got; !strings.Contains(text, c.want) {
				t.Errorf("got %q, want %q", text, c.want)
			}
		})
	}
}

func TestACallerThatHasHungUpIsKnownOnlyIfItIsTheSolePublisher(t *testing.T) {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	client, err := net.Dial("tcp", listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	_ = client.Close()
	accepted, err := listener.AcceptTCP()
	if err != nil {
		t.Fatal(err)
	}
	defer accepted.Close()
	relay := func(i int) switchboardLine {
		return switchboardLine{Instance: faults.Relay.Instance(i), IsPublisher: true, Process: func() *proc.Process { return nil }}
	}
	if _, err := findCaller([]switchboardLine{relay(0)}, accepted, faults.Instance{}); err != nil {
		t.Errorf("with one relay: %v", err)
	}
	if _, err := findCaller([]switchboardLine{relay(0), relay(1)}, accepted, faults.Instance{}); !errors.Is(err, proc.ErrPeerClosed) {
		t.Errorf("with two relays: %v, want %v", err, proc.ErrPeerClosed)
	}
}
