// Package outboxtest_test holds the tests of the house as a whole.
package outboxtest_test

import (
	"encoding/json"
	"io"
	"io/fs"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

const module = "github.com/outboxtest/outboxtest"

// arrows lists what each room may import of ours; a trailing /... stands for
// the room and all below it. A room that is not listed may import nothing of
// ours, so a new room needs a line here, with its reason.
var arrows = []struct {
	room   string
	may    []string
	reason string
}{
	{"faults", nil, "the vocabulary is plain data that everybody shares"},
	{"internal/wire/frame", nil, "codecs and the wire meet here, without knowing each other"},
	{"internal/wire/pgwire", []string{"internal/wire/frame"}, "a codec is pure: it knows frames and nothing of proxies or faults"},
	{"internal/wire/natswire", []string{"internal/wire/frame"}, "a codec is pure: it knows frames and nothing of proxies or faults"},
	{"internal/wire/amqpwire", []string{"internal/wire/frame"}, "a codec is pure: it knows frames and nothing of proxies or faults"},
	{"internal/wire/kafkawire", []string{"internal/wire/frame"}, "a codec is pure: it knows frames and nothing of proxies or faults"},
	{"internal/wire/sqswire", []string{"internal/wire/frame"}, "a codec is pure: it knows frames and nothing of proxies or faults"},
	{"internal/wire", []string{"faults", "internal/wire/..."}, "the wire makes faults happen; what a target or a history is, it does not know"},
	{"internal/machine", nil, "a machine has room, whatever for"},
	{"internal/proc", nil, "processes are killed without knowing why"},
	{"internal/manifest", nil, "a manifest can be read without the harness that runs it"},
	{"internal/history", nil, "what was observed is plain data"},
	{"properties", []string{"internal/history"}, "a history can be judged without servers, targets or faults"},
	{"targets", []string{"internal/manifest"}, "what is offered of a manifest is a selection of it"},
	{"internal/reference/...", []string{"targets", "internal/reference/..."}, "a reference is a target and nothing more"},
	{"internal/mutants/...", []string{"targets", "internal/reference/..."}, "a mutant is a reference with one bug"},
	{"targets/reference/polling", []string{"targets", "internal/reference/polling"}, "what is offered of the reference is the target alone"},
	{"internal/builtin", []string{"targets", "internal/reference/...", "internal/mutants/..."}, "the list of the targets that come with the harness"},
	{"internal/propose", []string{"internal/manifest", "targets"}, "a proposal is a manifest: what a folder shows, and nothing that was tried"},
	{"docs", nil, "what the command hands out of the documentation"},
	{"internal/whole", nil, "a file is there whole or not at all, whatever is in it"},
	{"harness/scenario", []string{"faults", "internal/manifest", "targets", "internal/whole"}, "a scenario is plain data, and its file is read with the bounds of a manifest"},
	{"internal/engine", []string{"internal/proc"}, "a container is run without knowing what is in it"},
	{"internal/stack/server", []string{"internal/proc", "internal/engine"}, "what servers have in common knows none of them"},
	{"internal/stack/broker", nil, "what a broker gives a job is said without any broker"},
	{"internal/stack/natsbroker", []string{"internal/proc", "internal/engine", "internal/stack/broker", "internal/stack/server"}, "a broker knows no target and no other broker"},
	{"internal/stack/amqpheader", nil, "what a message says of itself needs no server"},
	{"internal/stack/rabbitbroker", []string{"internal/proc", "internal/engine", "internal/stack/broker", "internal/stack/server", "internal/stack/amqpheader"}, "a broker knows no target and no other broker"},
	{"internal/stack/java", []string{"internal/proc", "internal/stack/server"}, "what is fetched and kept for servers on Java knows none of them"},
	{"internal/stack/kafkabroker", []string{"internal/proc", "internal/engine", "internal/stack/broker", "internal/stack/java", "internal/stack/server"}, "a broker knows no target and no other broker"},
	{"internal/stack/sqsbroker", []string{"internal/proc", "internal/stack/broker", "internal/stack/java", "internal/stack/server"}, "a broker knows no target and no other broker"},
	{"internal/stack", []string{"internal/proc", "internal/engine", "internal/stack/..."}, "servers know no target: they are processes with ledgers"},
	{"internal/roles", []string{"internal/manifest", "targets", "internal/stack/amqpheader"}, "the harness's own app and consumer play a manifest's part"},
	{"internal/trial", []string{"faults", "properties", "internal/history", "internal/manifest", "targets", "internal/proc", "internal/wire/...", "internal/engine", "harness/scenario", "internal/stack/...", "internal/roles"}, "a trial brings the leaves together, and judges nothing"},
	{"internal/diagnosis", []string{"properties", "internal/history", "internal/manifest", "targets"}, "what a trial showed is told from its history and the manifest alone"},
	{"internal/plan", []string{"faults", "properties", "internal/history", "harness/scenario"}, "which trials are worth executing follows from histories alone"},
	{"internal/story", []string{"faults", "properties", "internal/history"}, "a story is read off a history, and judges nothing"},
	{"internal/report", []string{"properties", "internal/story", "harness/scenario"}, "a report shows results, whoever made them"},
	{"internal/triage", []string{"faults", "properties", "targets", "harness/scenario", "internal/report", "internal/plan", "internal/story", "internal/trial", "internal/whole"}, "an inquiry is handed a job, and knows no server and no sweep"},
	{"internal/known", []string{"properties", "internal/manifest", "internal/report", "internal/story", "internal/whole"}, "the list of known failures is held against a result, after the run"},
	{"internal/testbinary", nil, "how the tests are built once more is no matter of what they test"},
	{"harness", []string{"faults", "properties", "targets", "harness/...", "internal/..."}, "the two doors"},
	{"docs/brokertable", []string{"internal/report", "properties"}, "the table of docs/brokers.md is written from the reports alone"},
	{"targets/thirdparty/table", []string{"internal/report"}, "the table of third-party targets is written from the reports alone"},
	{"docs/examples/...", []string{"harness", "targets/..."}, "an example is a user: it sees the doors and what a target is"},
	{"cmd/outboxtest", []string{"harness/...", "properties", "targets", "faults", "docs", "internal/..."}, "the command line parses, calls the harness, and prints"},
}

func matches(pattern, room string) bool {
	if prefix, ok := strings.CutSuffix(pattern, "/..."); ok {
		return room == prefix || strings.HasPrefix(room, prefix+"/")
	}
	return room == pattern
}

// lookAtEverything has go test know what this test depends on: without it a
// result from before a change would be taken from its cache.
func lookAtEverything(t *testing.T) {
	t.Helper()
	err := filepath.WalkDir(".", func(_ string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && strings.HasPrefix(d.Name(), ".") && d.Name() != "." {
			return filepath.SkipDir
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestArrowsPointOneWay(t *testing.T) {
	lookAtEverything(t)
	var stdout strings.Builder
	cmd := exec.Command("go", "list", "-json=ImportPath,Imports", "./...")
	cmd.Stdout = &stdout
	cmd.Stderr = &strings.Builder{}
	if err := cmd.Run(); err != nil {
		t.Fatalf("list our packages: %v\n%s", err, cmd.Stderr)
	}
	rooms := 0
	for decoder := json.NewDecoder(strings.NewReader(stdout.String())); ; {
		var p struct {
			ImportPath string
			Imports    []string
		}
		if err := decoder.Decode(&p); err == io.EOF {
			break
		} else if err != nil {
			t.Fatalf("read the list of our packages: %v", err)
		}
		room := strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, module), "/")
		if room == "" {
			continue
		}
		rooms++
		may, reason := allowed(room)
		for _, i := range p.Imports {
			other, ours := strings.CutPrefix(i, module+"/")
			if !ours {
				if i == "testing" && room != "harness" {
					t.Errorf("%s imports testing: only the door for go test does", room)
				}
				continue
			}
			if !permits(may, other) {
				t.Errorf("%s imports %s, which it may not: %s", room, other, reason)
			}
		}
	}
	if rooms < 10 {
		t.Fatalf("only %d packages were looked at: the list is not the whole house", rooms)
	}
}

func allowed(room string) (may []string, reason string) {
	for _, a := range arrows {
		if matches(a.room, room) {
			return a.may, a.reason
		}
	}
	return nil, "it has no line in arrows, so it may import nothing of ours"
}

func permits(may []string, room string) bool {
	for _, m := range may {
		if matches(m, room) {
			return true
		}
	}
	return false
}
