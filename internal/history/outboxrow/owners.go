package outboxrow

import "slices"

// Owners returns the orders to which a row belongs, given those that it names and those that its transaction names. A row that names
// none belongs to the order of its transaction, if that has only one.
func Owners(inRow, inTransaction []string) []string {
	if len(inRow) > 0 || len(inTransaction) == 0 {
		return inRow
	}
	if slices.ContainsFunc(inTransaction, func(order string) bool { return order != inTransaction[0] }) {
		return nil
	}
	return []string{inTransaction[0]}
}
