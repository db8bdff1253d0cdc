//go:build containers

package command

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

// images are those of the servers, as this machine has them.
func images() (postgres []string, nats, rabbitmq string) {
	return strings.Fields(cmp.Or(os.Getenv("OUTBOXTEST_TEST_POSTGRES_IMAGES"), "postgres:14 postgres:17")),
		cmp.Or(os.Getenv("OUTBOXTEST_TEST_NATS_IMAGE"), "nats:2"), cmp.Or(os.Getenv("OUTBOXTEST_TEST_RABBITMQ_IMAGE"), "rabbitmq:3.13")
}

// A pass has to be earned in containers as anywhere else: the ledgers are read, and
// nothing went past the proxies.
func TestContainerRuns(t *testing.T) {
	postgres, nats, rabbitmq := images()
	for _, args := range [][]string{
		{"--postgres-image", postgres[0], "--broker", "container", "--broker-image", nats},
		{"--postgres-image", postgres[len(postgres)-1], "--broker", "rabbitmq", "--broker-image", rabbitmq},
	} {
		t.Run(strings.Join(args, " "), func(t *testing.T) {
			cmd := command(t, append([]string{
				"run", "polling", "--jobs", "1", "--orders", "1", "--depth", "1", "--faults", "kill", "--points", `relay.0/postgres "commit" #1`,
			}, args...)...)
			said, err := cmd.CombinedOutput()
			if err != nil || !strings.Contains(string(said), "PASS  polling ") {
				t.Errorf("%v: %s", err, said)
			}
		})
	}
}

// However a run ends, its containers go: by its own hand, by that of its guard, and when
// that was killed with it by doctor --clean, which leaves living runs alone.
func TestContainerOfTheDead(t *testing.T) {
	postgres, nats, _ := images()
	for _, test := range []struct {
		name  string
		end   syscall.Signal
		alone bool // without its guard
	}{
		{"Ctrl-C", syscall.SIGINT, false},
		{"kill -9", syscall.SIGKILL, false},
		{"kill -9 of its guard too", syscall.SIGKILL, true},
	} {
		t.Run(test.name, func(t *testing.T) {
			mark := "LEFTOVER_OF=" + t.TempDir()
			cmd := command(t, "run", "polling", "--jobs", "1", "--sweep=false", "--explore", "10m",
				"--postgres-image", postgres[0], "--broker-image", nats)
			cmd.Env = append(cmd.Env, mark)
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { killAll(marked(mark, "")) })
			alive := fmt.Sprintf("process %d, which made it, is alive", cmd.Process.Pid)
			soon(t, "two containers of a living run to be kept", func() bool { return strings.Count(clean(t), alive) == 2 })
			if test.alone {
				killAll(marked(mark, guard))
			}
			if err := cmd.Process.Signal(test.end); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait()
			left := 0
			if test.alone {
				left = 2
			}
			soon(t, "the guard to be through", func() bool { return len(marked(mark, guard)) == 0 })
			for _, want := range []int{left, 0} {
				if told := clean(t); strings.Count(told, "removed container outboxtest-") != want || strings.Contains(told, alive) {
					t.Errorf("doctor --clean has to remove %d containers, and says: %s", want, told)
				}
			}
		})
	}
}

// The images of roles go with their run, each told once under its own name: that of the
// role, and that of the stage whose work it has.
func TestContainerImagesOfTheDead(t *testing.T) {
	postgres, nats, _ := images()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"Dockerfile": "FROM " + postgres[0] + " AS first\nRUN echo > /made\nFROM " + postgres[0] + "\nCOPY --from=first /made /made\nENTRYPOINT [\"sleep\"]\n",
		"schema.sql": "CREATE TABLE orders (ref text)",
		"outbox.yaml": "name: built\nschema: [schema.sql]\napp: {sql: [\"INSERT INTO orders VALUES ('{{.Order}}')\"]}\nrelay: {dockerfile: Dockerfile, start: ['1000']}\n" +
			"committed: SELECT ref FROM orders\nevent: {order: 'body:$.order', id: 'header:Event-Id'}\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for name, left := range map[string]int{"kill -9": 0, "kill -9 of its guard too": 2} {
		t.Run(name, func(t *testing.T) {
			mark := "LEFTOVER_OF=" + t.TempDir()
			cmd := command(t, "run", filepath.Join(dir, "outbox.yaml"), "--jobs", "1", "--postgres-image", postgres[0], "--broker-image", nats)
			cmd.Env = append(cmd.Env, mark)
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { killAll(marked(mark, "")) })
			role := regexp.MustCompile(fmt.Sprintf(`kept container \S+-relay\.0 of the run (\w+): process %d,`, cmd.Process.Pid))
			var run []string
			soon(t, "the role of a living run to be kept", func() bool {
				run = role.FindStringSubmatch(clean(t))
				return run != nil
			})
			removed := regexp.MustCompile(`removed image [\w:.-]+ of the run ` + run[1])
			if left > 0 {
				killAll(marked(mark, guard))
			}
			if err := cmd.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			_ = cmd.Wait()
			soon(t, "the guard to be through", func() bool { return len(marked(mark, guard)) == 0 })
			for _, want := range []int{left, 0} {
				if told := clean(t); len(removed.FindAllString(told, -1)) != want || strings.Count(told, run[1]) > 0 && want == 0 {
					t.Errorf("doctor --clean has to remove %d images, and says: %s", want, told)
				}
			}
		})
	}
}

// clean is what doctor --clean says, a line for each thing.
func clean(t *testing.T) string {
	t.Helper()
	said, err := command(t, "doctor", "--clean").CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, said)
	}
	return strings.Join(strings.Fields(string(said)), " ")
}

// soon waits for what takes the engine a while.
func soon(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !is(); time.Sleep(100 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

// guard is in the environment of a guard alone.
const guard = "OUTBOXTEST_GUARD=1"

// marked are the processes that have both texts in their environment.
func marked(mark, also string) (pids []int) {
	files, _ := filepath.Glob("/proc/[0-9]*/environ")
	for _, f := range files {
		env, err := os.ReadFile(f)
		if err != nil || !bytes.Contains(env, []byte(mark)) || !bytes.Contains(env, []byte(also)) {
			continue
		}
		if pid, err := strconv.Atoi(filepath.Base(filepath.Dir(f))); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids
}

func killAll(pids []int) {
	for _, pid := range pids {
		_ = syscall.Kill(pid, syscall.SIGKILL) // gone already is as good
	}
}
