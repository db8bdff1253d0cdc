package e2e

import (
	"fmt"
	"maps"
	"net"
	"net/url"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// vacuousTargets are targets whose fault-free run shows too little for a verdict. Each would pass a harness that only
// looks for violations.
var vacuousTargets = []struct {
	name string
	// variation names the target; empty is polling.
	variation string
	vary      func(*targets.Target, *harness.Session)
	// why lists texts that the reasons for the unknown verdict must contain.
	why []string
}{
	{"the committed query returns nothing", "", func(t *targets.Target, _ *harness.Session) { t.Committed = `SELECT ref, id FROM orders WHERE false` },
		[]string{"the committed ledger is empty", "committed query"}},
	{"the committed query returns another column", "", func(t *targets.Target, _ *harness.Session) { t.Committed = `SELECT customer FROM orders` },
		[]string{"o1 was answered ok, but the committed query never found it: the query is wrong, the app answers before it commits, or the row was deleted before it could be read"}},
	{"the committed query returns its columns the wrong way round", "", func(t *targets.Target, _ *harness.Session) { t.Committed = `SELECT id, ref FROM orders` },
		[]string{"o1 was answered ok, but the committed query never found it: the query is wrong, the app answers before it commits, or the row was deleted before it could be read"}},
	{"the order rule looks for another field", "", func(t *targets.Target, _ *harness.Session) { t.Event.Order = "body:$.ref" },
		[]string{"could not be read", "looked for body:$.ref"}},
	{"the id rule looks for another header", "", func(t *targets.Target, _ *harness.Session) { t.Event.ID = "header:Event-Identifier" },
		[]string{"looked for header:Event-Identifier"}},
	{"the id rule finds what other events have too", "", func(t *targets.Target, _ *harness.Session) { t.Event.ID = "body:$.customer" },
		[]string{"the manifest's id rule"}},
	{"no message is an event", "", func(t *targets.Target, _ *harness.Session) { t.Event.When = "body:$.type == Order" },
		[]string{"event.when in the manifest excludes all"}},
	{"the relay connects to Postgres past its proxy", "", func(t *targets.Target, s *harness.Session) {
		t.Relay.Env = map[string]string{targets.EnvPostgresURL: directPostgres(s)}
	}, []string{"went past the proxies", "nothing passed between the relay and the postgres proxy"}},
	{"the relay connects to the broker past its proxy", "", func(t *targets.Target, s *harness.Session) {
		t.Relay.Env = map[string]string{targets.EnvBrokerURL: directBroker(s)}
	}, []string{"went past the proxies", "nothing passed between the relay and the broker proxy", "was published past the proxies"}},
	{"the app connects to Postgres past its proxy", "", func(t *targets.Target, s *harness.Session) {
		t.App.Env = map[string]string{targets.EnvPostgresURL: directPostgres(s)}
	}, []string{"went past the proxies", "nothing passed between the app and the postgres proxy"}},
	{"the consumer connects to the broker past its proxy", "", func(t *targets.Target, s *harness.Session) {
		t.Consumer.Env = map[string]string{targets.EnvBrokerURL: directBroker(s)}
	}, []string{"went past the proxies", "nothing passed between the consumer and the broker proxy"}},
	{"the app writes past its proxy and is gone before anyone looks", "app-connects-past-the-proxy-for-a-moment", func(t *targets.Target, s *harness.Session) {
		t.App.Env = map[string]string{directVariable: directPostgres(s)}
	}, []string{"past the prox"}},
	{"the relay never runs", "relay-sleeps", nil,
		[]string{"nothing passed between the relay and the postgres proxy", "nothing passed between the relay and the broker proxy"}},
	{"the consumer applies nothing", "consumer-applies-nothing", nil,
		[]string{"kitchen applied nothing", "billing applied nothing"}},
	{"the applied query names other consumers", "", func(t *targets.Target, _ *harness.Session) {
		t.Consumer.Applied = `SELECT event_id, 'the ' || consumer, count(*) FROM effects GROUP BY 1, 2`
	}, []string{`returns the consumer "the kitchen", which the manifest does not list`}},
	{"the applied query finds no effects", "", func(t *targets.Target, _ *harness.Session) {
		t.Consumer.Applied = `SELECT event_id, consumer, count(*) FROM effects WHERE false GROUP BY 1, 2`
	}, []string{"kitchen applied nothing"}},
	{"the applied query returns another id", "", func(t *targets.Target, _ *harness.Session) {
		t.Consumer.Applied = `SELECT order_ref, consumer, count(*) FROM effects GROUP BY 1, 2`
	}, []string{"event ids that are not in the broker's log"}},
}

// directPostgres returns a Postgres URL that bypasses the proxies.
func directPostgres(s *harness.Session) string {
	user, password := serversOf(s).Stacks[0].Database.Credentials()
	return fmt.Sprintf("postgres://%s:%s@%s/{{.Postgres.Database}}?sslmode=disable", user, password, serversOf(s).Stacks[0].Database.Addr())
}

func directBroker(s *harness.Session) string { return serversOf(s).Stacks[0].Broker.URL() }

func TestVacuousPassesAreUnknown(t *testing.T) {
	t.Parallel()
	for _, c := range vacuousTargets {
		if leftToWhole(c.name, "the committed query returns nothing", "the applied query returns another id", "no message is an event",
			"the relay connects to the broker past its proxy", "the app connects to Postgres past its proxy") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			s := borrowSession(t)
			target := reference(t)
			if c.variation != "" {
				target = variation(t, c.variation)
			}
			if c.vary != nil {
				consumer := *target.Consumer
				target.Consumer = &consumer
				// The session may still have the broker of its last test, whose address would be gone in the trial.
				if err := serversOf(s).EnsureServersFor(t.Context(), target); err != nil {
					t.Fatal(err)
				}
				c.vary(&target, s)
			}
			sc := parseScenario(t, "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n")
			v := runTrials(t, s, target, sc, 1)[0]
			if v.Judgement.Verdict != properties.UnknownResult {
				t.Errorf("the verdict is %s, want unknown", v.Judgement.Verdict)
			}
			for _, word := range c.why {
				if !strings.Contains(strings.Join(v.UnknownReasons(), "\n"), word) {
					t.Errorf("the message lacks %q", word)
				}
			}
			if t.Failed() {
				t.Log(judgementText(v))
			}
		})
	}
}

// If the fault-free run does not pass, the run ends, because its cells would mean nothing.
func TestARunEndsIfTheFaultFreeRunDoesNotPass(t *testing.T) {
	s := borrowSession(t)
	target := reference(t)
	target.Committed = `SELECT ref, id FROM orders WHERE false`
	options := harness.Options{Out: t.TempDir(), Orders: 1}
	result, err := s.Run(t.Context(), target, options)
	if err != nil {
		t.Fatal(err)
	}
	why := strings.Join(report.UnknownReasons(result), "\n")
	if result.Verdict != properties.UnknownResult || !strings.Contains(why, "what its WHERE excludes") {
		t.Errorf("%s, %s", result.Verdict, why)
	}
	for _, p := range result.Properties {
		if p.Verdict != properties.UnknownResult || len(p.Why) == 0 {
			t.Errorf("%s is %s, because of %q: nothing was judged", p.Name, p.Verdict, p.Why)
		}
	}
	if result.Points.Total != 0 || result.Trials != 1 {
		t.Errorf("%d trials for %d cells: want the run to end after its first trial", result.Trials, result.Points.Total)
	}
}

// A client that dies before it identifies itself to the broker leaves a connection whose id no proxy has seen. The
// broker drops that connection, and it does not count as a bypass.
func TestANamelessConnectionIsNoBypass(t *testing.T) {
	s := borrowSession(t)
	r := prepareRun(t, s, reference(t))
	address, err := url.Parse(directBroker(s))
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", address.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	v, err := r.try(t.Context(), 0, parseScenario(t, oneOrder))
	if err != nil || v.Judgement.Verdict != properties.Pass {
		t.Errorf("%s, %v: %s", v.Judgement.Verdict, err, judgementText(v))
	}
}

// An app that creates missing tables must find the existing tables. PostgreSQL looks first in a schema with the
// user's name, so the harness must not have such a schema.
func TestTheHarnessHidesNoTables(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "app-makes-its-tables")
	target.Consumer = nil // use the built-in consumer, which has its own tables
	target.Go = maps.Clone(target.Go)
	delete(target.Go, targets.RoleConsumer)
	target.Committed = "SELECT ref, id FROM public.orders"
	v := runTrials(t, s, target, parseScenario(t, oneOrder), 1)[0]
	if v.Judgement.Verdict != properties.Pass {
		t.Errorf("%s, want pass:\n%s", v.Judgement.Verdict, judgementText(v))
	}
}
