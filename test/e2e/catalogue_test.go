package e2e

import (
	"cmp"
	"maps"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/spec/brokers"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// pairSetup says how to run the mutant and the twin of one row. The zero value fits a row whose
// mutant loses an event on NATS, with one order.
type pairSetup struct {
	violates string                // the rule that the mutant breaks
	vary     func(*targets.Target) // applied to both targets
	broker   brokers.Kind
	orders   int
	// role and points select the cells that meet the mutant's bug, so that the test need not run all cells of the row.
	role   faults.Role
	points string
	// rounds is how often the mutant gets the cells, if timing decides which message a cell delays.
	rounds int
	// usesCellsOfTwin is for a mutant whose bug is a race, which a busy machine can show in the recorded run already.
	usesCellsOfTwin bool
}

func pairSetups() map[string]pairSetup {
	reaper := pairSetup{role: faults.Relay, vary: func(target *targets.Target) {
		addSchema(leaseSchema)(target)
		target.Drain.Seconds = 0.5
	}}
	return map[string]pairSetup{
		plan.RunConcurrentOrders: {violates: properties.NoGhostEvent},
		"broker-outage":          {vary: addSchema(pausesSchema)},
		"waiting-event-outage":   {violates: properties.NoStall},
		"relay-postgres-outage":  reaper,
		"claim-outage":           reaper,
		"consumer-outage":        {violates: properties.AppliedOnce},
		"long-consumer-outage":   {violates: properties.AppliedOnce},
		"regrouped-batch":        {violates: properties.AppliedOnce, orders: 3},
		"held-backlog":           {violates: properties.AppliedOnce, orders: 3, rounds: 10},
		"expired-claim":          {violates: properties.AppliedOnce},
		"slow-publish":           {broker: brokers.Kafka},
		"slow-route":             {usesCellsOfTwin: true},
		"slow-effect":            {violates: properties.AppliedOnce, orders: 3, rounds: 10},
		"long-transaction":       {vary: addSchema(lookBackSchema)},
		"lingering-session":      {violates: properties.NoStall, points: "relay.0/"},
		"pause":                  {violates: properties.AppliedOnce, vary: withTwoLeasingConsumers, points: `insert effects" #1 before`},
		"pause-one-relay":        {violates: properties.PerCustomerOrder, vary: withTwoOrderedRelays, points: `relay.*/broker "publish" #1 before`},
		"stop":                   {points: `"publish" #1 before`},
		"stop-at-work":           {role: faults.Relay},
		"silence":                {violates: properties.SurvivesSilentConnections, points: `relay.0/postgres "update outbox"`},
	}
}

func withTwoLeasingConsumers(target *targets.Target) {
	addSchema(claimSchema)(target)
	consumer := *target.Consumer
	consumer.Replicas = 2
	target.Consumer, target.Drain.Seconds = &consumer, 1
}

func withTwoOrderedRelays(target *targets.Target) {
	addSchema(leaseSchema)(target)
	target.Relay.Replicas, target.Claims = 2, []string{properties.PerCustomerOrder}
}

// Each row of the catalogue fails its mutant and passes its twin.
func TestCatalogue(t *testing.T) {
	t.Parallel()
	for _, row := range plan.Catalogue() {
		// The other rows are further races, outages and slow messages.
		if leftToWhole(row.Name, "overlap", "together", "stop", "pause", "lingering-session") {
			continue
		}
		t.Run(row.Name, func(t *testing.T) {
			setup := pairSetups()[row.Name]
			if slices.Contains([]string{"long-broker-outage", "long-consumer-outage"}, row.Name) && runtime.GOOS != "linux" {
				t.Skip("only Linux has the clock that skips")
			}
			open := borrowSession
			if setup.broker != "" {
				open = func(t *testing.T) *harness.Session { return sessionOnBroker(t, string(setup.broker)) }
			}
			s := open(t)

			r, scenarios := scenariosOfRow(t, s, row, row.Twin, setup)
			for _, sc := range scenarios {
				result, err := r.try(t.Context(), 0, sc)
				wantViolated(t, result, err)
			}

			if row.Name == "silence" && runtime.GOOS != "linux" {
				return // only Linux can keep a connection silent
			}
			want := cmp.Or(setup.violates, properties.NoLostEvent)
			if setup.usesCellsOfTwin {
				r = preparePairRun(t, s, row.Mutant, setup)
			} else {
				r, scenarios = scenariosOfRow(t, s, row, row.Mutant, setup)
			}
			for _, sc := range slices.Repeat(scenarios, max(1, setup.rounds)) {
				// The short waits of a replay are enough here. A full proof takes up to a minute.
				result, err := r.recheck(t.Context(), 0, sc)
				if err != nil {
					t.Fatal(err)
				}
				if result.AllFaultsFired() && triage.Violates(result.Judgement, want) {
					return
				}
				t.Logf("%v: %s\n%s", sc.Faults, result.Judgement.Verdict, judgementText(result))
			}
			t.Errorf("%s never violates %s", row.Mutant, want)
		})
	}
}

// A setup for a row that was renamed would be ignored without this test.
func TestEachSetupBelongsToARow(t *testing.T) {
	for name := range pairSetups() {
		if !slices.ContainsFunc(plan.Catalogue(), func(row plan.Row) bool { return row.Name == name }) {
			t.Errorf("the catalogue has no row %q", name)
		}
	}
}

func preparePairRun(t *testing.T, s *harness.Session, name string, setup pairSetup) *run {
	t.Helper()
	target := pairTarget(t, name)
	if setup.vary != nil {
		setup.vary(&target)
	}
	r := prepareRun(t, s, target)
	r.Options.Orders, r.Options.PointFilter = max(1, setup.orders), setup.points
	return r
}

// scenariosOfRow returns a run of the named target, and the scenarios that the row plans for it.
func scenariosOfRow(t *testing.T, s *harness.Session, row plan.Row, name string, setup pairSetup) (r *run, scenarios []scenario.Scenario) {
	t.Helper()
	r = preparePairRun(t, s, name, setup)
	for _, faultFree := range plan.Runs(sweep.TargetShape(r.Target, r.Options.Orders)) {
		if faultFree.Name == row.Name {
			return r, []scenario.Scenario{faultFree.Scenario}
		}
	}
	var runs []string
	for _, injection := range row.Faults {
		runs = append(runs, injection.Run)
	}
	recordUntil(t, r, runs...)
	cells, err := r.Plan(t.Context())
	for _, c := range cells {
		if c.CatalogueRowName == row.Name && (setup.role == "" || c.Fault.At.Link.Is(setup.role)) {
			scenarios = append(scenarios, c.Scenario)
		}
	}
	if err != nil || len(scenarios) == 0 {
		t.Fatalf("the row has no cell for %s: %v", name, err)
	}
	return r, scenarios
}

// pairTarget finds a mutant or a twin among the built-in targets and those of these tests.
func pairTarget(t *testing.T, name string) targets.Target {
	t.Helper()
	switch name {
	case "relay-retries-for-minutes":
		return slowRelay(t, map[string]string{"PAUSE": "30", "TRIES": "8"})
	case "relay-retries-for-ever":
		return slowRelay(t, map[string]string{"PAUSE": "30"})
	case "worker-retries-for-minutes":
		return batchWorker(t, map[string]string{"TRIES": "10"})
	case "worker-remembers-its-batches":
		return batchWorker(t, map[string]string{"REMEMBERS": "batches"})
	case "reader-takes-back-one", "reader-takes-back-all":
		return batchWorker(t, map[string]string{"TAKES_BACK": strings.TrimPrefix(name, "reader-takes-back-")})
	case "worker-retries-for-ever", "worker-remembers-its-events":
		return batchWorker(t, nil)
	case "app-creates-its-counter":
		return counterApp(t, "true")
	case "app-skips-a-locked-counter":
		return counterApp(t, "pg_try_advisory_xact_lock(1)")
	}
	if b, ok := builtin.Find(name); ok {
		return b.Target
	}
	return variation(t, name)
}

// counterApp numbers its events by a counter row. An order creates that row if the SQL condition holds.
func counterApp(t *testing.T, condition string) targets.Target {
	target := reference(t)
	addSchema(`CREATE TABLE counter (id int PRIMARY KEY, n int)`)(&target)
	useSQLApp(&target, `INSERT INTO orders (ref, customer) VALUES ('{{.Order}}', '{{.Customer}}')`,
		`INSERT INTO counter SELECT 1, 0 WHERE `+condition+` ON CONFLICT DO NOTHING`,
		`WITH c AS (UPDATE counter SET n = n + 1 RETURNING n)
			INSERT INTO outbox (event_id, payload) SELECT 'e-' || n, json_build_object('order', '{{.Order}}') FROM c`)
	return target
}

// slowRelay returns a target in Python that polls once a minute, and sleeps for five minutes after a failed publish.
func slowRelay(t *testing.T, env map[string]string) targets.Target {
	t.Helper()
	target, err := targets.Load("testdata/slow/manifest.yaml")
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(target.Relay.Env, env)
	return target
}

// batchWorker returns a target in Python whose consumer takes batches from a Redis stream.
func batchWorker(t *testing.T, env map[string]string) targets.Target {
	t.Helper()
	target, err := targets.Load("testdata/batches/manifest.yaml")
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(target.Consumer.Env, env)
	return target
}
