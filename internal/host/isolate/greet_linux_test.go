package isolate

import (
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
)

// playClient runs a client in a namespace whose database greets like MySQL, and returns what it has printed.
func playClient(t *testing.T, routes Routes, argv ...string) (output string, _ []Attempt) {
	if testing.Short() {
		t.Skip("it needs namespaces")
	}
	routes.HandOver = func(_ Attempt, client net.Conn, firstBytes []byte, answers *Answers) {
		server := answers.Follow(discardingServer{})
		if len(firstBytes) == 0 {
			_, _ = io.WriteString(client, mysqlGreeting())
			_, _ = io.CopyN(server, client, answerBytes)
		}
		_, _ = server.Close(), client.Close()
	}
	n, err := Open(t.Context(), Options{SelfCommand: self, Routes: routes})
	if err != nil {
		t.Fatal(err)
	}
	defer n.Close()
	p, err := proc.Start(t.Context(), proc.Spec{Argv: argv, Launch: n.Launch})
	if err != nil {
		t.Fatal(err)
	}
	<-p.Done()
	return strings.TrimSpace(p.Tail()), n.Attempts()
}

type discardingServer struct{ io.Reader }

func (discardingServer) Write(p []byte) (int, error) { return len(p), nil }
func (discardingServer) Close() error                { return nil }

// python returns a client with the socket s. It ends when the router has closed the connection.
func python(port int, script string) []string {
	const frame = `import contextlib, select, socket, time
s = socket.create_connection(("localhost", %d))
%s
with contextlib.suppress(OSError):
    s.setblocking(True)
    while s.recv(999): pass
    while s.send(b"."): time.sleep(0.001)`
	return []string{"python3", "-c", fmt.Sprintf(frame, port, script)}
}

func TestAClientGetsAGreetingHoweverItWaits(t *testing.T) {
	for way, wait := range map[string]string{
		"read":   "",
		"later":  "time.sleep(0.05)",
		"poll":   "s.settimeout(600)",
		"select": "select.select([s], [], [])",
		"epoll":  "e = select.epoll(); e.register(s, select.EPOLLIN); e.poll()",
	} {
		output, attempts := playClient(t, Routes{}, python(7001, wait+"\nprint(s.recv(3).decode()); s.send(b'EHLO a\\r\\n')")...)
		if want := (Attempt{Host: "localhost", Port: 7001, Protocol: "smtp"}); output != "220" || !slices.Equal(attempts, []Attempt{want}) {
			t.Errorf("%s: the client has got %q, and made %+v", way, output, attempts)
		}
	}
}

func TestAnAnswerShowsWhetherAGuessWasRight(t *testing.T) {
	routes := Routes{Database: ProtocolMySQL, Greetings: Greetings{Likeliest: []Protocol{ProtocolMySQL}}}
	for answer, want := range map[string]Attempt{
		`\x20\0\0\1`: {Host: "localhost", Port: 7001, Protocol: ProtocolMySQL, LedTo: LedToDatabase},
		"QUIT":       {Host: "localhost", Port: 7001, Offered: ProtocolMySQL, HasDeclined: true},
	} {
		if output, attempts := playClient(t, routes, python(7001, "s.recv(999); s.send(b'"+answer+"')")...); !slices.Equal(attempts, []Attempt{want}) {
			t.Errorf("%s: got %+v, want %+v: %s", answer, attempts, want, output)
		}
	}
}

func TestAClientThatIsSlowToSpeakGetsNoGreeting(t *testing.T) {
	const request = "\ns.send(b'GET / HTTP/1.1\\r\\n\\r\\n')"
	routes := Routes{Database: ProtocolMySQL, Broker: "nats", Greetings: Greetings{ByAddr: map[string]Protocol{"localhost:7002": "other"}}}
	for port, pause := range map[int]string{
		3310:  "time.sleep(0.1)",
		2525:  "select.select([], [s], []); time.sleep(0.1)",
		14222: "e = select.epoll(); e.register(s, select.EPOLLIN); sum(range(5_000_000))",
		7002:  "select.select([s], [], [], 0.1)",
	} {
		want := Attempt{Host: "localhost", Port: port, Protocol: ProtocolHTTP}
		if output, attempts := playClient(t, routes, python(port, pause+request)...); !slices.Equal(attempts, []Attempt{want}) {
			t.Errorf("got %+v, want %+v: %s", attempts, want, output)
		}
	}
}
