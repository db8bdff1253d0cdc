package diagnosis

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// historyOfCommits returns a trial in which the app commits the given transactions for one order. A transaction is
// written as its changes, such as "insert orders, insert outbox".
func historyOfCommits(transactions ...string) []properties.Event {
	b := &builder{}
	b.add(properties.Event{Kind: properties.KindTrial, Trial: &properties.Trial{Orders: []string{"o1"}, Roles: []string{"app", "relay"}}})
	b.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: "o1"}}).open("app.0/postgres")
	var commits []history.Commit
	for _, changes := range transactions {
		b.exchange("commit", func(w *properties.Wire) { w.Ended = history.EndedCommit })
		c := history.Commit{At: b.events[len(b.events)-1].At}
		for change := range strings.SplitSeq(changes, ", ") {
			kind, table, _ := strings.Cut(change, " ")
			c.Rows = append(c.Rows, history.Changed{Kind: kind, Table: table, Orders: []string{"o1"}})
		}
		commits = append(commits, c)
	}
	return b.open("relay.0/postgres").exchange("select outbox", nil).ledger(properties.Ledger{Name: history.LedgerCommits, Commits: commits}).events
}

func TestTheTransactionThatInsertedTheOrderCounts(t *testing.T) {
	const all, confirmed, joined = "SELECT ref FROM orders", "SELECT ref FROM orders WHERE confirmed", "SELECT ref FROM orders JOIN lines USING (ref)"
	for _, c := range []struct {
		committed    string
		transactions []string
		want         Atomicity
	}{
		{all, []string{"insert orders, insert outbox", "update orders"}, OneTransaction},
		{all, []string{"insert orders", "update orders, insert outbox"}, TwoTransactions},
		{all, []string{"update orders, insert outbox"}, OneTransaction},
		{confirmed, []string{"insert orders", "update orders, insert outbox"}, AtomicityUnknown},
		{confirmed, []string{"insert orders", "insert outbox"}, TwoTransactions},
		{joined, []string{"insert orders", "insert lines, insert outbox"}, AtomicityUnknown},
	} {
		if got := CheckAtomicity(historyOfCommits(c.transactions...), targets.Manifest{Committed: c.committed}); got.State != c.want {
			t.Errorf("%s after %q: got %+v, want %s", c.committed, c.transactions, got, c.want)
		}
	}
}
