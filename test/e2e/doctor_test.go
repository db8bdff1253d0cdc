package e2e

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// manifestMistakes are wrong manifests for a correct outbox. Each row names the doctor's step that must fail, and words
// that the step's message, fix or evidence must contain.
var manifestMistakes = []struct {
	name      string
	variation string // names the target; empty is polling
	vary      func(*targets.Target, *harness.Session)
	step      string
	says      []string
}{
	{"a claim that there is not", "", func(t *targets.Target, _ *harness.Session) { t.Name = "" }, diagnosis.Manifest, []string{"name"}},
	{"a build that fails", "", func(t *targets.Target, _ *harness.Session) {
		t.Build = []targets.Command{{Run: []string{"sh", "-c", "echo no such symbol; exit 2"}}}
	}, diagnosis.Build, []string{"build[0]", "exited with status 2", "no such symbol", "by hand"}},
	{"SQL that Postgres does not know", "", func(t *targets.Target, _ *harness.Session) {
		t.SchemaSQL, t.Schema.Files = append(t.SchemaSQL, "-- more\nCREATE TABEL more (id int);"), []string{"schema.sql", "more.sql"}
	}, diagnosis.Schema, []string{"more.sql:2:8", `syntax error at or near "TABEL"`, "correct the SQL"}},
	{"a migration that fails", "", func(t *targets.Target, _ *harness.Session) {
		t.Schema.Run = []string{"sh", "-c", "echo no such column; exit 3"}
	}, diagnosis.Schema, []string{"exited with status 3", "no such column"}},
	{"an app that is not there", "", func(t *targets.Target, _ *harness.Session) {
		t.App.Start = []string{"./no-such-service"}
	}, diagnosis.App, []string{"app.0 does not start", "no-such-service", "app.start"}},
	{"an app that ends at once", "", func(t *targets.Target, _ *harness.Session) {
		t.App.Start = []string{"sh", "-c", "echo no port for me >&2; exit 7"}
	}, diagnosis.App, []string{"exited by itself", "status 7", "no port for me", "until it is killed"}},
	{"an app that is never ready", "", func(t *targets.Target, _ *harness.Session) {
		t.App.Ready, t.App.ReadyWithin = targets.Ready{Get: "/up"}, 0.3
	}, diagnosis.App, []string{"not ready within 300ms", "GET /up", "connection refused", "app.ready"}},
	{"a path that the app does not serve", "app-by-http", func(t *targets.Target, _ *harness.Session) {
		t.App.Place = slices.Clone(t.App.Place)
		t.App.Place[1].HTTP = "POST /order"
	}, diagnosis.Order, []string{"POST /order", "HTTP 404", "the app has no such path"}},
	{"a statement that fails", "", func(t *targets.Target, _ *harness.Session) {
		useSQLApp(t, `INSERT INTO order (ref) VALUES ('{{.Order}}')`)
	}, diagnosis.Order, []string{"the app refused o1", `syntax error at or near "order"`, "app.sql"}},
	{"an app with an address of its own", "", func(t *targets.Target, _ *harness.Session) {
		t.App.Env = map[string]string{targets.EnvPostgresURL: "postgres://127.0.0.1:1/x?connect_timeout=1"}
	}, diagnosis.Order, []string{"the app refused o1", "{{.Database.URL}}"}},
	{"a committed query on another table", "", func(t *targets.Target, _ *harness.Session) {
		t.SchemaSQL = append(t.SchemaSQL, "CREATE TABLE archive (ref text, id int)")
		t.Committed = `SELECT ref, id FROM archive`
	}, diagnosis.Committed, []string{"does not show o1", "reads the table archive", "the app wrote into orders, outbox", "committed returned no row"}},
	{"a committed query of another column", "", func(t *targets.Target, _ *harness.Session) {
		t.Committed = `SELECT customer, id FROM orders`
	}, diagnosis.Committed, []string{"returns 1 row, and none names o1", "committed returned: c1 | 1", manifest.UUID("o1")}},
	{"a committed query that leaves the order out", "", func(t *targets.Target, _ *harness.Session) {
		t.Committed = `SELECT ref, id FROM orders WHERE false`
	}, diagnosis.Committed, []string{"it returns no row", "what its WHERE excludes"}},
	{"a committed query that fails", "", func(t *targets.Target, _ *harness.Session) {
		t.Committed = `SELECT reference FROM orders`
	}, diagnosis.Committed, []string{"the committed query fails", `column "reference" does not exist`, "order's token"}},
	{"an app that writes past its proxy", "app-connects-past-the-proxy-for-a-moment", func(t *targets.Target, s *harness.Session) {
		t.App.Env = map[string]string{directVariable: directPostgres(s)}
	}, diagnosis.Links, []string{"past the prox"}},
	{"a pending query that fails", "", func(t *targets.Target, _ *harness.Session) {
		t.Pending = `SELECT count(*) FROM outbocks`
	}, diagnosis.Pending, []string{"the pending query fails", `relation "outbocks" does not exist`, "one number"}},
	{"a relay that is not there", "", func(t *targets.Target, _ *harness.Session) {
		t.Relay.Start = []string{"./no-such-relay"}
	}, diagnosis.Relay, []string{"relay.0 does not start", "relay.start"}},
	{"a relay that ends at once", "", func(t *targets.Target, _ *harness.Session) {
		t.Relay.Start = []string{"sh", "-c", "echo no broker for me; exit 7"}
	}, diagnosis.Relay, []string{"exited by itself", "no broker for me"}},
	{"a relay that publishes to another subject", "", func(t *targets.Target, _ *harness.Session) {
		t.Relay.Env = map[string]string{targets.EnvTopic: "orders.placed"}
	}, diagnosis.Event, []string{`published to the subject "orders.placed"`, "{{.Topic}}", `topics: ["orders.placed"]`}},
	{"a relay with an address of its own for the database", "", func(t *targets.Target, _ *harness.Session) {
		t.Relay.Env = map[string]string{targets.EnvPostgresURL: "postgres://127.0.0.1:1/x?connect_timeout=1"}
		t.Relay.ReadyWithin = 3
	}, diagnosis.Event, []string{"its proxy", "{{.Database.URL}}", targets.EnvDatabaseURL}},
	{"a relay with an address of its own for the broker", "", func(t *targets.Target, _ *harness.Session) {
		t.Relay.Env = map[string]string{targets.EnvBrokerURL: "nats://127.0.0.1:1"}
	}, diagnosis.Event, []string{"never connected to the broker", "{{.Broker.URL}}"}},
	{"a relay that does nothing", "relay-sleeps", func(t *targets.Target, _ *harness.Session) { t.Relay.ReadyWithin = 1 },
		diagnosis.Event, []string{"seen on neither of its proxies", "still starting", "{{.Database.URL}}", "{{.Broker.URL}}"}},
	{"a relay that is at the servers themselves", "", func(t *targets.Target, s *harness.Session) {
		t.Relay.Env = map[string]string{targets.EnvPostgresURL: directPostgres(s)}
	}, diagnosis.Links, []string{"relay", "went past the proxies: a connection to Postgres", "{{.Database.URL}}"}},
	{"an order rule for another field", "", func(t *targets.Target, _ *harness.Session) {
		t.Event.Order = "body:$.ref"
	}, diagnosis.Understood, []string{"looked for body:$.ref", "the order is at body:$.order", "its body: {"}},
	{"an id rule for another header", "", func(t *targets.Target, _ *harness.Session) {
		t.Event.ID = "header:Event-Identifier"
	}, diagnosis.Understood, []string{"looked for header:Event-Identifier", "header:Event-Id", "its headers: "}},
	{"an order rule that finds something else", "", func(t *targets.Target, _ *harness.Session) {
		t.Event.Order = "body:$.customer"
	}, diagnosis.Understood, []string{`names the order "c1"`, "committed has o1", "the order is at body:$.order"}},
	{"a condition that no message meets", "", func(t *targets.Target, _ *harness.Session) {
		t.Event.When = "body:$.type == Order"
	}, diagnosis.Understood, []string{"excludes all 1 message", "event.when"}},
	{"an applied query that names others", "", func(t *targets.Target, _ *harness.Session) {
		t.Consumer.Applied = `SELECT event_id, 'the ' || consumer, count(*) FROM effects GROUP BY 1, 2`
	}, diagnosis.Applied, []string{`"the kitchen"`, "the applied query returns the consumer", `the manifest names "kitchen", "billing"`, "consumer.names"}},
	{"an applied query that finds nothing", "", func(t *targets.Target, _ *harness.Session) {
		t.Consumer.Applied = `SELECT event_id, consumer, count(*) FROM effects WHERE false GROUP BY 1, 2`
	}, diagnosis.Applied, []string{"no effect of kitchen, billing", "applied returned no row", "the consumer wrote into"}},
	{"an applied query that fails", "", func(t *targets.Target, _ *harness.Session) {
		t.Consumer.Applied = `SELECT event_id, consumer, count(*) FROM effekts GROUP BY 1, 2`
	}, diagnosis.Applied, []string{"the applied query fails", `relation "effekts" does not exist`, "number of effects"}},
	{"an applied query of another id", "", func(t *targets.Target, _ *harness.Session) {
		t.Consumer.Applied = `SELECT order_ref, consumer, count(*) FROM effects GROUP BY 1, 2`
	}, diagnosis.Applied, []string{`returns the event id "o1"`, "header:Event-Id"}},
	{"a consumer that ends at once", "", func(t *targets.Target, _ *harness.Session) {
		t.Consumer.Start = []string{"sh", "-c", "echo no stream for me; exit 7"}
	}, diagnosis.Applied, []string{"consumer.0 exited by itself", "no stream for me"}},
	{"a consumer that applies nothing", "consumer-applies-nothing", nil, diagnosis.Applied, []string{"no effect of kitchen, billing"}},
}

// useSQLApp makes the harness's built-in app write the orders with the given statements.
func useSQLApp(t *targets.Target, statements ...string) {
	t.App = targets.App{SQL: statements}
	delete(t.Go, targets.RoleApp)
}

// wantRunAgrees checks that a run reports the same mistake as the doctor, either in its result or as an error.
func wantRunAgrees(t *testing.T, s *harness.Session, target targets.Target, wrong diagnosis.Step) {
	t.Helper()
	result, err := s.Run(t.Context(), target, harness.Options{Out: t.TempDir()})
	if !wrong.Seen {
		if err == nil || !strings.Contains(normalize(err.Error()), normalize(wrong.What)) {
			t.Errorf("the run ended with %v, want %q", err, wrong.What)
		}
		return
	}
	if err != nil || result.Verdict != properties.UnknownResult || result.Wrong == nil {
		t.Fatalf("the run's verdict is %s, and %v:\n%s", result.Verdict, err, strings.Join(report.UnknownReasons(result), "\n"))
	}
	said := []string{result.Wrong.Step, normalize(result.Wrong.What), normalize(result.Wrong.Mend)}
	if want := []string{wrong.Name, normalize(wrong.What), normalize(wrong.Mend)}; !slices.Equal(said, want) {
		t.Errorf("the run says %q, want %q", said, want)
	}
}

// normalize removes what differs between trials: numbers, ids and stream names. It also removes plurals, because a run
// has more orders than the doctor's trial.
func normalize(text string) string {
	text = regexp.MustCompile(`outboxtest_\w+|[0-9a-f-]*[0-9][0-9a-f-]*`).ReplaceAllString(text, "0")
	return strings.NewReplacer("messages", "message", "rows", "row").Replace(text)
}

// cloneTarget returns a copy of a target whose consumer, roles and schema a test may change.
func cloneTarget(target targets.Target) targets.Target {
	if target.Consumer != nil {
		target.Consumer = new(*target.Consumer)
	}
	roles := map[string]targets.RoleFunc{}
	maps.Copy(roles, target.Go)
	target.Go, target.Operations = roles, maps.Clone(target.Operations)
	target.SchemaSQL = slices.Clone(target.SchemaSQL)
	return target
}

// runDoctor runs the doctor, and checks that the steps it reported on the way match its result.
func runDoctor(t *testing.T, s *harness.Session, target targets.Target) harness.Examination {
	t.Helper()
	// A role with a start command must not also be a Go function.
	for role := range target.Go {
		if len(target.Process(role).Start) > 0 {
			delete(target.Go, role)
		}
	}
	var reported []diagnosis.Step
	out, err := s.Examine(t.Context(), target, harness.Options{Out: t.TempDir(), Orders: 2}, func(step diagnosis.Step) { reported = append(reported, step) })
	if err != nil {
		t.Fatal(err)
	}
	if stepsText(reported) != stepsText(out.Steps) {
		t.Errorf("the reported steps are\n%s\nand the result's steps are\n%s", stepsText(reported), stepsText(out.Steps))
	}
	return out
}

// wantStepsInOrder checks that every step appears once and in order, and that no step is tried after a failed step.
func wantStepsInOrder(t *testing.T, steps []diagnosis.Step, target targets.Target) {
	t.Helper()
	var names []string
	wrong := false
	for _, s := range steps {
		names = append(names, s.Name)
		if wrong && s.State != diagnosis.NotTried {
			t.Errorf("%s is %s after a failed step", s.Name, s.State)
		}
		wrong = wrong || s.State == diagnosis.Wrong
	}
	if want := diagnosis.StepNames(target.Manifest); !slices.Equal(names, want) {
		t.Errorf("the steps are %v, want %v", names, want)
	}
}

func stepsText(steps []diagnosis.Step) string {
	var lines []string
	for _, s := range steps {
		lines = append(lines, s.Name+" "+string(s.State)+": "+s.What)
		if s.Mend != "" {
			lines = append(lines, "  fix: "+s.Mend)
		}
		for _, e := range s.Evidence {
			lines = append(lines, "    "+e)
		}
	}
	return strings.Join(lines, "\n")
}

func relayWithAFile(t *testing.T) targets.Target {
	target := variation(t, "relay-by-file")
	target.Relay.Env = map[string]string{targets.EnvPostgresURL: "postgres://nowhere", filesVariable: "{{.Files}}"}
	target.Relay.Files = map[string]string{"conf/relay.properties": "url={{.Postgres.URL}}\n"}
	target.Relay.Ready = targets.Ready{Get: "/healthz"}
	return target
}

func leasingTarget(t *testing.T) targets.Target {
	target := cloneTarget(variation(t, "relay-leases"))
	addSchema(leaseSchema)(&target)
	return target
}
