package e2e

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const shopWithLines = `name: shop
schema: [schema.sql]
broker: {kind: nats}
app:
  start: [python3, service.py]
  env: {PYTHONPATH: vendor, DATABASE_URL: '{{.Database.URL}}', NATS_URL: '{{.Broker.URL}}', ORDERS_SUBJECT: '{{.Topic}}', PORT: '{{.Port}}'}
  place: {http: POST /orders, body: '{"reference": "{{.Order}}", "customer": "ann", "quantity": 1}'}
relay: app
drain: {polls: 3, seconds: 0.5}
committed: SELECT reference, id FROM orders
pending: SELECT count(*) FROM outbox WHERE sent_at IS NULL
event: {order: 'body:$.order', id: 'header:Event-Id'}
`

// relayWithTwoMarks marks on another line after an error than it does in a fault-free trial.
const relayWithTwoMarks = `import os, time
import nats, pg

def run() -> None:
    db = pg.Connection(os.environ["DATABASE_URL"])
    while True:
        for event_id, payload in db.run("SELECT id, payload FROM outbox WHERE sent_at IS NULL"):
            mark = f"UPDATE outbox SET sent_at = now() WHERE id = '{event_id}'"
            try:
                broker = nats.Client(os.environ["NATS_URL"])
                broker.publish(os.environ["ORDERS_SUBJECT"], payload.encode(), headers={"Event-Id": event_id})  # in the try
                db.run(mark)  # in the try
            except Exception:
                db.run(mark)  # in the handler
        time.sleep(0.05)
`

func TestAFailedReplayNamesTheLineOfAnErrorHandler(t *testing.T) {
	s, dir := borrowSession(t), t.TempDir()
	files := map[string]string{"outbox.yaml": shopWithLines, "relay.py": relayWithTwoMarks}
	for _, name := range []string{"service.py", "schema.sql", "vendor/pg.py", "vendor/nats.py"} {
		text, err := os.ReadFile(filepath.Join("../../docs/examples/shop", name))
		if files[name] = string(text); err != nil {
			t.Fatal(err)
		}
	}
	for name, text := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	target, err := targets.Load(filepath.Join(dir, "outbox.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	for moment, want := range map[string]string{
		"before":     "published in the try the app lost its connection before this arrived; marked in the handler",
		"unanswered": "", // the broker has the event, so the replay passes
	} {
		replayed, err := prepareRun(t, s, target).Replay(t.Context(), oneOrderWithFault(t, `cut at app.0/broker "publish" #1 `+moment), 1)
		if got := describePlaces(replayed.Places[properties.NoLostEvent]); err != nil || got != want {
			t.Errorf("%s: got %q, want %q: %v %v", moment, got, want, err, replayed.Why)
		}
	}
}

func oneOrderWithFault(t *testing.T, text string) scenario.Scenario {
	t.Helper()
	fault, err := faults.ParseFault(text)
	if err != nil {
		t.Fatal(err)
	}
	s := parseScenario(t, "workload:\n  - place: {order: o1}\n")
	s.Faults = []faults.Fault{fault}
	return s
}

// describePlaces shows only the comment of a line that has one.
func describePlaces(places []report.Place) string {
	var parts []string
	for _, p := range places {
		line := ""
		if len(p.Lines) > 0 {
			line = p.Lines[0].Text[strings.LastIndex(p.Lines[0].Text, "#")+1:]
		}
		parts = append(parts, strings.TrimSpace(p.Action+" "+strings.TrimSpace(line)+" "+p.Then))
	}
	return strings.Join(parts, "; ")
}
