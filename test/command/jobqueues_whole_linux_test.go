//go:build whole

package command

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/test/internal/turns"
)

// The examples run on the real libraries and their workers, with the manifests that init writes.
func TestJobQueuesOnRedis(t *testing.T) {
	turns.Take(t)
	const manage = ".venv/bin/python manage.py "
	const addTwinWithoutAttempts = `sed -i 's/attempts: 1000/attempts: process.getBuiltinModule("fs").existsSync("broken") ? 1 : 1000/' servers.js`
	for _, c := range []struct{ example, install, schema, app, relay, worker string }{
		{"bullmq", "npm install --no-audit --no-fund --ignore-scripts && " + addTwinWithoutAttempts, "schema.sql", "node app.js", "node relay.js", "node worker.js"},
		{
			"celery", "python3 -m venv .venv && .venv/bin/pip install -r requirements.txt", manage + "migrate --run-syncdb",
			manage + "runserver --noreload 8080", manage + "relay", ".venv/bin/celery -A shop worker --concurrency 1",
		},
	} {
		t.Run(c.example, func(t *testing.T) {
			dir := installedCopy(t, "../../docs/examples/"+c.example, c.install)
			initWith := func(t *testing.T, route, relay string) (status int, stdout string) {
				t.Helper()
				return exitsWith(t, dir, "init", "--force", "--schema", c.schema, "--start", c.app, "--relay", relay, "--consumer", c.worker,
					"--request", "curl localhost:8080"+route+` --json '{"reference":"r1"}'`)
			}
			t.Run("outbox", func(t *testing.T) {
				if status, stdout := initWith(t, "/outbox", c.relay); status != 0 || !strings.Contains(textOf(t, dir+"/outbox.yaml"), "kind: redis") {
					t.Errorf("want a pass on Redis, got the status %d:\n%s", status, stdout)
				}
				const killAfterPop = `kill at consumer.0/broker "deliver" #1 before`
				if status, stdout := exitsWith(t, dir, "replay", killAfterPop, "--target", "outbox.yaml", "--orders", "1"); status != 0 {
					t.Errorf("want the job to survive a worker that dies with it, got the status %d:\n%s", status, stdout)
				}
			})
			if c.example == "bullmq" {
				checkOnlyTheTwinLosesItsJob(t, dir, `cut at consumer.0/postgres "insert invoices" #1 before`, "attempts:")
			}
			t.Run("direct", func(t *testing.T) {
				if status, stdout := initWith(t, "/direct", "app"); status != 1 || !slices.Contains(strings.Fields(stdout), "(no-outbox-row)") {
					t.Errorf("want the cause no-outbox-row, got the status %d:\n%s", status, stdout)
				}
			})
		})
	}
}

// Each library packs and acknowledges its jobs in another way, and init is told nothing about that.
func TestJobQueuesAfterAKilledWorker(t *testing.T) {
	turns.Take(t)
	dir := installedCopy(t, "testdata/jobqueues", "python3 -m venv .venv && .venv/bin/pip install -r requirements.txt")
	for _, c := range []struct {
		name, module, relay, worker string
		// adviceByFault has a word of the report about the broken twin. The correct twin follows that advice.
		adviceByFault map[string]string
	}{
		{"rq", "on_rq", "app", ".venv/bin/rq worker", map[string]string{"kill": "retry=Retry(max=100)."}},
		{"dramatiq", "on_dramatiq", "app", ".venv/bin/dramatiq on_dramatiq -p 1 -t 1", map[string]string{"kill": "(ack-before-effect)"}},
		{"celery", "on_celery", "app", ".venv/bin/celery -A on_celery worker -c 1", map[string]string{
			"kill": "acks_late=True", "kill-child": "reject_on_worker_lost=True.", "cut": "autoretry_for=(Exception,),",
		}},
		{"asynq", "", "go run ./asynq relay", "go run ./asynq worker", map[string]string{"kill": "MaxRetry"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Cleanup(func() { _ = os.Remove(dir + "/outbox.yaml") })
			exitsWith(t, dir, "init", "--no-quick", "--schema", "schema.sql", "--start", ".venv/bin/python parcels.py "+c.module, "--relay", c.relay,
				"--consumer", c.worker, "--request", `curl localhost:8080/parcels --json '{"reference":"r1"}'`)
			if text := textOf(t, dir+"/outbox.yaml"); !strings.Contains(text, "consumer insert labels") {
				t.Fatalf("want the effect on labels:\n%s", text)
			}
			for fault, advice := range c.adviceByFault {
				checkOnlyTheTwinLosesItsJob(t, dir, fault+` at consumer.0/postgres "insert labels" #1 before`, advice)
			}
		})
	}
}

func checkOnlyTheTwinLosesItsJob(t *testing.T, dir, fault, advice string) {
	t.Helper()
	defer func() { _ = os.Remove(dir + "/broken") }()
	replay := []string{"replay", fault, "--target", "outbox.yaml", "--orders", "1", "--jobs", "1"}
	if status, _ := exitsWith(t, dir, replay...); status != 0 {
		t.Errorf("want the job to survive the %s, got the status %d", fault, status)
	}
	if err := os.WriteFile(dir+"/broken", nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if status, stdout := exitsWith(t, dir, replay...); status != 1 || !slices.Contains(strings.Fields(stdout), advice) {
		t.Errorf("want the twin to fail with %s, got the status %d:\n%s", advice, status, stdout)
	}
}

// installedCopy copies a folder, and runs the shell command in the copy.
func installedCopy(t *testing.T, folder, install string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), filepath.Base(folder))
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `cp -R "$0" "$1" && cd "$1" && `+install, folder, dir)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", install, err, output)
	}
	return dir
}
