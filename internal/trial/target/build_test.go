package target

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/targets"
)

func sh(script string) []string { return []string{"sh", "-c", script} }

func TestBuildRunsEachCommandWhereItSays(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "web"), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("OUTBOXTEST_POSTGRES_URL", "an outer harness's")
	target := targets.Target{Dir: dir}
	target.Build = []targets.Command{
		{Run: sh(`echo "first $WORD $OUTBOXTEST_POSTGRES_URL" > ../made`), Dir: "web", Env: map[string]string{"WORD": "word"}},
		{Run: sh("echo second >> made")},
	}
	var progress []int
	if err := Build(t.Context(), target, nil, filepath.Join(t.TempDir(), "logs"), func(done, total int) { progress = append(progress, done, total) }); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(dir, "made"))
	if err != nil || string(text) != "first word \nsecond\n" {
		t.Errorf("made %q: %v", text, err)
	}
	if len(progress) != 4 || progress[0] != 0 || progress[2] != 1 || progress[3] != 2 {
		t.Errorf("told %v", progress)
	}
}

func TestABuildThatFails(t *testing.T) {
	for _, c := range []struct {
		name string
		run  []string
		want []string
	}{
		{"by its status", sh("echo compiling; echo 'no such symbol' >&2; exit 2"), []string{"build[1] (sh -c ", "exited with status 2", "no such symbol"}},
		{"by a signal", sh("kill -9 $$"), []string{"build[1]", "killed", "its log is empty"}},
		{"without a program", []string{"./nowhere"}, []string{"build[1]", "nowhere", "in the manifest"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			target := targets.Target{Dir: dir}
			target.Build = []targets.Command{{Run: []string{"true"}}, {Run: c.run}, {Run: sh("touch after")}}
			err := Build(t.Context(), target, nil, t.TempDir(), nil)
			if _, ok := errors.AsType[*TargetError](err); !ok {
				t.Fatalf("got %v", err)
			}
			for _, word := range c.want {
				if !strings.Contains(err.Error(), word) {
					t.Errorf("nothing says %q: %v", word, err)
				}
			}
			if _, err := os.Stat(filepath.Join(dir, "after")); err == nil {
				t.Error("it went on")
			}
		})
	}
}

func TestOnlyGoRunIsCompiledAhead(t *testing.T) {
	for command, want := range map[string]string{"go run . -v": "go run -exec=true . -v", "go run -exec sudo .": "", "go tool air": "", "npm run start": ""} {
		if got := strings.Join(goRunWithoutRunning(strings.Fields(command)), " "); got != want {
			t.Errorf("%s: got %q, want %q", command, got, want)
		}
	}
}

// An interrupted command ends with its whole group.
func TestAnInterruptedCommandEndsWithItsChildren(t *testing.T) {
	dir := t.TempDir()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		ended <- runCommand(ctx, StageBuild, proc.Spec{Name: "build[0]", Argv: sh("mkfifo alive; sleep 1000 > alive & sleep 1000"), Dir: dir, LogPath: filepath.Join(dir, "log")}, 0)
	}()
	alive, err := waitOpen(t, filepath.Join(dir, "alive"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = alive.Close() }()
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("it ended with %v", err)
	}
	// The read ends when no process has the pipe open for writing.
	if _, err := alive.Read(make([]byte, 1)); err == nil {
		t.Error("something was written")
	}
}

// waitOpen opens a pipe that has a writer.
func waitOpen(t *testing.T, path string) (*os.File, error) {
	t.Helper()
	for {
		if _, err := os.Stat(path); err == nil {
			return os.Open(path)
		}
		if err := wait.Sleep(t.Context(), 5*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

// A command that waits for input times out. The error does not show its password.
func TestACommandThatDoesNotEnd(t *testing.T) {
	err := runCommand(t.Context(), StageBuild, proc.Spec{
		Name: "schema.run", Argv: sh("echo to postgres://u:hunter2@host; sleep 1000 # hunter2"), Secrets: []string{"hunter2"}, LogPath: filepath.Join(t.TempDir(), "log"),
	}, 300*time.Millisecond)
	var wrong *TargetError
	if !errors.As(err, &wrong) || !strings.Contains(err.Error(), "did not end within 300ms") || !strings.Contains(err.Error(), "to postgres://u:***@host") {
		t.Errorf("got %v", err)
	}
	if strings.Contains(err.Error(), "hunter2") {
		t.Errorf("it tells the password: %v", err)
	}
}
