package e2e

import (
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/roles"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// wantPass executes a scenario once, which has to pass.
func wantPass(t *testing.T, s *harness.Session, target targets.Target, text string) triage.Trial {
	t.Helper()
	v := runTrials(t, s, target, parseScenario(t, text), 1)[0]
	if v.Judgement.Verdict != properties.Pass {
		t.Fatalf("the verdict is %s, want pass: %s", v.Judgement.Verdict, judgementText(v))
	}
	return v
}

// wantTargetError checks that err is a TargetError that contains each of the words.
func wantTargetError(t *testing.T, err error, words ...string) {
	t.Helper()
	if _, ok := errors.AsType[*trial.TargetError](err); !ok {
		t.Fatalf("got %v", err)
	}
	for _, word := range words {
		if !strings.Contains(err.Error(), word) {
			t.Errorf("the message lacks %q: %v", word, err)
		}
	}
}

// This relay reads its addresses from a file and listens on its port. The harness checks its readiness there after
// every start.
func TestARelayWithAFileAPortAndReadiness(t *testing.T) {
	s := borrowSession(t)
	// An earlier test may have made files that last as long as the session, such as a dump or a certificate.
	filesPattern := filepath.Join(serversOf(s).Dir, "files-*", "*")
	earlier, err := filepath.Glob(filesPattern)
	if err != nil {
		t.Fatal(err)
	}
	target := variation(t, "relay-by-file")
	target.Relay.Env = map[string]string{targets.EnvPostgresURL: "postgres://nowhere", filesVariable: "{{.Files}}"}
	target.Relay.Files = map[string]string{"conf/relay.properties": "url={{.Postgres.URL}}\n"}
	target.Relay.Ready = targets.Ready{Get: "/healthz"}
	v := wantPass(t, s, target, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 unanswered`, "kill")))

	ready, called := 0, false
	for _, e := range v.History {
		switch {
		case e.Kind == properties.KindCall:
			called = true
			if ready == 0 {
				t.Error("an order is placed before the relay is ready")
			}
		case e.Process != nil && e.Process.Instance == "relay.0" && e.Process.What == "ready":
			ready++
		}
	}
	if ready != 2 || !called {
		t.Errorf("the relay was ready %d times, want once after each of its two starts", ready)
	}
	log, err := os.ReadFile(filepath.Join(v.LogsDir, "relay.0.log"))
	if err != nil || !strings.Contains(string(log), "the database is postgres://") {
		t.Errorf("the relay's log is %q: %v", log, err)
	}
	if _, password := serversOf(s).Stacks[0].Database.Credentials(); strings.Contains(string(log), password) {
		t.Error("the relay's log contains the password")
	}
	left, err := filepath.Glob(filesPattern)
	left = slices.DeleteFunc(left, func(path string) bool { return slices.Contains(earlier, path) })
	if err != nil || len(left) > 0 {
		t.Errorf("left behind: %q, %v", left, err)
	}
}

// startedTwice is a committed query that finds orders only where the app has been started
// more than once: in the template, and in the trial.
const startedTwice = `SELECT ref, id FROM orders WHERE (SELECT count(*) FROM starts) > 1`

func TestSchemaByApp(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "app-makes-its-schema")
	target.SchemaSQL, target.Schema = nil, targets.Schema{ByApp: true}
	// Two streams cannot have the same subjects.
	target.Broker.Topics = []string{"acceptance.*"}
	target.Committed = startedTwice
	target.App.Ready = targets.Ready{Log: "^the tables are there$"}
	for range 2 { // the second trial shows that the template's slots were dropped
		wantPass(t, s, target, oneOrder)
	}
	// The harness's built-in consumer still gets its tables.
	target.Consumer, target.Go = nil, maps.Clone(target.Go)
	delete(target.Go, targets.RoleConsumer)
	wantPass(t, s, target, oneOrder)
}

func TestMigrationCommand(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "app-makes-its-schema")
	target.SchemaSQL = []string{"CREATE TABLE before (id int)"}
	target.Committed = startedTwice + ` AND (SELECT count(*) FROM before) = 0`
	target.Schema.Run = []string{serversOf(s).Options.HarnessBinary}
	target.Schema.Env = map[string]string{
		roles.RoleEnvVar: roles.RoleEnvValue(target.Name, targets.RoleApp), schemaVariable: "{{.Postgres.Database}}",
	}
	wantPass(t, s, target, oneOrder)

	target.Schema.Run = []string{"sh", "-c", `echo "at {{.Postgres.URL}}"; echo no such column >&2; exit 4`}
	_, err := newRun(t, s, target.WithDefaults())
	_, password := serversOf(s).Stacks[0].Database.Credentials()
	wantTargetError(t, err, "schema.run (sh -c ", "exited with status 4", "no such column", "at postgres://")
	if err != nil && strings.Contains(err.Error(), password) {
		t.Errorf("the message contains the password: %v", err)
	}
}
