package ledger

import (
	"context"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/database"
)

type largeTables struct{ database.Database }

func (largeTables) NewRowConditions(_ context.Context, table string) (written, added string) {
	return "new(" + table + ")", ""
}

func TestOnlyAQueryOfSingleRowsIsNarrowed(t *testing.T) {
	for sql, want := range map[string]string{
		`SELECT ref FROM shop."Orders";`:                           `SELECT ref FROM shop."Orders" WHERE new(shop."Orders")`,
		"SELECT o.ref FROM orders o WHERE a OR b ORDER BY id":      "SELECT o.ref FROM orders o WHERE new(orders) AND (a OR b) ORDER BY id",
		"SELECT count(*) FROM outbox WHERE s IS DISTINCT FROM 1":   "SELECT count(*) FROM outbox WHERE new(outbox) AND (s IS DISTINCT FROM 1)",
		"SELECT id, 'a', count(*) FROM effects GROUP BY 1":         "SELECT id, 'a', count(*) FROM effects WHERE new(effects) GROUP BY 1",
		"SELECT ref FROM orders JOIN customers USING (customer)":   "",
		"SELECT ref FROM orders, customers":                        "",
		"SELECT ref FROM orders ORDER BY id LIMIT 5":               "",
		"SELECT count(*) FROM outbox WHERE id > (SELECT n FROM c)": "",
	} {
		if got, added := narrow(t.Context(), largeTables{}, sql); strings.ReplaceAll(got, "\n", "") != want || added != "" {
			t.Errorf("%s: got %q and %q, want %q", sql, got, added, want)
		}
	}
}
