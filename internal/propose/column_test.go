package propose

import (
	"strings"
	"testing"
	"testing/fstest"
)

// withTables looks at a folder that has nothing but this SQL, so that the harness writes the orders.
func withTables(t *testing.T, sql string) *Proposal {
	t.Helper()
	return look(t, fstest.MapFS{"schema.sql": {Data: []byte(sql)}})
}

func TestTablesAreReadInAnyCase(t *testing.T) {
	for create, want := range map[string]string{"Create Table": "SELECT ref FROM orders", "cREATE tABLE": "SELECT ref FROM orders", "Create View": ""} {
		p := withTables(t, strings.ReplaceAll("MAKE orders (ref text); MAKE outbox (payload jsonb);", "MAKE", create))
		if got := p.Value(Committed); got != want {
			t.Errorf("%s: %q, want %q", create, got, want)
		}
	}
}
