package ledger

import (
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/servers/database"
)

func TestWhichUnmovedTimesMayKeepAnEventBack(t *testing.T) {
	const past, soon, tomorrow, moved = "2030-01-02T11:59:00Z", "2030-01-02T12:03:00Z", "2030-01-03T12:00:00Z", "2030-01-02T11:58:00Z"
	now := time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)
	stored := map[database.StoredTime]bool{}
	for _, at := range database.TimesIn(past+" "+soon+" "+tomorrow, now) {
		stored[database.StoredTime{Root: "outbox", Column: "meta", At: at}] = true
	}
	for name, c := range map[string]struct{ inserted, updated, updatedOrder, want string }{
		"a retry":                   {"", soon, "o1", "[{outbox.meta 3m0s}]"},
		"a late retry":              {"", tomorrow, "o1", "[{outbox.meta 24h0m0s}]"},
		"a retry of another order":  {"", tomorrow, "o2", "[]"},
		"a date of the order":       {tomorrow, tomorrow, "o1", "[]"},
		"a lease that the app took": {soon, "", "o1", "[{outbox.meta 3m0s}]"},
		"the start of a lease":      {"", past, "o1", "[{outbox.meta 0s}]"},
		"the time of the order":     {past, past, "o1", "[]"},
		"a note beside a schedule":  {"", past + " " + moved, "o1", "[]"},
	} {
		change := func(order, text string) []outboxrow.Change {
			return []outboxrow.Change{{Summary: history.Changed{Table: "outbox", Orders: []string{order}}, Text: text}}
		}
		printed := [][]outboxrow.Change{change("o1", c.inserted), change("o2", ""), change(c.updatedOrder, c.updated)}
		writes := findTimeWrites(printed, func(row outboxrow.Change) bool { return row.Orders[0] == "o1" }, now)
		if got := fmt.Sprint(unmovedTimes(writes, stored, now)); got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
