// Package command tests the built command as its users run it: by its arguments, its output and its exit status.
package command

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/test/internal/testbinary"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// These are the exit statuses that the manual promises.
const (
	statusPass        = 0
	statusViolated    = 1
	statusUnknown     = 2
	statusInterrupted = 130
)

func TestMain(m *testing.M) {
	// Some tests start servers of their own, which run in this binary.
	harness.Child()
	commands := roleCommands()
	testscript.Main(withCommands{m, slices.Collect(maps.Keys(commands))}, commands)
}

// withCommands puts outboxtest on the PATH before it runs the tests. testscript has put this binary there under the
// names of the roles, and withCommands replaces it with one that has no race detector.
type withCommands struct {
	*testing.M
	names []string
}

func (m withCommands) Run() int {
	// What the commands print is the same where GitHub Actions runs these tests.
	for _, name := range []string{"GITHUB_ACTIONS", "GITHUB_STEP_SUMMARY", "GITHUB_WORKSPACE"} {
		_ = os.Unsetenv(name)
	}
	dir, err := os.MkdirTemp("", "outboxtest-binary-")
	if err == nil {
		defer func() { _ = os.RemoveAll(dir) }()
		err = errors.Join(turns.DoubleParallelFlag(), installCommand(dir), m.replace(dir))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.M.Run()
}

func installCommand(dir string) error {
	if out, err := exec.Command("go", "build", "-ldflags=-w", "-o", dir, "../../cmd/outboxtest").CombinedOutput(); err != nil {
		return fmt.Errorf("build outboxtest: %w: %s", err, out)
	}
	return os.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
}

func (m withCommands) replace(dir string) error {
	plain, err := testbinary.WithoutRace(dir)
	if err != nil {
		return err
	}
	for _, name := range m.names {
		path, err := exec.LookPath(name)
		if err == nil {
			err = os.Remove(path)
		}
		if err == nil {
			err = os.Link(plain, path)
		}
		if err != nil {
			return fmt.Errorf("put %s on the PATH: %w", name, err)
		}
	}
	return nil
}

func TestScripts(t *testing.T) { runScripts(t, "testdata", false) }

func TestSmokeScripts(t *testing.T) {
	turns.NeedServers(t)
	runScripts(t, "testdata/smoke", true)
}

func TestScriptsWithServers(t *testing.T) {
	turns.NeedServers(t)
	runScripts(t, "testdata/servers", true)
}

// runScripts runs the .txtar files of a folder. In a script, `exits N outboxtest ...` runs the
// command and checks its exit status. After that, stdout and stderr check what it printed.
func runScripts(t *testing.T, dir string, startsServers bool) {
	t.Parallel()
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	deadServer := startDeadServer(t)
	histories, err := filepath.Abs("../../properties/testdata")
	if err != nil {
		t.Fatal(err)
	}
	schema, correctShop := pollingSchema(t), shop(t)
	manifestSchema, err := filepath.Abs("../../docs/manifest.schema.json")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir: dir,
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": exits,
		},
		Setup: func(e *testscript.Env) error {
			if startsServers {
				e.Defer(turns.Wait())
			}
			e.Setenv("HISTORIES", histories)
			e.Setenv("SHOP", correctShop)
			e.Setenv("CAFE", filepath.Join(testdata, "cafe"))
			e.Setenv("SCHEDULED", filepath.Join(testdata, "../../../docs/examples/scheduled"))
			e.Setenv("FANOUT", filepath.Join(testdata, "fanout"))
			e.Setenv("RELEASED", filepath.Join(testdata, "released"))
			e.Setenv("DEAD_SERVER", deadServer)
			e.Setenv("SCHEMA", schema)
			e.Setenv("MANIFEST_SCHEMA", manifestSchema)
			// The folder of a script is closed to other users, and the servers'
			// data belongs to one.
			e.Setenv("TMPDIR", "")
			e.Setenv("GORACE", os.Getenv("GORACE"))
			return nil
		},
	})
}

// startDeadServer returns the address of a server that closes every connection at once. Scripts
// use it in URLs, so that they never reach a real service of this machine.
func startDeadServer(t *testing.T) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			_ = conn.Close()
		}
	}()
	return listener.Addr().String()
}

func exits(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: exits STATUS COMMAND...")
	}
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	err = ts.Exec(args[1], args[2:]...)
	got := 0
	if exitErr, ok := errors.AsType[*exec.ExitError](err); ok {
		got = exitErr.ExitCode()
	} else {
		ts.Check(err)
	}
	if got != want {
		ts.Fatalf("%v exits with %d, want %d", args[1:], got, want)
	}
}

// command returns the outboxtest command, ready to start in an empty folder.
func command(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	path, err := exec.LookPath("outboxtest")
	if err != nil {
		t.Fatalf("TestMain puts the command on the PATH: %v", err)
	}
	cmd := exec.CommandContext(t.Context(), path, args...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), "TMPDIR=")
	return cmd
}
