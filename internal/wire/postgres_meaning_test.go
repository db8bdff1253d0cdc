package wire_test

import (
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/outboxtest/outboxtest/faults"
)

func TestAPointCountsOnlyTheCommitsOfItsMeaning(t *testing.T) {
	server := startPostgres(t)
	must(t)(connect(t, server).Exec(t.Context(), "CREATE TABLE orders (id int); CREATE TABLE beats (id int)"))
	transactions := [][]string{
		{"INSERT INTO orders VALUES (0)"}, // the call for o1 follows this one
		{"INSERT INTO beats VALUES (1)", "UPDATE orders SET id = 1 WHERE false"},
		{"INSERT INTO beats VALUES (2)", "INSERT INTO orders VALUES (2)"},
		{"WITH paid AS (UPDATE orders SET id = 3 RETURNING id) INSERT INTO beats SELECT id FROM paid"},
	}
	for meaning, want := range map[string]int{
		`#2`: 1, `of "insert orders"`: 0, `of "insert orders" #2`: 2, `of "insert orders" for o1`: 2, `of "insert beats" #3`: 3,
		`of "update orders"`: 3, `of "delete orders"`: -1, `of "insert orders" for o2`: -1,
	} {
		t.Run(meaning, func(t *testing.T) {
			r := newRun(t, "app.0/postgres", server, readPostgres, faults.Fault{Do: faults.Cut, At: at(t, `app.*/postgres "commit" `+meaning+" unanswered")})
			c := connect(t, r.addr)
			got := slices.IndexFunc(transactions, func(statements []string) bool {
				defer r.BeginCall("o1")
				for _, sql := range append([]string{"BEGIN"}, statements...) {
					must(t)(c.Exec(t.Context(), sql))
				}
				_, err := c.Exec(t.Context(), "COMMIT")
				return err != nil
			})
			if got != want {
				t.Errorf("the cut hit transaction %d, want %d", got, want)
			}
		})
	}
	t.Run("in a pipeline", func(t *testing.T) {
		r := newRun(t, "app.0/postgres", server, readPostgres, faults.Fault{Do: faults.Cut, At: at(t, `app.0/postgres "commit" of "insert orders" before`)})
		var batch pgx.Batch
		for _, sql := range []string{"BEGIN", "INSERT INTO beats VALUES (4)", "COMMIT", "BEGIN", "INSERT INTO orders VALUES (4)", "COMMIT"} {
			batch.Queue(sql)
		}
		err := connect(t, r.addr).SendBatch(t.Context(), &batch).Close()
		if hit := r.wait(); err == nil || hit.RequestNumber != 2 {
			t.Errorf("the cut hit commit #%d, and the client got %v; want #2 and an error", hit.RequestNumber, err)
		}
	})
}
