package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/wire"
)

func TestOnlyTheCodeOfAnErrorShowsAMissingTable(t *testing.T) {
	for text, want := range map[string]bool{
		`42P01: relation "orders" does not exist`:              true,
		`ERROR: schema "shop" does not exist (SQLSTATE 3F000)`: true,
		`22P02: invalid input syntax for type uuid: "A3F0001"`: false,
	} {
		var seen traffic
		if seen.noteError(text); (seen.missingTableError != "") != want {
			t.Errorf("%s: want a missing table to be %v", text, want)
		}
	}
}

func TestOnlyTheServicesOwnDeliveryShowsAQueue(t *testing.T) {
	for program, want := range map[string]bool{"app": true, "consumer": false} {
		seen := traffic{deliveriesByProgram: map[string][]infer.Delivery{program: {{}}}}
		if seen.hasDelivery() != want {
			t.Errorf("%s: want %t", program, want)
		}
	}
}

func TestOnlyAnInsertWhoseRowExistsIsAConflict(t *testing.T) {
	for name, c := range map[string]struct {
		rows      int64
		errorText string
		want      int
	}{
		"it adds nothing":                    {0, "", 1},
		"PostgreSQL has the key":             {-1, "23505: duplicate key", 1},
		"MySQL has the key":                  {-1, "1062: Duplicate entry", 1},
		"it adds a row, which may roll back": {1, "", 0},
		"it deadlocks, and will be retried":  {0, "40P01: deadlock detected", 0},
	} {
		reply := wire.Observation{Kind: wire.Reply, Label: "insert inbox"}
		reply.Link.Role, reply.Link.Server = "consumer", faults.Postgres
		reply.Event.Rows, reply.Event.Error = c.rows, c.errorText
		var seen traffic
		seen.observe(reply)
		if got := seen.conflictsByProgram["consumer"]["inbox"]; got != c.want {
			t.Errorf("%s: counted %d conflicts, want %d", name, got, c.want)
		}
	}
}

func TestMySQLSaysThatATableIsMissing(t *testing.T) {
	const missing = "1146: Table 'db1.order' doesn't exist"
	if !saysTableIsMissing(missing) || saysTableIsMissing("1062: Duplicate entry '1146: ' for key 'ref'") {
		t.Error("the errors are not told apart")
	}
	if unlessCreated(missing, map[string]*infer.Table{"`order`": nil}) != "" || unlessCreated(missing, map[string]*infer.Table{"outbox": nil}) == "" {
		t.Error("only the table that the error names may settle it")
	}
}
