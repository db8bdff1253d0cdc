//go:build clients

package stack

import (
	"bufio"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/servers/destination/driver"
	"github.com/outboxtest/outboxtest/internal/servers/server"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// foreign is a client that people use and we do not: a folder or a file of
// testdata/clients, what installs it, and the program.
type foreign struct {
	name, source string
	install      [][]string
	program      []string
}

func inPython(name, script string, packages ...string) foreign {
	return foreign{name, script, [][]string{{"python3", "-m", "venv", "."}, append([]string{"bin/pip", "install", "--quiet"}, packages...)}, []string{"bin/python", script}}
}

func inJavaScript(script, module string) foreign {
	return foreign{"JavaScript", script, [][]string{{"npm", "install", "--silent", "--no-fund", "--no-audit", module}}, []string{"node", script}}
}

// The clients of brokers that tell where to connect next stay behind the proxy: all that
// they say is seen there, and no connection goes past it. They are installed for the test
// by what the machine has for their languages.
func TestClients(t *testing.T) {
	for _, c := range []struct {
		kind    brokers.Kind
		clients []foreign
	}{
		{brokers.SQS, []foreign{
			inJavaScript("sqs.mjs", "@aws-sdk/client-sqs"),
			inPython("Python", "sqs.py", "boto3"),
			inPython("Python before JSON", "sqs.py", "boto3==1.28.80", "botocore==1.31.80"),
		}},
		{brokers.Kafka, []foreign{
			inJavaScript("kafka.mjs", "kafkajs"),
			inPython("Python", "kafka.py", "confluent-kafka"),
			{"Go", "sarama", [][]string{{"go", "build", "."}}, []string{"./sarama"}},
			{"Java", "java", nil, []string{"mvn", "--quiet", "--batch-mode", "compile", "org.codehaus.mojo:exec-maven-plugin:3.5.0:java"}},
		}},
	} {
		t.Run(brokers.Of(c.kind).DisplayName, func(t *testing.T) {
			b, err := driver.Of(c.kind).Start(t.Context(), server.Options{Dir: t.TempDir(), RunID: "test", Log: slog.New(slog.NewTextHandler(t.Output(), nil))})
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() {
				if err := b.Close(); err != nil {
					t.Error(err)
				}
			})
			for _, client := range c.clients {
				t.Run(client.name, func(t *testing.T) { testClient(t, b, client.installed(t)) })
			}
		})
	}
}

// installed is the program in a folder of its own.
func (f foreign) installed(t *testing.T) *exec.Cmd {
	dir, source := t.TempDir(), filepath.Join("testdata", "clients", f.source)
	info, err := os.Stat(source)
	if err != nil {
		t.Fatal(err)
	}
	if info.IsDir() {
		err = os.CopyFS(dir, os.DirFS(source))
	} else {
		var text []byte
		if text, err = os.ReadFile(source); err == nil {
			err = os.WriteFile(filepath.Join(dir, f.source), text, 0o600)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	command := func(argv []string) *exec.Cmd {
		name := argv[0]
		if strings.Contains(name, "/") {
			name = filepath.Join(dir, name)
		}
		c := exec.CommandContext(t.Context(), name, argv[1:]...)
		c.Dir = dir
		return c
	}
	for _, step := range f.install {
		if out, err := command(step).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v: %s", step, err, out)
		}
	}
	return command(f.program)
}

func testClient(t *testing.T, b broker.Broker, client *exec.Cmd) {
	stream := freshStream(t, b)
	link, err := faults.ParseLink("relay.0/broker")
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	seen := map[string]int{}
	board := wire.New(wire.Options{OnObservation: func(o wire.Observation) {
		mu.Lock()
		defer mu.Unlock()
		seen[o.Kind+" "+o.Label]++
	}})
	t.Cleanup(func() { _ = board.Close() })
	addr, err := board.Link(link, b.Addr(), b.Codec())
	if err != nil {
		t.Fatal(err)
	}
	client.Env = append(os.Environ(), "URL="+stream.Address(addr).URL, "TOPIC="+stream.Topic())
	client.Stderr = t.Output()
	in, err := client.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := client.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := client.Start(); err != nil {
		t.Fatal(err)
	}
	if told, err := bufio.NewReader(out).ReadString('\n'); !strings.HasSuffix(told, "ready\n") { // Maven begins with a colour
		t.Errorf("the client says %q, %v", told, err)
	}
	// Its connections are still there.
	if past, err := b.UnproxiedConnections(t.Context(), nil); err != nil || len(past) > 0 {
		t.Errorf("past the proxy there are %q, %v", past, err)
	}
	if err := in.Close(); err != nil {
		t.Error(err)
	}
	if err := client.Wait(); err != nil {
		t.Error(err)
	}
	mu.Lock()
	defer mu.Unlock()
	for _, want := range []string{"reply publish", "one-way pull", "push deliver", "reply ack"} {
		if seen[want] == 0 {
			t.Errorf("%q was not seen, but %q", want, slices.Sorted(maps.Keys(seen)))
		}
	}
	if seen["opaque "] > 0 {
		t.Errorf("%d connections could not be read", seen["opaque "])
	}
	if log, err := logOf(t, stream); err != nil || len(log) != 1 || string(log[0].Data) != "a" {
		t.Errorf("the log is %+v, %v", log, err)
	}
}
