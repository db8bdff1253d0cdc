//go:build whole

package command

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The examples run on the real libraries and their workers, with the manifests that init writes.
func TestJobQueuesOnRedis(t *testing.T) {
	needsServers(t)
	const manage = ".venv/bin/python manage.py "
	for _, c := range []struct{ example, install, schema, app, relay, worker string }{
		{"bullmq", "npm install --no-audit --no-fund --ignore-scripts", "schema.sql", "node app.js", "node relay.js", "node worker.js"},
		{
			"celery", "python3 -m venv .venv && .venv/bin/pip install -r requirements.txt", manage + "migrate --run-syncdb",
			manage + "runserver --noreload 8080", manage + "relay", ".venv/bin/celery -A shop worker --concurrency 1",
		},
	} {
		t.Run(c.example, func(t *testing.T) {
			dir := installedExample(t, c.example, c.install)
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
			t.Run("direct", func(t *testing.T) {
				if status, stdout := initWith(t, "/direct", "app"); status != 1 || !slices.Contains(strings.Fields(stdout), "(no-outbox-row)") {
					t.Errorf("want the cause no-outbox-row, got the status %d:\n%s", status, stdout)
				}
			})
		})
	}
}

// installedExample copies a folder of docs/examples, and runs the shell command in the copy.
func installedExample(t *testing.T, name, install string) (dir string) {
	t.Helper()
	dir = filepath.Join(t.TempDir(), name)
	cmd := exec.CommandContext(t.Context(), "sh", "-c", `cp -R "$0" "$1" && cd "$1" && `+install, "../../docs/examples/"+name, dir)
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", install, err, output)
	}
	return dir
}
