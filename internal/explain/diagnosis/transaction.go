package diagnosis

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/eventpath"
	"github.com/outboxtest/outboxtest/targets"
)

// Transaction says whether an order and its outbox row were committed together. This check is not a [Step],
// because a sweep can test the target whether it uses one transaction or two. Only a fault can prove that two
// separate transactions lose an event.
type Transaction struct {
	State Atomicity `json:"state"`
	What  string    `json:"what"`
	// Evidence describes both transactions, if there are two.
	Evidence []string `json:"evidence,omitempty"`
}

// Atomicity is the number of transactions that wrote an order and its outbox row.
type Atomicity string

// These constants are the values of [Atomicity].
const (
	OneTransaction   Atomicity = "one"
	TwoTransactions  Atomicity = "two"
	NoOutboxRow      Atomicity = "no row"
	AtomicityUnknown Atomicity = "unknown"
)

// CheckAtomicity uses the Postgres WAL to find out whether an order and its outbox row were committed together.
// The order's transaction is the one that inserted its row: a later update does not undo a crash in between.
// The history must be complete, and must come from a trial with one order.
func CheckAtomicity(h []history.Event, m targets.Manifest) Transaction {
	o := observe(h, Facts{Manifest: m})
	commits, outbox := o.commitsUntilPublish(), eventpath.OutboxOf(o.view, eventpath.Hints{CommittedQuery: m.Committed, PendingQuery: m.Pending})
	changesOrder := func(c history.Transaction) bool { return slices.ContainsFunc(c.Rows, outbox.IsOrderRow) }
	insertsOrder := func(c history.Transaction) bool {
		return slices.ContainsFunc(c.Rows, func(r history.Changed) bool { return r.Adds() && outbox.IsOrderRow(r) })
	}
	orderAt := slices.IndexFunc(commits, insertsOrder)
	if orderAt < 0 { // the app may place an order by updating a row that already exists
		orderAt = slices.IndexFunc(commits, changesOrder)
	}
	if orderAt < 0 {
		return Transaction{State: AtomicityUnknown, What: fmt.Sprintf("not known: the server's log was not read, or shows no row of %s before its event", o.order)}
	}
	appCommits := make([]history.Commit, len(commits))
	for i, c := range commits {
		if c.CommittedBy.ArrivedFrom(faults.App) {
			appCommits[i] = c.Commit
		}
	}
	rowAt, row, _ := outbox.FindRow(appCommits)
	if rowAt < 0 {
		return Transaction{State: NoOutboxRow, What: fmt.Sprintf("no outbox row was committed with %s: unless the relay reads the orders themselves, a crash loses the event", o.order)}
	}
	both := o.order + " and its row in " + row.Table
	if row.Table == "" {
		both = o.order + " and its message in the server's log"
	}
	if rowAt == orderAt {
		return Transaction{State: OneTransaction, What: both + " are in one transaction"}
	}
	first, second := commits[min(orderAt, rowAt)], commits[max(orderAt, rowAt)]
	evidence := []string{describeCommit(first), describeCommit(second)}
	if second.CommittedBy.IsCommitPrepared() {
		return Transaction{AtomicityUnknown, both + " are in two transactions, and the later one was prepared: a run shows whether the recovery keeps them together", evidence}
	}
	// The first row may be a draft, or a part of the order, that the committed query does not return yet.
	if rowAt > orderAt && (insertsOrder(second) || changesOrder(second) && hasWhereClause(m.Committed)) {
		return Transaction{AtomicityUnknown, both + " are in two transactions, and the later one also changes what the committed query reads: " +
			"that is safe only if the query does not return the order before then, which a run shows", evidence}
	}
	return Transaction{TwoTransactions, both + " are in TWO transactions: a crash between them leaves one without the other. Write both in one transaction", evidence}
}

func hasWhereClause(query string) bool {
	return slices.Contains(strings.Fields(strings.ToLower(query)), "where")
}

// commitsUntilPublish returns the transactions between the order's call and the first publish of an event.
func (o *observation) commitsUntilPublish() []history.Transaction {
	h := o.view.Events
	publish := slices.IndexFunc(h, func(e history.Event) bool {
		return e.Wire != nil && len(e.Wire.Carried()) > 0 || len(ordersWithEffects(e)) > 0
	})
	return o.view.MatchCommitsToExchanges(slices.DeleteFunc(slices.Clone(o.view.LatestReading(history.LedgerCommits).Commits), func(c history.Commit) bool {
		return o.call == nil || c.At < o.call.At || publish >= 0 && c.At > h[publish].At
	}))
}

func describeCommit(c history.Transaction) string {
	who := "a connection that bypassed the proxies"
	if c.CommittedBy.Request != nil {
		w := c.CommittedBy.Request.Wire
		who = fmt.Sprintf("%s %q #%d on connection %d", w.Link, w.Label, w.N, w.Conn)
	}
	return fmt.Sprintf("+%s %s committed: %s", roundDuration(c.At), who, history.DescribeChanges(c.Commit))
}
