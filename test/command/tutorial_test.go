package command

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

const (
	tutorial    = "../../docs/start/tutorial.md"
	exampleShop = "../../docs/examples/shop"
)

var (
	tutorialBlock = regexp.MustCompile("(?ms)^```(console|diff)\n(.*?)^```$")
	number        = regexp.MustCompile(`\d+(\.\d+)?`)
)

// The test does what the tutorial says: it types the commands of each console block, and applies each diff.
func TestTheTutorial(t *testing.T) {
	turns.Take(t)
	reader := shell{dir: filepath.Join(t.TempDir(), "outboxtest")}
	if err := os.CopyFS(filepath.Join(reader.dir, "docs/examples/shop"), os.DirFS(exampleShop)); err != nil {
		t.Fatal(err)
	}
	// The shop's usual port may be taken on this machine.
	ports, err := proc.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	port, script := strconv.Itoa(ports[0]), filepath.Join(reader.dir, "docs/examples/shop/smoke.py")
	if err := os.WriteFile(script, []byte(strings.ReplaceAll(textOf(t, script), "8080", port)), 0o644); err != nil {
		t.Fatal(err)
	}
	typed := 0
	for _, block := range tutorialBlock.FindAllStringSubmatch(textOf(t, tutorial), -1) {
		if block[1] == "diff" {
			applyDiff(t, reader.dir, block[2])
			continue
		}
		for _, step := range strings.Split("\n"+block[2], "\n$ ")[1:] {
			line, shown, _ := strings.Cut(step, "\n")
			wantShownLines(t, line, reader.run(t, strings.Replace(line, " --record ", " --record --record-port "+port+" ", 1)), shown)
			typed++
		}
	}
	if typed < 5 {
		t.Errorf("the tutorial has only %d commands", typed)
	}
}

// shell keeps what a real one remembers from one command to the next.
type shell struct {
	dir    string
	status int
}

// run executes a command line and returns its output. A command may fail only if the next one prints its status.
func (x *shell) run(t *testing.T, line string) string {
	t.Helper()
	if line == "echo $?" {
		defer func() { x.status = 0 }()
		return strconv.Itoa(x.status)
	}
	if x.status != 0 {
		t.Fatalf("the command before %q ended with status %d", line, x.status)
	}
	if dir, ok := strings.CutPrefix(line, "cd "); ok {
		x.dir = filepath.Join(x.dir, dir)
		return ""
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", line)
	cmd.Dir, cmd.Env = x.dir, append(os.Environ(), "TMPDIR=")
	out, _ := cmd.CombinedOutput()
	t.Logf("$ %s\n%s", line, out)
	x.status = cmd.ProcessState.ExitCode()
	return string(out)
}

// wantShownLines checks that the output has each line that the page shows. Times and counts differ from run to run, and
// "..." stands for what the page leaves out.
func wantShownLines(t *testing.T, command, output, shown string) {
	t.Helper()
	normalize := func(text string) string {
		if command != "echo $?" {
			text = strings.ReplaceAll(number.ReplaceAllString(text, "N"), "N faults", "N fault")
		}
		return strings.Join(strings.Fields(text), " ")
	}
	for line := range strings.Lines(shown) {
		for part := range strings.SplitSeq(line, "...") {
			if !strings.Contains(normalize(output), normalize(part)) {
				t.Fatalf("%s does not print %q, but:\n%s", command, part, output)
			}
		}
	}
}

// applyDiff applies a diff of the tutorial, whose first line is "--- FILE".
func applyDiff(t *testing.T, dir, diff string) {
	t.Helper()
	header, lines, _ := strings.Cut(diff, "\n")
	var before, after string
	for line := range strings.Lines(lines) {
		if line[0] != '+' {
			before += line[1:]
		}
		if line[0] != '-' {
			after += line[1:]
		}
	}
	path := filepath.Join(dir, strings.TrimPrefix(header, "--- "))
	text := textOf(t, path)
	if !strings.Contains(text, before) {
		t.Fatalf("%s lacks these lines of the tutorial:\n%s", path, before)
	}
	if err := os.WriteFile(path, []byte(strings.Replace(text, before, after, 1)), 0o644); err != nil {
		t.Fatal(err)
	}
}

// shop returns a new folder with a correct service: the tutorial's shop, with the tutorial's fix. It has no Procfile, because
// each test says in its own way how the service starts.
func shop(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := errors.Join(os.CopyFS(dir, os.DirFS(exampleShop)), os.Remove(filepath.Join(dir, "Procfile"))); err != nil {
		t.Fatal(err)
	}
	for _, block := range tutorialBlock.FindAllStringSubmatch(textOf(t, tutorial), -1) {
		if block[1] == "diff" {
			applyDiff(t, dir, block[2])
		}
	}
	return dir
}
