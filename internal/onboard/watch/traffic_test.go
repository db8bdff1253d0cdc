package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/database"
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

func TestMySQLSaysThatATableIsMissing(t *testing.T) {
	const missing = "1146: Table 'db1.order' doesn't exist"
	if !saysTableIsMissing(missing) || saysTableIsMissing("1062: Duplicate entry '1146: ' for key 'ref'") {
		t.Error("the errors are not told apart")
	}
	if unlessCreated(missing, []database.Table{{RootName: "order"}}) != "" || unlessCreated(missing, []database.Table{{RootName: "outbox"}}) == "" {
		t.Error("only the table that the error names may settle it")
	}
}
