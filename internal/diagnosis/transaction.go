package diagnosis

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// Transaction tells whether an order and its row in the outbox were committed together. It is no
// step: a run can judge the target either way, and only a fault proves that two transactions lose.
type Transaction struct {
	State Atomicity `json:"state"`
	What  string    `json:"what"`
	// Evidence has a line for each of two transactions.
	Evidence []string `json:"evidence,omitempty"`
}

// Atomicity is in how many transactions an order and its row in the outbox were.
type Atomicity string

// What the server's log can show of that.
const (
	One     Atomicity = "one"
	Two     Atomicity = "two"
	NoRow   Atomicity = "no row"
	NotTold Atomicity = "unknown"
)

// TransactionOf reads it from the whole history of a trial with one order.
func TransactionOf(h []properties.Event, m targets.Manifest) Transaction {
	x := look(h, Facts{Manifest: m})
	commits := x.commitsUntilPublished()
	tables, by := history.TablesOf(h, relayRole(m), m.Committed, m.Pending), history.CommittedBy(h, commits)
	orders := slices.IndexFunc(commits, func(c properties.Commit) bool { return slices.ContainsFunc(c.Rows, tables.OfOrders) })
	if orders < 0 {
		return Transaction{State: NotTold, What: fmt.Sprintf("not known: the server's log was not read, or shows no row of %s ahead of its event", x.order)}
	}
	apps := slices.Clone(commits)
	for i := range apps {
		if !by[i].Of(targets.RoleApp) {
			apps[i] = properties.Commit{}
		}
	}
	events, outbox, _ := tables.OutboxRow(apps)
	if events < 0 {
		return Transaction{State: NoRow, What: fmt.Sprintf("no row of an outbox was committed with %s: unless the relay reads the orders themselves, a crash loses the event", x.order)}
	}
	row := "its row in " + outbox.Table
	if outbox.Table == "" {
		row = "its message in the server's log"
	}
	if slices.ContainsFunc(commits[events].Rows, tables.OfOrders) {
		return Transaction{State: One, What: fmt.Sprintf("%s and %s are of one transaction", x.order, row)}
	}
	t := Transaction{State: Two, What: fmt.Sprintf("%s and %s are of TWO transactions: a crash between them leaves one without the other. Write both in one", x.order, row)}
	if by[max(orders, events)].CommitsPrepared() {
		t.State, t.What = NotTold, fmt.Sprintf("%s and %s are of two transactions, of which the later one was prepared: a run shows whether the recovery keeps them together", x.order, row)
	}
	for _, i := range []int{min(orders, events), max(orders, events)} {
		t.Evidence = append(t.Evidence, commitShown(commits[i], by[i]))
	}
	return t
}

// commitsUntilPublished are the transactions between the call for the order and the publish of its event.
func (x *sight) commitsUntilPublished() []properties.Commit {
	published := slices.IndexFunc(x.history, func(e properties.Event) bool { return e.Wire != nil && len(e.Wire.Carried()) > 0 })
	return slices.DeleteFunc(slices.Clone(history.Commits(x.history)), func(c properties.Commit) bool {
		return x.call == nil || c.At < x.call.At || published >= 0 && c.At > x.history[published].At
	})
}

func commitShown(c properties.Commit, by history.Exchange) string {
	who := "somebody past the proxies"
	if by.Request != nil {
		w := by.Request.Wire
		who = fmt.Sprintf("%s %q #%d on connection %d", w.Link, w.Label, w.N, w.Conn)
	}
	return fmt.Sprintf("+%s %s committed: %s", round(c.At), who, history.ChangesOf(c))
}
