package e2e

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// incidentCase is a target in a scenario. Without a violated property, the trial must pass.
type incidentCase struct {
	name, target, schema, scenario string
	violated, cause                string
	// inMakeTest is false for the cases that only "make whole" runs.
	inMakeTest bool
	// check, if set, looks for more in the trial.
	check func(*testing.T, triage.Trial)
}

// stalledOrStuck stands for no-stall or no-lost-event, where it is chance whether a restart helps.
const stalledOrStuck = "stalled or stuck"

func runIncidentCases(t *testing.T, cases []incidentCase) {
	t.Parallel()
	for _, c := range cases {
		if !whole && !c.inMakeTest {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), c.targetWithSchema(t))
			try := r.try
			if c.violated != "" {
				try = r.recheck
			}
			v, err := try(t.Context(), 0, parseScenario(t, c.scenario))
			if c.violated == stalledOrStuck {
				if c.violated = properties.NoLostEvent; slices.Contains(triage.ViolatedProperties(v.Judgement), properties.NoStall) {
					c.violated = properties.NoStall
				}
			}
			if wantViolated(t, v, err, strings.Fields(c.violated)...); t.Failed() {
				return
			}
			if got := firstCause(v); got != c.cause {
				t.Errorf("the cause is %q, want %q:\n%s", got, c.cause, judgementText(v))
			}
			if c.check != nil {
				c.check(t, v)
			}
		})
	}
}

func (c incidentCase) targetWithSchema(t *testing.T) (target targets.Target) {
	if b, isBuiltin := builtin.Find(cmp.Or(c.target, "polling")); isBuiltin {
		target = b.Target
		target.Relay.Replicas = 1
	} else {
		target = variation(t, c.target)
	}
	if c.schema != "" {
		addSchema(c.schema)(&target)
	}
	return target
}

// firstCause returns the name of the cause of the trial's first violation, or "".
func firstCause(v triage.Trial) string {
	for _, r := range v.Judgement.Results {
		if r.Claimed && len(r.Violations) > 0 {
			if cause := story.ExplainViolation(v.History, r.Property, r.Violations[0]).Cause; cause != nil {
				return cause.Name
			}
			break
		}
	}
	return ""
}

// hasRowID returns a check that the committed query has returned exactly this id.
func hasRowID(id string) func(*testing.T, triage.Trial) {
	return func(t *testing.T, v triage.Trial) {
		if !slices.ContainsFunc(v.History, func(e properties.Event) bool {
			return e.Ledger != nil && slices.ContainsFunc(e.Ledger.Committed, func(row properties.Row) bool { return row.ID == id })
		}) {
			t.Errorf("no order has the id %s", id)
		}
	}
}

func TestRolesBehindAPooler(t *testing.T) {
	const (
		relay    = "pooler: [relay]\n" + oneOrder
		allRoles = "pooler: [app, relay, consumer]\n"
		overlap  = oneOrder + "  - overlap: [{order: o2, customer: c1}, {order: o3, customer: c1}]\n"
		// The second of two overlapping orders waits for the first, which the harness has to notice.
		oneAtATime = `CREATE FUNCTION take_turns() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_advisory_xact_lock(1); RETURN NULL; END';
			CREATE TRIGGER take_turns AFTER INSERT ON orders EXECUTE FUNCTION take_turns()`
	)
	allAnsweredOK := func(t *testing.T, v triage.Trial) {
		if slices.ContainsFunc(v.History, func(e properties.Event) bool { return e.Answer != nil && e.Answer.Outcome != properties.OK }) {
			t.Error("an order timed out, so the harness did not see the lock")
		}
	}
	runIncidentCases(t, []incidentCase{
		{name: "polling", scenario: allRoles + withFaults(twoOrders, killAt(`relay.0/postgres "update outbox" #1 unanswered`, "when backends are gone")), inMakeTest: true},
		{name: "orders wait for a lock", schema: oneAtATime, scenario: allRoles + overlap, check: allAnsweredOK},
		{name: "only listens", target: "relay-waits-for-notifications", schema: notifySchema, scenario: relay, violated: properties.NoStall, cause: "listen-behind-pooler", inMakeTest: true},
		{name: "only listens, without a pooler", target: "relay-waits-for-notifications", schema: notifySchema, scenario: twoOrders},
		{name: "listens and polls", target: "relay-listens-and-polls", schema: notifySchema, scenario: relay, inMakeTest: true},
		{name: "a session's lock", target: "relay-locks-its-session", scenario: relay, violated: stalledOrStuck, cause: "session-lock-behind-pooler"},
		{name: "a session's lock, without a pooler", target: "relay-locks-its-session", scenario: twoOrders},
		{name: "a transaction's lock", target: "relay-locks-its-transaction", scenario: relay},
		{name: "another database", target: "relay-looks-for-its-database", scenario: relay},
		{name: "an exit at every start", target: "relay-exits-on-a-lost-statement", scenario: relay, violated: properties.NoLostEvent, cause: "prepared-behind-pooler"},
		{name: "no exit without a pooler", target: "relay-exits-on-a-lost-statement", scenario: twoOrders},
		{name: "a named statement", target: "relay-names-its-statements", scenario: relay, violated: properties.NoLostEvent, cause: "prepared-behind-pooler"},
		{name: "a named statement, without a pooler", target: "relay-names-its-statements", scenario: twoOrders},
	})
}
