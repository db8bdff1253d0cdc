package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"github.com/mattn/go-shellwords"

	"github.com/outboxtest/outboxtest/internal/report"
)

// narrowed is the command as the pages call it. A run gets more flags, by which it takes seconds.
const narrowed = `outboxtest() {
	[ "$1" != run ] || set -- "$@" --orders 1 --depth 1 --jobs 1 --replays 1 --faults kill,cut --points 'broker "publish" #1 before' --explore-trials 1
	command outboxtest "$@"
}
`

const pagesManifest = `name: my-outbox
schema: [schema.sql]
app: {start: [polling-app], stdio: true}
drain: {seconds: 0.5}
relay: {start: [polling-relay]}
committed: SELECT ref, id FROM orders
event: {order: 'body:$.order', id: 'header:Event-Id'}
`

var (
	// shown is a command on a line of its own, or between backticks with more than its name.
	shown = regexp.MustCompile("(?m)^ *(?:[-$] |\\./)?((?:outboxtest (?:run|replay|merge|demo|doctor|init|check|list)\\b|make [a-z-]+(?:$|  )).*)|`(outboxtest [a-z]+ [^`]+|make [^`]+)`")
	// elsewhere are executed where what they need is at hand, and only parsed here: init by testdata/init_python.txtar,
	// --clean and containers by make test-containers, the replays of libraries by make findings.
	elsewhere = regexp.MustCompile(` init *$|--clean|--broker container|targets/thirdparty`)
	// lengthy commands take minutes, and are executed by make whole.
	lengthy = regexp.MustCompile(` demo |for 60s`)
	broken  = regexp.MustCompile(`save-then-send|mark-before-publish|late-commit`)
)

// The commands of a page are executed in their order, in a folder with a healthy outbox.
func TestTheCommandsOfThePages(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("../../docs/*.md")
	if err != nil || len(commandsOf(t, "../../README.md")) < 5 {
		t.Fatalf("the pages or their commands are not found: %v", err)
	}
	for _, page := range append(pages, "../../README.md") {
		lines := commandsOf(t, page)
		if len(lines) == 0 {
			continue
		}
		t.Run(filepath.Base(page), func(t *testing.T) {
			t.Parallel()
			dir := usersFolder(t)
			for _, line := range lines {
				switch {
				case strings.HasPrefix(line, "make "):
					inShell(t, "../..", "make -n "+strings.TrimPrefix(line, "make "), statusPass)
				case elsewhere.MatchString(line), lengthy.MatchString(line) && os.Getenv("OUTBOXTEST_WHOLE") == "":
					parses(t, line)
				case broken.MatchString(line):
					inShell(t, dir, line, statusViolated)
				case strings.Contains(line, "merge shard-*"): // its page runs one of four
					inShell(t, dir, line, statusUnknown)
				default:
					inShell(t, dir, line, statusPass)
				}
			}
		})
	}
}

// Four pods and the joining job come to the cells and the verdict of one whole run.
func TestTheJobsForKubernetes(t *testing.T) {
	t.Parallel()
	dir := usersFolder(t)
	for _, name := range []string{"shards", "join"} {
		var job struct {
			Spec struct {
				Completions int
				Template    struct {
					Spec struct{ Containers []struct{ Args []string } }
				}
			}
		}
		if err := yaml.Unmarshal([]byte(textOf(t, "../../docs/examples/kubernetes/"+name+".yaml")), &job); err != nil {
			t.Fatal(err)
		}
		for i := range job.Spec.Completions {
			inShell(t, dir, "RESULTS=. JOB_COMPLETION_INDEX="+strconv.Itoa(i)+"\n"+job.Spec.Template.Spec.Containers[0].Args[0], statusPass)
		}
	}
	inShell(t, dir, "test -s report.html && outboxtest run outbox.yaml --out one", statusPass)
	if joined, one := exercisedIn(t, dir+"/whole"), exercisedIn(t, dir+"/one"); len(one) == 0 || !slices.Equal(joined, one) {
		t.Errorf("joined: %q\nin one run: %q", joined, one)
	}
}

func exercisedIn(t *testing.T, dir string) (cells []string) {
	t.Helper()
	r, err := report.ReadFile(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			if c.Status == report.Exercised {
				cells = append(cells, strings.Join([]string{row.Run, row.Exchange, c.Moment, c.Fault}, " "))
			}
		}
	}
	slices.Sort(cells)
	return cells
}

func commandsOf(t *testing.T, page string) (lines []string) {
	t.Helper()
	for _, m := range shown.FindAllStringSubmatch(textOf(t, page), -1) {
		if line, _, _ := strings.Cut(m[1]+m[2], "  #"); !slices.Contains(lines, line) {
			lines = append(lines, strings.ReplaceAll(line, "\n", " "))
		}
	}
	return lines
}

func textOf(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func usersFolder(t *testing.T) string {
	t.Helper()
	dir, history := t.TempDir(), textOf(t, "../../properties/testdata/complete.jsonl")
	for name, text := range map[string]string{
		"outbox.yaml": pagesManifest, "my-outbox.yaml": pagesManifest, "schema.sql": textOf(t, pollingSchema(t)),
		"late-commit.yaml": textOf(t, "../../docs/examples/late-commit.yaml"), "FILE": history, "FILE.jsonl": history,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func inShell(t *testing.T, dir, script string, want int) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", narrowed+script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "TMPDIR=", "MAKEFLAGS=")
	if out, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != want {
		t.Errorf("%s: %v, want status %d\n%s", script, err, want, out)
	}
}

// parses checks a command's flags, its arguments, and the files of the checkout that it names.
func parses(t *testing.T, line string) {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Fatalf("%s: %v", line, err)
		}
	}
	words, err := shellwords.Parse(line)
	must(err)
	cmd, rest, err := (&app{}).root().Find(words[1:])
	must(err)
	cmd.InitDefaultHelpFlag()
	must(cmd.ParseFlags(rest))
	must(cmd.ValidateArgs(cmd.Flags().Args()))
	for _, word := range rest {
		if strings.HasPrefix(word, "targets/") {
			textOf(t, "../../"+word)
		}
	}
}
