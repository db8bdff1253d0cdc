package properties

import (
	"strings"
	"testing"
)

// Each order has two events. A commit is written as its role and the changes that name the order.
func TestWhetherAllEventsComeOfTheOrdersCommit(t *testing.T) {
	const one, two = "app: insert orders, insert outbox; ", "app: insert orders, insert outbox, insert outbox; "
	for _, c := range []struct {
		name, publisher, commits string
		whole                    bool
	}{
		{"the relay makes two of a row", "relay", one + "relay: update outbox; consumer: insert effects", true},
		{"it archives the row", "relay", one + "relay: delete outbox, insert archive", true},
		{"the app's start writes", "relay", "app: insert settings; " + one + "relay: update outbox", true},
		{"a row for each, and the app publishes", "app", two + "app: update outbox; app: update outbox", true},
		{"one row, and the app publishes", "app", one + "app: update outbox", false},
		{"two lines of the order, and a second row later", "app", "app: insert orders, insert lines, insert lines, insert outbox; app: insert outbox", false},
		{"the app pays in a second transaction", "relay", one + "app: insert payments", false},
		{"the app writes the order again", "relay", one + "app: update orders", false},
		{"two states in one commit", "relay", "app: insert orders, update orders", false},
		{"a consumer gives it a new state", "relay", one + "consumer: update outbox", false},
		{"the relay's process does", "relay", one + "relay: insert outbox", false},
		{"nobody knows who does", "relay", one + ": update outbox", false},
	} {
		var commits []made
		for text := range strings.SplitSeq(c.commits, "; ") {
			role, changes, _ := strings.Cut(text, ": ")
			commit := made{role: role}
			for change := range strings.SplitSeq(changes, ", ") {
				kind, table, _ := strings.Cut(change, " ")
				commit.Rows = append(commit.Rows, Changed{Table: table, Kind: kind, Orders: []string{"o1"}})
			}
			commits = append(commits, commit)
		}
		ix := newIndex(begin("o1").end())
		ix.trial.OrderTable = "orders"
		if got := ix.oneStateEach(commits, c.publisher, map[string]int{"o1": 2}); got != c.whole {
			t.Errorf("%s: whole is %t", c.name, got)
		}
	}
}
