package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const (
	consumerTables = `CREATE TABLE deduplication (event_id text, consumer text, PRIMARY KEY (event_id, consumer));
		CREATE TABLE effects (id serial PRIMARY KEY, event_id text, consumer text, order_ref text);`
	killAtFirstPublish = `{at: 'relay.0/broker "publish" #1 unanswered', do: kill}`
)

// withOwnDatabase moves the consumer's tables to a database of its own, and adds more there.
func withOwnDatabase(target targets.Target, more string) targets.Target {
	target = cloneTarget(target)
	target.Relay.Replicas = 1
	addSchema(`DROP TABLE deduplication, effects`)(&target)
	target.Consumer.Database = &targets.Database{Schema: targets.Schema{Files: []string{"stock.sql"}}}
	target.ConsumerSchemaSQL = map[string][]string{targets.RoleConsumer: {consumerTables + more}}
	return target
}

// projectingInOwnDatabase returns a target whose consumer calls the procedure project(e, o) with each event and its order.
func projectingInOwnDatabase(t *testing.T, tables, project string) targets.Target {
	t.Helper()
	target := withOwnDatabase(variation(t, "consumer-keeps-state"), tables+`; CREATE PROCEDURE project(e text, o text) LANGUAGE plpgsql AS $$ BEGIN `+project+` END $$`)
	target.Consumer.Names = []string{"kitchen"}
	return target
}

// The consumer creates its tables itself, and no other statement does.
func TestAConsumerIsJudgedInItsOwnDatabase(t *testing.T) {
	s, sc := borrowSession(t), parseScenario(t, withFaults(oneOrder, killAtFirstPublish))
	for name, want := range map[string][]string{"consumer-makes-its-tables": nil, "consumer-makes-its-tables-and-repeats": {properties.AppliedOnce}} {
		target := withOwnDatabase(variation(t, name), "")
		target.Consumer.Database.Schema, target.ConsumerSchemaSQL = targets.Schema{ByConsumer: true}, nil
		v, err := prepareRun(t, s, target).try(t.Context(), 0, sc)
		wantViolated(t, v, err, want...)
		if slices.ContainsFunc(v.History, func(e properties.Event) bool { return e.Wire != nil && strings.HasPrefix(e.Wire.Label, "create") }) {
			t.Errorf("%s created tables in the trial, so the template lacked them", name)
		}
	}
}
