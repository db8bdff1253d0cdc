package e2e

import (
	"context"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/builtin/reference/polling/parts"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// claimByFunction publishes the rows that the schema's function claim() returns. If stopsAfterError is true, it has a
// bug: after its first error it keeps running and does nothing.
func claimByFunction(stopsAfterError bool) targets.RoleFunc {
	return func(ctx context.Context) error {
		var broker parts.Broker
		defer broker.Close()
		return parts.Loop(ctx, func(ctx context.Context, conn parts.Conn) (worked bool, err error) {
			rows, err := conn.Query(ctx, `SELECT id, event_id, payload FROM claim()`)
			if err == nil {
				worked, err = publishAndMark(ctx, conn, &broker, rows)
			}
			if err != nil && stopsAfterError {
				<-ctx.Done()
			}
			return worked, err
		})
	}
}

// claimFunction returns a function claim() that runs the statements, and then takes the unpublished rows that match.
func claimFunction(statements, condition string) string {
	return `ALTER TABLE outbox ADD claimed_at timestamptz, ADD due_at timestamptz;
		CREATE TABLE workers (last_seen timestamptz, backend int); INSERT INTO workers VALUES (now());
		CREATE FUNCTION claim() RETURNS SETOF outbox LANGUAGE sql AS $$ ` + statements + `
			UPDATE outbox SET claimed_at = now(), due_at = now() + interval '5 minutes' WHERE published_at IS NULL AND (` + condition + `) RETURNING * $$`
}

const (
	unclaimed     = "claimed_at IS NULL"
	leaseHasEnded = unclaimed + " OR due_at < now()"
	// firstHeartbeat is the heartbeat of a new process. The next one would come after the trial.
	firstHeartbeat = "UPDATE workers SET last_seen = now(), backend = pg_backend_pid() WHERE backend IS DISTINCT FROM pg_backend_pid();"
	// workerIsDead releases the rows of a worker whose heartbeat is ten minutes old.
	workerIsDead = unclaimed + " OR EXISTS (SELECT FROM workers WHERE last_seen < now() - interval '10 minutes')"
)

func claimingTarget(t *testing.T, relay, schema string) targets.Target {
	t.Helper()
	target := cloneTarget(variation(t, relay))
	addSchema(schema)(&target)
	return target
}

// outcomesOf lists each violated property with the outcome of its first violation.
func outcomesOf(v triage.Trial) (list []string) {
	for _, r := range v.Judgement.Results {
		if len(r.Violations) > 0 {
			list = append(list, r.Property+": "+string(r.Violations[0].Outcome))
		}
	}
	return list
}

// The relays differ only in which rows they take. Each is killed after it has claimed the row of o1.
func TestTheProbesTellWhatBecameOfAnEvent(t *testing.T) {
	t.Parallel()
	const anotherIsClaimed = "EXISTS (SELECT FROM outbox o WHERE o.published_at IS NULL AND o.claimed_at IS NOT NULL)"
	for name, c := range map[string]struct {
		schema string
		want   []string
	}{
		"it takes every unpublished row":           {claimFunction("", "true"), nil},
		"it never takes a claimed row":             {claimFunction("", unclaimed), []string{"no-lost-event: lost"}},
		"it takes nothing while a row is claimed":  {claimFunction("", "NOT "+anotherIsClaimed), []string{"no-lost-event: stuck"}},
		"it takes old rows together with new ones": {claimFunction("", "EXISTS (SELECT FROM outbox o WHERE o.claimed_at IS NULL)"), []string{"no-stall: stalled"}},
		"its lease is far longer than its drain":   {claimFunction("", leaseHasEnded), []string{"no-stall: late"}},
		// Time does not age the heartbeat of a living worker, which has the name of the dead one.
		"it waits for the death of a living worker": {claimFunction(firstHeartbeat, workerIsDead), []string{"no-lost-event: lost"}},
		"it waits for the death of a dead worker":   {claimFunction("", workerIsDead), []string{"no-stall: late"}},
	} {
		t.Run(name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), claimingTarget(t, "relay-claims-by-function", c.schema))
			v, err := r.try(t.Context(), 0, parseScenario(t, withFaults(oneOrder, faultAt(`relay.0/broker "publish" #1 before`, "kill"))))
			if got := outcomesOf(v); err != nil || v.Judgement.Verdict == properties.UnknownResult || !slices.Equal(got, c.want) {
				t.Errorf("%s with %q, want %q: %v\n%s", v.Judgement.Verdict, got, c.want, err, judgementText(v))
			}
		})
	}
}

func TestARelayThatOnlyARestartRevivesHasStalled(t *testing.T) {
	t.Parallel()
	for relay, want := range map[string][]string{"relay-stops-after-an-error": {"no-stall: stalled"}, "relay-claims-by-function": nil} {
		t.Run(relay, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), claimingTarget(t, relay, claimFunction("", "true")))
			v, err := r.recheck(t.Context(), 0, parseScenario(t, withFaults(twoOrders, faultAt(`relay.0/postgres "update outbox" #1 before`, "cut"))))
			if got := outcomesOf(v); err != nil || v.Judgement.Verdict == properties.UnknownResult || !slices.Equal(got, want) {
				t.Errorf("%s with %q, want %q: %v\n%s", v.Judgement.Verdict, got, want, err, judgementText(v))
			}
		})
	}
}
