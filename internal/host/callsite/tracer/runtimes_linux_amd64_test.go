package tracer

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/outboxtest/outboxtest/internal/host/callsite"
	quickjvm "github.com/outboxtest/outboxtest/internal/host/jvm"
	"github.com/outboxtest/outboxtest/internal/host/proc"
)

func TestMain(m *testing.M) {
	if os.Getenv(commandEnvVar) != "" {
		panic(Main())
	}
	os.Exit(m.Run())
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Each program sends three messages from lines that say so. Its library sends a heartbeat, which must get no line.
func TestEachRuntimeNamesTheLineThatSent(t *testing.T) {
	if testing.Short() {
		t.Skip("it needs Python, Node and Java")
	}
	for _, c := range []struct{ name, destination, script string }{
		{"python", "rabbitmq", "python3 shop.py"},
		{"node", "rabbitmq", "node dist/shop.js"},
		{"vm", "rabbitmq", "node node_modules/runner"},
		{"vitest", "rabbitmq", "node node_modules/runner"},
		{"java", "rabbitmq", "java src/com/shop/Shop.java"},
		{"go", "kafka", "go build -buildvcs=false -gcflags=example.com/...= -gcflags=github.com/...= -ldflags=-s -o shop && ./shop"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			files, err := txtar.ParseFile("testdata/" + c.name + ".txtar")
			check(t, err)
			check(t, txtar.Write(files, dir))
			r, project := record(t, dir, c.destination, c.script), callsite.NewProject(dir)
			var got []string
			for _, a := range r.Arrivals {
				comment := "no line"
				if lines := r.Lines(project, a); len(lines) > 0 {
					_, comment, _ = strings.Cut(lines[0].Text, " sends ")
				}
				got = append(got, comment)
			}
			if want := []string{"commit", "one-way", "publish", "no line"}; !slices.Equal(got, want) {
				t.Errorf("got %q, want %q from %+v", got, want, r)
			}
		})
	}
}

// record runs a script as a trial would. The script also checks that the tracer's variables do not reach it.
func record(t *testing.T, dir, destination, script string) callsite.Recording {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer server.Close()
	hooks := t.TempDir()
	check(t, callsite.WriteHooks(hooks))
	journal, err := callsite.CreateJournal(filepath.Join(hooks, "journal"))
	check(t, err)
	env := append(os.Environ(), fmt.Sprint("PORT=", server.Addr().(*net.TCPAddr).Port), "PYTHONPATH="+dir+"/site-packages", "SHARED=own")
	s := proc.Spec{
		Argv: []string{"sh", "-c", `test "$SHARED$PRIVATE" = own && ` + script},
		Env:  callsite.WithHooks(env, hooks, filepath.Join(hooks, "journal"), destination),
	}
	self, err := os.Executable()
	check(t, err)
	Wrap(&s, []string{self}, []string{"SHARED=tracer", "PRIVATE=tracer"})
	arrivals := make(chan []callsite.Arrival, 1)
	go func() { arrivals <- serve(server, journal) }()
	cmd := exec.CommandContext(t.Context(), s.Argv[0], s.Argv[1:]...)
	cmd.Dir, cmd.Env = dir, s.Env
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	return callsite.Recording{Arrivals: <-arrivals, Entries: journal.Close()}
}

// serve takes each line for a message, and answers only the commit.
func serve(server net.Listener, journal *callsite.Journal) (arrivals []callsite.Arrival) {
	conn, err := server.Accept()
	if err != nil {
		return nil
	}
	defer conn.Close()
	kinds := map[string]callsite.Kind{"commit": callsite.Query, "one-way": callsite.Settle, "publish": callsite.Publish, "heartbeat": callsite.Write}
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		at, _ := journal.Mark()
		arrivals = append(arrivals, callsite.Arrival{Kind: kinds[lines.Text()], Port: conn.RemoteAddr().(*net.TCPAddr).Port, Tail: []byte(lines.Text()), At: at})
		if lines.Text() == "commit" {
			fmt.Fprint(conn, "!")
		}
	}
	return arrivals
}

const javaDump = `"other" #1 nid=0x110 waiting
	at com.shop.Relay.poll(Relay.java:7)

"worker" #2 nid=17 runnable
	at java.net.Socket.write(java.base@21/Socket.java:9)
	at com.shop.Orders$$SpringCGLIB$$0.place(<generated>)
	at com.shop.Api$Inner.create(Api.java:14)

"last" #3 nid=18 waiting
	at com.shop.Main.main(Main.java:3)
`

func TestADumpGivesOnlyTheThreadsOwnFrames(t *testing.T) {
	want := []callsite.Frame{{File: "java/net/Socket.java", Line: 9}, {File: "com/shop/Api.java", Line: 14}}
	if got := parseJavaStack(javaDump, 17, (&jvm{}).compiledFileOf); !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
	if got := parseJavaStack(javaDump, 19, (&jvm{}).compiledFileOf); got != nil {
		t.Errorf("a thread that is not in the dump has %v", got)
	}
}

func TestAnExtractedJarIsAsOldAsItsOriginal(t *testing.T) {
	for flag, want := range map[string]string{quickjvm.OriginalJarFlag + "my shop.jar": "my shop.jar", "-Djar=shop.jar": ""} {
		if got := originalJar("java\x00" + flag + "\x00-jar\x00copy.jar\x00"); got != want {
			t.Errorf("with %s the original is %q", flag, got)
		}
	}
}

func FuzzJavaDump(f *testing.F) {
	f.Add(javaDump, 17)
	f.Fuzz(func(_ *testing.T, dump string, tid int) { parseJavaStack(dump, tid, (&jvm{}).compiledFileOf) })
}

func FuzzGoValues(f *testing.F) {
	f.Add([]byte{0, 2, 5, 16, 9, 0}, uint64(1), uint64(7))
	f.Fuzz(func(_ *testing.T, values []byte, table, offset uint64) {
		(&goTable{values: values}).valueAt(table, offset)
	})
}
