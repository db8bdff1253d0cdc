package history

// UndoneOrders lists the orders that the old primary had committed, and that a lagging standby lacked when it was promoted.
func (v *View) UndoneOrders() (orders []string) {
	for _, e := range v.Readings(LedgerUndone) {
		for _, row := range e.Ledger.Committed {
			orders = append(orders, row.Order)
		}
	}
	return orders
}

// IsUndone reports whether the order is one of [View.UndoneOrders]. The app may have committed it again afterwards.
func (v *View) IsUndone(order string) bool { return v.undoneSeqByOrder[order] > 0 }

// WasUndoneAfter reports whether a failover took the order away after the event. A reading from before that does not
// show that the order is committed.
func (v *View) WasUndoneAfter(order string, e *Event) bool { return v.undoneSeqByOrder[order] > e.Seq }

func (v *View) addUndone(e *Event) {
	if e.Ledger.Name != LedgerUndone {
		return
	}
	if v.undoneSeqByOrder == nil {
		v.undoneSeqByOrder = map[string]int{}
	}
	for _, row := range e.Ledger.Committed {
		v.undoneSeqByOrder[row.Order] = e.Seq
	}
}
