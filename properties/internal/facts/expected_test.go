package facts

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// parseCommits reads commits, each written as its role and the changes that name o1.
func parseCommits(text string) (commits []history.Transaction) {
	for one := range strings.SplitSeq(text, "; ") {
		role, changes, _ := strings.Cut(one, ": ")
		commit := history.Transaction{CommittedBy: &history.Exchange{Link: faults.Link{Instance: faults.Instance{Role: string(history.RoleOf(role))}}}}
		for change := range strings.SplitSeq(changes, ", ") {
			kind, table, _ := strings.Cut(change, " ")
			commit.Rows = append(commit.Rows, history.Changed{Table: table, Kind: kind, Orders: []string{"o1"}})
		}
		commits = append(commits, commit)
	}
	return commits
}

func TestOutboxRows(t *testing.T) {
	const one = "app: insert orders, insert outbox; "
	holdsEvents := func(table string) bool { return table == "outbox" || table == "lines" }
	for _, c := range []struct {
		name, publisher, commits string
		rows                     int // -1 where the log does not tell
	}{
		{"a second transaction adds one", "relay", one + "relay: update outbox; app: update orders, insert outbox", 2},
		{"a consumer adds one", "relay", one + "relay: delete outbox; consumer: insert effects, insert outbox", 2},
		{"the app publishes, and adds one", "app", one + "app: delete outbox; app: update orders, insert outbox", 2},
		{"the business goes another way", "app", one + "app: update orders, insert review", 1},
		{"a new row replaces the old one", "app", one + "app: update orders, insert outbox, delete outbox", 1},
		{"a consumer takes one back", "relay", one + "app: insert outbox; consumer: delete outbox", 0},
		{"the relay reads the order's lines", "relay", "app: insert orders, insert lines, insert lines, insert outbox", 1},
		{"nobody reads the table", "relay", "app: insert orders, insert events, insert events", -1},
	} {
		if rows, known := countOutboxRows(parseCommits(c.commits), holdsEvents, faults.Role(c.publisher), "o1"); known != (c.rows >= 0) || rows != max(0, c.rows) {
			t.Errorf("%s: %d rows, known: %t", c.name, rows, known)
		}
	}
}

func TestOneCommitPerOrder(t *testing.T) {
	const one, two = "app: insert orders, insert outbox; ", "app: insert orders, insert outbox, insert outbox; "
	for _, c := range []struct {
		name, publisher, commits string
		whole                    bool
	}{
		{"the relay makes two of a row", "relay", one + "relay: update outbox; consumer: insert effects", true},
		{"it archives the row", "relay", one + "relay: delete outbox, insert archive", true},
		{"the app's start writes", "relay", "app: insert settings; " + one + "relay: update outbox", true},
		{"a row for each, and the app publishes", "app", two + "app: update outbox; app: update outbox", true},
		{"the app makes two of a row", "app", one + "app: update outbox", true},
		{"it publishes, and pays", "app", one + "app: insert payments, update outbox", false},
		{"it publishes, and ships", "app", "app: insert orders, insert lines, insert outbox; app: update lines, update outbox", false},
		{"two lines of the order, and a second row later", "app", "app: insert orders, insert lines, insert lines, insert outbox; app: insert outbox", false},
		{"the app pays in a second transaction", "relay", one + "app: insert payments", false},
		{"the app writes the order again", "relay", one + "app: update orders", false},
		{"two states in one commit", "relay", "app: insert orders, update orders", false},
		{"a consumer gives it a new state", "relay", one + "consumer: update outbox", false},
		{"the relay's process does", "relay", one + "relay: insert outbox", false},
		{"nobody knows who does", "relay", one + ": update outbox", false},
	} {
		if got := oneCommitPerOrder(parseCommits(c.commits), "orders", faults.Role(c.publisher), []string{"o1"}); got != c.whole {
			t.Errorf("%s: whole is %t", c.name, got)
		}
	}
}
