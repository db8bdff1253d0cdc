package facts

import (
	"regexp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// If the app committed a transaction while it placed an order, an event without a row need not be
// a ghost: the row may have been deleted before the harness read it. That excuse fails if the
// transaction cannot have written the order, as when the app writes the event in one transaction
// and the order in another. This file tells such transactions apart by their statements.

var (
	// writeStatement matches a statement that changes only the table in its label.
	writeStatement = regexp.MustCompile(`^(insert|update|delete) ([a-z0-9_]+)$`)
	// readOnlyStatement matches a statement that writes no row, and calls nothing that could.
	readOnlyStatement = regexp.MustCompile(`^(connect|begin|start|set|show|listen|unlisten|notify|savepoint|release|commit|end|deallocate|discard|select( [a-z0-9_]+)?)$`)
)

// transactionStatements returns the statements of the transaction that the exchange ended.
func transactionStatements(end *Exchange) (statements []label.Label) {
	for _, x := range end.conn.exchanges {
		if x.Request == nil {
			continue
		}
		statements = append(statements, x.Label.Statements()...)
		if x == end {
			break
		}
		if x.Answer != nil && x.Answer.Wire.Ended != "" {
			statements = nil
		}
	}
	return statements
}

// WritesOrderTable reports whether the transaction that the exchange ended has an insert or an
// update on the orders table.
func (o *Orders) WritesOrderTable(end *Exchange) bool {
	return slices.ContainsFunc(transactionStatements(end), func(s label.Label) bool {
		m := writeStatement.FindStringSubmatch(string(s))
		return m != nil && s.Verb() != label.Delete && m[2] == o.view.Trial.OrderTable
	})
}

// LeavesOrderTableAlone reports whether every statement of the transaction that the exchange ended
// is read-only or changes another table. Such a transaction has committed no order, provided that
// [Orders.WrittenByStatements] is true.
func (o *Orders) LeavesOrderTableAlone(end *Exchange) bool {
	return !slices.ContainsFunc(transactionStatements(end), func(s label.Label) bool {
		if m := writeStatement.FindStringSubmatch(string(s)); m != nil {
			return m[2] == o.view.Trial.OrderTable
		}
		return !readOnlyStatement.MatchString(string(s))
	})
}

// WrittenByStatements reports whether the app writes every order's row with its own statement on
// the orders table. A trial with faults takes the answer from its baseline. The answer is false
// if even one row came another way, such as from a trigger or from another process.
func (o *Orders) WrittenByStatements() bool {
	trial := o.view.Trial
	if trial.OrderTable == "" {
		return false
	}
	if len(trial.Faults) > 0 {
		return trial.Baseline != nil && trial.Baseline.OrderWrites
	}
	placed := filter(o.view.Calls, func(e *history.Event) bool { return e.Call.Op == history.OpPlace && o.IsCommitted(e.Call.Order) })
	return len(placed) > 0 && !slices.ContainsFunc(placed, func(e *history.Event) bool {
		return !slices.ContainsFunc(o.WireCommits(e.Call.Order).Seen, o.WritesOrderTable)
	})
}
