//go:build whole

package command

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/goccy/go-yaml"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/test/internal/turns"
)

const pagesManifest = `name: my-outbox
schema: [schema.sql]
app: {start: [polling-app], stdio: true}
drain: {seconds: 0.5}
relay: {start: [polling-relay]}
committed: SELECT ref, id FROM orders
event: {order: 'body:$.order', id: 'header:Event-Id'}
`

const pagesScenario = `version: 1
target: outbox.yaml
workload:
  - place: {order: o1}
faults:
  - {at: 'relay.0/broker "publish" #1 before', do: kill}
`

var (
	// Other tests execute these commands: testdata/whole/init_python.txtar runs init, make
	// test-containers runs --clean and containers, and make findings replays the libraries
	// and the error of Kafka that fails a task of Debezium. calls.txtar refuses a consumer's call.
	executedElsewhere = regexp.MustCompile(`^make | init\b|--clean|--broker container|targets/thirdparty|UNKNOWN_SERVER_ERROR|destinations\.hook`)
	findsAViolation   = regexp.MustCompile(`save-then-send|mark-before-publish|late-commit`)
	// Many pages show these commands, and no later command needs their results.
	usualCommand = regexp.MustCompile(`^outboxtest \w+ outbox.yaml( --quick)? *$`)
)

// The commands of a page are executed in their order, in a folder with a correct outbox.
func TestTheCommandsOfThePages(t *testing.T) {
	var executed sync.Map
	forEachPage(t, func(t *testing.T, lines []string) {
		if filepath.Base(t.Name()) == filepath.Base(tutorial) {
			return // TestTheTutorial executes that page in the folder that it describes
		}
		t.Cleanup(turns.Wait())
		dir := usersFolder(t)
		for _, line := range lines {
			switch _, isRepeat := executed.LoadOrStore(strings.TrimSpace(line), true); {
			case executedElsewhere.MatchString(line), isRepeat && usualCommand.MatchString(line):
			case findsAViolation.MatchString(line):
				inShell(t, dir, line, statusViolated)
			default:
				inShell(t, dir, line, statusPass)
			}
		}
	})
}

// Four pods and the joining job come to the cells and the verdict of one whole run.
func TestTheJobsForKubernetes(t *testing.T) {
	turns.Take(t)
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

func usersFolder(t *testing.T) string {
	t.Helper()
	dir, history := t.TempDir(), textOf(t, "../../properties/testdata/complete.jsonl")
	if err := os.Mkdir(filepath.Join(dir, "regressions"), 0o700); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"outbox.yaml": pagesManifest, "schema.sql": textOf(t, pollingSchema(t)), "old.yaml": pagesScenario, "regressions/kill.yaml": pagesScenario,
		"late-commit.yaml": textOf(t, "../../docs/examples/late-commit.yaml"), "FILE": history, "FILE.jsonl": history,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for to, example := range map[string]string{"post-mortems": "postmortem/post-mortems", "docs/examples/scheduled": "scheduled", "docs/examples/shop": "shop"} {
		if err := os.CopyFS(filepath.Join(dir, to), os.DirFS("../../docs/examples/"+example)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
