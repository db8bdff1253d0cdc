package facts

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// This file reads a transaction's statements to decide whether the transaction can have written an order. The rule
// no-ghost-event needs that answer for an event whose order has no row. If the transaction wrote the order, the
// row may have been deleted before the harness read it. But if the transaction wrote only the event, for example,
// the event is a ghost.

// transactionStatements returns the statements of the transaction that the exchange ended, in no particular order.
func transactionStatements(lastExchange *history.Exchange) (statements []label.Label) {
	for _, x := range slices.Backward(lastExchange.SoFarOnConn()) {
		if x.Request == nil {
			continue
		}
		if x != lastExchange && x.Answer != nil && x.Answer.Wire.Ended != "" {
			break
		}
		statements = append(statements, x.Label.Statements()...)
	}
	return statements
}

// WritesOrderTable reports whether the transaction that the exchange ended has an insert or an
// update on the orders table.
func (o *Orders) WritesOrderTable(transactionEnd *history.Exchange) bool {
	return slices.ContainsFunc(transactionStatements(transactionEnd), func(s label.Label) bool {
		table := s.OnlyWrittenTable()
		return table != "" && s.Kind() != label.KindDelete && table == o.view.Trial.OrderTable
	})
}

// CannotChangeOrderTable reports whether every statement of the transaction that the exchange ended
// is read-only or changes another table. Such a transaction has committed no order, provided that
// [Orders.AreWrittenByDirectSQL] is true.
func (o *Orders) CannotChangeOrderTable(transactionEnd *history.Exchange) bool {
	return !slices.ContainsFunc(transactionStatements(transactionEnd), func(s label.Label) bool {
		if table := s.OnlyWrittenTable(); table != "" {
			return table == o.view.Trial.OrderTable
		}
		return !s.IsReadOnly()
	})
}

// AreWrittenByDirectSQL reports whether the app writes every order's row with a statement directly on the orders
// table. The result is false if any row was written in another way, such as by a trigger or by another process.
// For a trial with faults, the result comes from the fault-free run.
func (o *Orders) AreWrittenByDirectSQL() bool { return o.areWrittenByDirectSQL() }

func (o *Orders) findDirectSQL() bool {
	trial := o.view.Trial
	if trial.OrderTable == "" {
		return false
	}
	if len(trial.Faults) > 0 {
		return trial.Baseline != nil && trial.Baseline.OrderWrites
	}
	placed := filter(o.view.CreatingCalls(), func(e *history.Event) bool { return e.Call.Op == history.OpPlace && o.IsCommitted(e.Call.Order) })
	return len(placed) > 0 && !slices.ContainsFunc(placed, func(e *history.Event) bool {
		return !slices.ContainsFunc(o.WireCommits(e.Call.Order).Confirmed, o.WritesOrderTable)
	})
}
