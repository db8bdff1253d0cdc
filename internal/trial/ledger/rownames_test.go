package ledger

import "testing"

func TestFirstColumnOf(t *testing.T) {
	for query, want := range map[string]string{
		"SELECT id FROM orders":                       "id",
		"select distinct o.ID::text, n from orders o": "id",
		`SELECT "orderId" AS id FROM "Orders"`:        "orderId",
		"SELECT 'ord-' || id FROM orders":             "",
		"SELECT id + 1 FROM orders":                   "",
		"SELECT upper(id) FROM orders":                "",
		"SELECT data->>'id' FROM orders":              "",
	} {
		if got := firstColumnOf(query); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
}
