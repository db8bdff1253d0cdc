package rabbitbroker

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/server"
)

// testCrash kills the server right after a stream was made, while somebody tries
// to publish all the time.
func testCrash(t *testing.T, r *RabbitMQ, g *proc.Guard) {
	s := freshStream(t, r, broker.Layout{Queues: []string{"q"}})
	publish(t, client(t, s), "events", "", "before")
	logOf(t, s, 0) // a trace that is still on its way would die with the server, and leave only the gap
	addr := r.Addr()
	if err := r.Kill(); err != nil {
		t.Fatal(err)
	}
	if left := descendants(t, g); !slices.Equal(left, []string{portMapperProgram}) {
		t.Errorf("a killed server leaves %q", left)
	}
	if err := r.Check(); err == nil || !strings.Contains(err.Error(), "rabbitmq-server was ended by the signal: killed") {
		t.Errorf("got %v", err)
	}
	if _, err := s.Log(t.Context(), 0); err == nil {
		t.Error("the log of a dead server was read")
	}
	early := make(chan error, 1)
	go func() { early <- insist(t, s, "early") }()
	if err := errors.Join(r.Restart(t.Context()), <-early); err != nil {
		t.Fatal(err)
	}
	publish(t, client(t, s), "events", "", "after")
	log := logOf(t, s, 0)
	if !slices.Equal(dataOf(log.Messages), []string{"before", "early", "after"}) || !slices.Equal(log.MissingSequences, []uint64{2}) || r.Addr() != addr {
		t.Errorf("after the crash: %q, gone %v, at %s", dataOf(log.Messages), log.MissingSequences, r.Addr())
	}
	if got := consumersOf(t, s); len(got) != 1 || got[0].Pending != 3 {
		t.Errorf("the queue holds %+v", got)
	}
	if log := logOf(t, freshStream(t, r, broker.Layout{}), 0); log.LastSequence != 0 {
		t.Errorf("a stream that was made ahead of the crash holds %+v", log)
	}
}

// insist publishes a message as soon as there is a server.
func insist(t *testing.T, s *Stream, data string) error {
	for {
		conn, err := amqp.Dial(s.Address("").URL)
		if err != nil {
			if t.Context().Err() != nil {
				return err
			}
			time.Sleep(time.Millisecond)
			continue
		}
		ch, err := conn.Channel()
		if err == nil {
			err = ch.Confirm(false)
		}
		if err == nil {
			err = confirmed(t, ch, "events", "", amqp.Publishing{Body: []byte(data), DeliveryMode: amqp.Persistent})
		}
		return errors.Join(err, conn.Close())
	}
}

// descendants are the names of the living processes that were started with a guard.
func descendants(t *testing.T, g *proc.Guard) (names []string) {
	t.Helper()
	files, err := filepath.Glob("/proc/[0-9]*/environ")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		env, err := os.ReadFile(f)
		if err != nil || !bytes.Contains(env, []byte("="+g.Token()+"\x00")) {
			continue // gone, or not ours
		}
		name, err := os.ReadFile(filepath.Join(filepath.Dir(f), "comm"))
		if err == nil {
			names = append(names, strings.TrimSpace(string(name)))
		}
	}
	slices.Sort(names)
	return names
}

// testGuarded lets the guard do what it does when the harness is killed. It is the
// last: the server is gone then.
func testGuarded(t *testing.T, g *proc.Guard) {
	all := descendants(t, g)
	for _, name := range []string{"beam.smp", "erl_child_setup", portMapperProgram} {
		if !slices.Contains(all, name) {
			t.Errorf("%s is not among %q", name, all)
		}
	}
	if err := g.Close(); err != nil {
		t.Error(err)
	}
	if left := descendants(t, g); len(left) > 0 {
		t.Errorf("%q outlive the harness", left)
	}
}

// testSecrets looks into what the tests before have filled.
func testSecrets(t *testing.T, r *RabbitMQ) {
	text, err := os.ReadFile(r.Managed.(*childProcesses).logPath)
	if err != nil || len(text) == 0 {
		t.Fatalf("the log: %d bytes, %v", len(text), err)
	}
	for _, secret := range []string{r.Managed.(*childProcesses).password, r.Managed.(*childProcesses).erlangCookie} {
		if strings.Contains(string(text), secret) {
			t.Error("the log holds a secret")
		}
	}
	for _, name := range []string{configFile, cookieFile} {
		if info, err := os.Stat(r.Managed.(*childProcesses).pathInServerDir(name)); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s may be read by others: %v, %v", name, info, err)
		}
	}
}

func testStrangers(t *testing.T, r *RabbitMQ) {
	s := freshStream(t, r, broker.Layout{})
	client(t, s)
	if list, err := r.UnproxiedConnections(t.Context(), nil); err != nil || len(list) > 0 {
		t.Errorf("got %q, %v", list, err)
	}
}

// testGiven uses the own server as one that was given.
func testGiven(t *testing.T, own *RabbitMQ) {
	g := startGuard(t)
	o := server.Options{ExternalURL: own.cleanupURL(), RunID: "given", Guard: g}
	r, err := Start(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	left, err := r.NewStream(t.Context(), broker.Layout{})
	if err != nil {
		t.Fatal(err)
	}
	s := freshStream(t, r, broker.Layout{})
	publish(t, client(t, s), "events", "", "m")
	if log := logOf(t, s, 0); len(log.Unroutable) != 1 {
		t.Errorf("got %+v", log)
	}
	if r.IsManaged() || r.Check() != nil || r.URL() != own.URL() || r.Version() != own.Version() {
		t.Errorf("it is %s at %s", r.Version(), r.URL())
	}
	if err := r.Kill(); !errors.Is(err, server.ErrNotManaged) {
		t.Errorf("killed: %v", err)
	}
	if err := r.Restart(t.Context()); !errors.Is(err, server.ErrNotManaged) {
		t.Errorf("restarted: %v", err)
	}
	if _, err := r.UnproxiedConnections(t.Context(), nil); !errors.Is(err, server.ErrUnknown) {
		t.Errorf("strangers: %v", err)
	}
	if err := s.Drop(t.Context()); err != nil {
		t.Error(err)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
	if got := given(t, own); !slices.Equal(got, []string{left.Name()}) {
		t.Errorf("what is left is %q", got)
	}
	if err := g.Close(); err != nil {
		t.Error(err)
	}
	if got := given(t, own); len(got) > 0 {
		t.Errorf("the guard leaves %q", got)
	}
}

// given are the virtual hosts that were made on a server given by URL.
func given(t *testing.T, r *RabbitMQ) (names []string) {
	t.Helper()
	var all []struct{ Name string }
	if err := r.api.do(t.Context(), "GET", "vhosts?disable_stats=true", nil, &all); err != nil {
		t.Fatal(err)
	}
	for _, v := range all {
		if strings.HasPrefix(v.Name, server.NamePrefix+"given_") {
			names = append(names, v.Name)
		}
	}
	return names
}

func TestWrongURLs(t *testing.T) {
	for address, want := range map[string]string{
		"amqp://u:hunter2@h:port": "write it as amqp://",
		"amqp://u:hunter2@":       "write it as amqp://",
		"amqp://u:hunter2@127.0.0.1:1/?management=http://127.0.0.1:1":   "ask the broker at 127.0.0.1:1 for its version",
		"amqp://u:hunter2@127.0.0.1:1/?management=nowhere":              "the address of the management API is invalid",
		"amqp://u@127.0.0.1:1/?management=http://u:hunter2@127.0.0.1:1": "own credentials",
	} {
		_, err := Start(t.Context(), server.Options{ExternalURL: address})
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v", address, err)
		}
	}
}

func TestDefaultsOfAURL(t *testing.T) {
	var r RabbitMQ
	if err := r.useExternalServer("amqp://h"); err != nil || r.URL() != "amqp://guest:guest@h:5672" || r.api.baseURL.String() != "http://h:15672" {
		t.Errorf("got %s and %s, %v", r.URL(), r.api.baseURL, err)
	}
	r.serverURL.User = url.UserPassword("u@", "p/")
	if got := r.vhostURL("a/b", "127.0.0.1:7").String(); got != "amqp://u%40:p%2F@127.0.0.1:7/a%2Fb" {
		t.Errorf("got %s", got)
	}
}

func TestMissing(t *testing.T) {
	nothing := func(string) (string, error) { return "", fs.ErrNotExist }
	_, err := findPrograms(nothing, []string{"/somewhere"})
	var missing *server.MissingError
	if !errors.As(err, &missing) || len(missing.Attempts) != 2 || !errors.Is(err, server.ErrMissing) || !strings.Contains(err.Error(), "apt-get install rabbitmq-server") {
		t.Errorf("got %v", err)
	}
	homebrew := func(name string) (string, error) {
		if filepath.Dir(name) == "/somewhere" {
			return name, nil
		}
		return "", fs.ErrNotExist
	}
	if p, err := findPrograms(homebrew, []string{"/elsewhere", "/somewhere"}); err != nil || p.startScriptPath != "/somewhere/rabbitmq-server" {
		t.Errorf("got %+v, %v", p, err)
	}
}

func TestApplicationsOf(t *testing.T) {
	text := "{application, 'rabbit', [\n {applications, [kernel,stdlib,\n  ra]},\n {optional_applications,[thoas]},{env, [{x, [y]}]}]}."
	if got := appFileDependencies(text); !slices.Equal(got, []string{"kernel", "stdlib", "ra", "thoas"}) {
		t.Errorf("got %q", got)
	}
}

func TestStartGivesUp(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Start(ctx, options(t)); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
