//go:build whole

package command

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// shopWithoutRelay never publishes, so init keeps watching it. It also leaves a process in a session of its own.
const shopWithoutRelay = `import runpy, subprocess, relay
subprocess.Popen(["sleep", "1000"], start_new_session=True)
relay.run = lambda: None
runpy.run_path("service.py", run_name="__main__")
`

// startInitUntil starts init on the shop, and returns when it has printed the text. The mark is in its environment.
func startInitUntil(t *testing.T, text string, port int, flags ...string) (cmd *exec.Cmd, mark string) {
	t.Helper()
	cmd, mark = command(t, append([]string{
		"init", "--jobs", "1", "--start", "python3 without_relay.py", "--schema", "schema.sql", "--env", "DATABASE_URL={{.Postgres.URL}}",
		"--request", fmt.Sprintf(`curl localhost:%d/orders -d '{"reference":"{{.Order}}","customer":"ann","quantity":1}'`, port),
	}, flags...)...), "LEFTOVER_OF="+t.TempDir()
	cmd.Env = append(cmd.Env, mark)
	if err := os.CopyFS(cmd.Dir, os.DirFS(shop(t))); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(cmd.Dir, "without_relay.py"), []byte(shopWithoutRelay), 0o600); err != nil {
		t.Fatal(err)
	}
	output, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var said string
	for lines := bufio.NewScanner(output); !strings.Contains(said, text); said += strings.TrimSpace(lines.Text()) + " " {
		if !lines.Scan() {
			t.Fatalf("init ended (%v) before it said %q: %s", cmd.Wait(), text, said)
		}
	}
	return cmd, mark
}

func networkNamespaceOf(pid int) string {
	name, _ := os.Readlink(fmt.Sprintf("/proc/%d/ns/net", pid)) // a process that has ended has none
	return name
}

// holdOtherNamespaces returns the processes' network namespaces except ours. It keeps them open, because the kernel
// would otherwise give their numbers to the namespaces of other tests.
func holdOtherNamespaces(t *testing.T, processes map[int]string) (names []string) {
	t.Helper()
	for pid := range processes {
		if name := networkNamespaceOf(pid); name != "" && name != networkNamespaceOf(os.Getpid()) {
			file, err := os.Open(fmt.Sprintf("/proc/%d/ns/net", pid))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = file.Close() })
			names = append(names, name)
		}
	}
	return names
}

func TestNothingIsLeftAfterInitIsKilled(t *testing.T) {
	turns.NeedServers(t)
	for name, flags := range map[string][]string{"isolated": nil, "not isolated": {"--no-isolate"}} {
		t.Run(name, func(t *testing.T) {
			cmd, mark := startInitUntil(t, "waiting for what follows", 8080, flags...)
			made := lookAt(t, cmd.Process.Pid, mark)
			namespaces := holdOtherNamespaces(t, made.processes)
			if len(made.folders) != 1 || len(made.segments) != 1 || !strings.Contains(fmt.Sprint(made.processes), "sleep 1000") || (len(namespaces) > 0) != (flags == nil) {
				t.Errorf("init made %+v and the namespaces %q", made, namespaces)
			}
			if err := cmd.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait()
			made.gone(t)
			goneSoon(t, mark)
			eventually(t, "its namespaces to be empty", func() (left []string) {
				for _, pid := range everyProcess(t) {
					if slices.Contains(namespaces, networkNamespaceOf(pid)) {
						left = append(left, identityOf(pid))
					}
				}
				return left
			})
			paths, _ := filepath.Glob(filepath.Join(cmd.Dir, "*"))
			for _, path := range paths {
				if _, err := os.Stat(filepath.Join(exampleShop, filepath.Base(path))); err != nil && !slices.Contains([]string{"without_relay.py", "__pycache__"}, filepath.Base(path)) {
					t.Errorf("init has left %s", path)
				}
			}
		})
	}
}

func TestInitNamesTheOtherPortWhileItWaits(t *testing.T) {
	turns.NeedServers(t)
	cmd, mark := startInitUntil(t, "listens on port 8080, but not yet on 9090", 9090, "--env", "PORT=8080")
	if err := cmd.Process.Signal(os.Interrupt); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	goneSoon(t, mark)
}
