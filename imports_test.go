// Package outboxtest_test holds the tests of the repository as a whole.
package outboxtest_test

import (
	"encoding/json"
	"io"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/outboxtest/outboxtest"

// sharedVocabulary lists the packages that every package may import. They import only what their own rule lists.
const sharedVocabulary = "faults internal/label internal/brokers internal/loss"

// importRules says which of our packages each package may import, and why. The first matching rule
// counts, and a trailing /... matches a package and all below it. A package without a rule may
// import only the shared vocabulary.
var importRules = []struct{ importer, allowed, reason string }{
	{"faults", "", "faults are plain data that every package shares"},
	{"internal/label", "", "labels are plain data that every package shares"},
	{"internal/brokers", "faults", "the facts about a broker need no server and no client library"},
	{"internal/loss", "", "a loss is plain data that the servers report and a history records"},
	{"internal/history", "", "a history is plain data"},
	{"internal/history/...", "internal/history", "these packages each compute one thing from a history"},
	{"internal/timespent", "internal/history", "the time of a trial is divided by its history alone"},
	{"internal/outlook", "internal/history/...", "the outlook follows from a history alone, without a clock or a server"},
	{"internal/outboxrow", "internal/history", "a row is compared with its event without a server"},

	{"harness", "properties targets harness/... internal/...", "harness is the public API, and only hands work to the internal packages"},
	{"harness/scenario", "internal/faultfile internal/manifest/... internal/whole", "a scenario is plain data, and its file has the same limits as a manifest"},
	{"properties/...", "internal/history/... internal/outlook properties/internal/...", "a history can be judged without servers or targets"},
	{"targets", "internal/manifest", "targets is the public part of the manifest"},
	{"targets/reference/polling", "targets internal/reference/polling", "only the reference's target is public"},
	{"cmd/outboxtest", "harness/... properties targets docs internal/...", "the command parses flags, calls the harness, and prints"},
	{"internal/cli/...", "harness properties targets internal/cli/... internal/report internal/known internal/whole", "the parts of the command start no server themselves"},

	{"internal/plan/...", "harness/scenario internal/history/... internal/plan/traffic", "cells follow from recorded histories alone"},
	{"internal/incident", "harness/scenario internal/faultfile internal/manifest/... internal/plan", "an incident is fitted to a recording, and its caller executes it"},
	{"internal/shrink", "harness/scenario properties internal/history internal/plan/traffic", "shrinking proposes scenarios, and its caller executes them"},
	{"internal/sweep", "harness/scenario properties targets internal/history internal/incident internal/plan internal/trial internal/triage internal/story internal/timespent internal/report internal/diagnosis internal/doctor/symptom internal/parallel internal/whole", "a sweep is given its jobs, and starts no server"},
	{"internal/triage", "harness/scenario properties internal/history internal/shrink internal/trial internal/story internal/report internal/parallel internal/whole", "triage is given an executor, and knows no server and no sweep"},
	{"internal/session", "targets internal/debezium internal/manifest internal/sweep internal/trial internal/stack/... internal/engine internal/isolate internal/proc internal/roles internal/machine internal/wire internal/doctor/symptom internal/parallel", "a session owns servers and builds, and plans nothing"},
	{"internal/doctor/symptom", "properties targets internal/history internal/trial internal/diagnosis internal/logcause", "it only converts what a trial reports into the input of a diagnosis"},
	{"internal/doctor", "harness/scenario properties targets internal/history internal/outlook internal/proc internal/plan internal/session internal/sweep internal/trial internal/diagnosis internal/doctor/symptom internal/report internal/watch internal/watch/draft", "the doctor executes trials as a sweep does"},
	{"internal/diagnosis", "properties targets internal/history internal/manifest/... internal/brokerkey", "a diagnosis follows from a history and the manifest alone"},
	{"internal/logcause", "", "the cause of a failure is read from the text of a log alone"},
	{"internal/brokerkey", "internal/manifest internal/manifest/yamlfile internal/wire internal/wire/frame", "the key broker follows from what the proxies saw"},
	{"internal/story", "properties internal/history/...", "a story is read from a history, and judges nothing"},
	{"internal/report", "properties internal/history internal/story", "a report shows results, wherever they come from"},
	{"internal/known", "properties internal/manifest/yamlfile internal/report internal/story internal/whole", "known failures are compared with a result after the run"},

	{"internal/trial/ports", "", "free ports are found without knowing their use"},
	{"internal/trial/uptime", "", "it knows when a server is away, and not what is asked of the server"},
	{"internal/trial/sqlfile", "", "a schema file is read without a server"},
	{"internal/trial/wait", "", "a wait knows nothing of what it waits for"},
	{"internal/trial/naming", "", "a row is attributed to a call without a server"},
	{"internal/payload", "internal/manifest/... internal/protofile", "a body is decoded without knowing where it came from"},
	{"internal/grpccall", "internal/protofile", "a gRPC method is called without knowing what it is for"},
	{"internal/trial/switchboard", "internal/proc", "a connection finds its instance without knowing a proxy or a protocol"},
	{"internal/trial/receiver", "internal/stack/broker internal/wire/...", "a consumer is called without knowing how it is started"},
	{"internal/trial/target", "harness/scenario properties targets internal/debezium internal/grpccall internal/history internal/manifest internal/proc internal/engine internal/roles internal/isolate/... internal/stack/... internal/wire/... internal/trial/ports internal/trial/receiver internal/trial/switchboard internal/trial/sqlfile internal/trial/wait internal/logcause", "the target's processes know no other part of a trial"},
	{"internal/trial/recorder", "properties internal/history/... internal/outlook internal/manifest internal/stack/broker internal/wire/... internal/trial/wait", "the recorder only writes down what the other parts report"},
	{"internal/trial/nemesis", "properties internal/history/... internal/outlook internal/wire internal/stack/... internal/trial/recorder internal/trial/target internal/trial/uptime internal/trial/wait", "the nemesis injects faults, and reads no ledger"},
	{"internal/trial", "harness/scenario properties targets internal/payload internal/history internal/outlook internal/manifest internal/proc internal/engine internal/stack/... internal/wire internal/trial/...", "a trial calls its parts in order, and judges nothing"},
	{"internal/trial/...", "harness/scenario properties internal/history internal/outlook internal/outboxrow internal/manifest internal/stack/... internal/wire/... internal/trial/... internal/brokerkey", "the parts of a trial know no plan and no report"},

	{"internal/wire/frame", "", "the codecs and the proxy meet here without knowing each other"},
	{"internal/wire", "internal/wire/frame", "the proxy injects faults, and knows no target, no history and no protocol"},
	{"internal/wire/wiretest", "internal/wire internal/wire/frame", "the tests of all brokers drive a codec or a proxy in the same way"},
	{"internal/wire/...", "internal/wire/frame internal/wire/http1", "a codec is pure, and knows no proxy"},
	{"internal/stack", "internal/proc internal/engine internal/stack/...", "servers know no target"},
	{"internal/stack/driver", "internal/stack/...", "this is the one table that binds each kind of broker to its package"},
	{"internal/stack/postgres", "internal/proc internal/engine internal/stack/server internal/stack/demoted", "PostgreSQL knows no target and no other server"},
	{"internal/stack/...", "internal/proc internal/engine internal/wire/... internal/stack/server internal/stack/broker internal/stack/java internal/stack/amqpheader internal/logcause", "a server knows no target and no other server"},
	{"internal/isolate", "internal/proc", "a namespace hands over its connections without knowing a proxy or a target"},
	{"internal/debezium", "internal/manifest/... internal/proc internal/roles internal/stack/...", "a Kafka Connect worker is started without knowing a trial"},
	{"internal/engine", "internal/proc", "a container is run without knowing what is in it"},
	{"internal/roles", "targets internal/payload internal/manifest internal/stack/broker internal/stack/driver", "the built-in app and consumer play the roles that a manifest leaves out"},

	{"internal/manifest/...", "internal/manifest/...", "a manifest can be read without the harness"},
	{"internal/watch/draft", "internal/manifest/...", "a draft is written from a manifest and its notes alone"},
	{"internal/watch/request", "internal/manifest", "a request is read from its text alone"},
	{"internal/watch/hints", "internal/manifest/...", "hints come from the files of a folder alone"},
	{"internal/watch", "harness/scenario properties targets internal/history internal/outlook internal/outboxrow internal/manifest internal/manifest/yamlfile internal/isolate internal/diagnosis internal/doctor/symptom internal/session internal/trial/... internal/stack/postgres internal/wire internal/brokerkey internal/watch/...", "a service is watched in a live trial, which is never judged"},
	{"internal/watch/infer", "internal/manifest/... internal/outboxrow", "the keys follow from rows and messages alone"},
	{"internal/reference/...", "targets internal/reference/...", "a reference is an ordinary target"},
	{"internal/mutants/...", "targets internal/reference/...", "a mutant is a reference with one bug"},
	{"internal/builtin", "targets internal/manifest internal/reference/... internal/mutants/...", "it only lists the built-in targets"},
	{"docs/brokertable", "properties internal/report", "the table in docs/brokers.md is written from results alone"},
	{"targets/thirdparty/table", "properties harness/scenario internal/report internal/story internal/whole", "the tables of third-party targets and of recall are written from the files of runs alone"},
	{"docs/examples/...", "harness targets/...", "an example uses only the public API"},
}

func matches(pattern, pkg string) bool {
	if prefix, ok := strings.CutSuffix(pattern, "/..."); ok {
		return pkg == prefix || strings.HasPrefix(pkg, prefix+"/")
	}
	return pkg == pattern
}

// dependOnAllFolders makes the test depend on every folder. Without it, go test
// would reuse a cached result from before a change.
func dependOnAllFolders(t *testing.T) {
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

func TestPackagesImportOnlyWhatTheyMay(t *testing.T) {
	dependOnAllFolders(t)
	var stdout strings.Builder
	cmd := exec.Command("go", "list", "-json=ImportPath,Imports", "./...")
	cmd.Stdout = &stdout
	cmd.Stderr = &strings.Builder{}
	if err := cmd.Run(); err != nil {
		t.Fatalf("list our packages: %v\n%s", err, cmd.Stderr)
	}
	checked := 0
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
		pkg := strings.TrimPrefix(strings.TrimPrefix(p.ImportPath, module), "/")
		if pkg == "" {
			continue
		}
		checked++
		allowed, reason := ruleFor(pkg)
		for _, i := range p.Imports {
			other, ours := strings.CutPrefix(i, module+"/")
			if !ours {
				if i == "testing" && pkg != "harness" {
					t.Errorf("%s imports testing: only harness.Test needs it", pkg)
				}
				continue
			}
			if !slices.ContainsFunc(allowed, func(pattern string) bool { return matches(pattern, other) }) {
				t.Errorf("%s imports %s, which it may not: %s", pkg, other, reason)
			}
		}
	}
	if checked < 10 {
		t.Fatalf("only %d packages were checked, so the list is incomplete", checked)
	}
}

func ruleFor(importer string) (allowed []string, reason string) {
	allowed, reason = strings.Fields(sharedVocabulary), "it has no line in importRules"
	if slices.Contains(allowed, importer) {
		allowed = nil
	}
	for _, rule := range importRules {
		if matches(rule.importer, importer) {
			return append(allowed, strings.Fields(rule.allowed)...), rule.reason
		}
	}
	return allowed, reason
}
