package history

import "slices"

// TableIn returns the name of a table as [Changed.Table] has it. The owner is the consumer that has the table's database to
// itself, or "". Such a database often has a table with the name of one of the app's, and no rule may confuse the two.
func TableIn(owner, table string) string {
	if owner == "" {
		return table
	}
	return owner + "/" + table
}

// owner returns the consumer in whose own database the transaction ran, or "".
func (c Commit) owner() string {
	for _, rows := range [][]Changed{c.Rows, c.Others} {
		if len(rows) > 0 {
			return rows[0].Database
		}
	}
	return ""
}

// keepSameDatabase removes from each commit's list the exchanges that went to another database.
func keepSameDatabase(commits []Commit, exchangesByCommit [][]*Exchange) {
	hasOwn := map[string]bool{}
	for _, c := range commits {
		hasOwn[c.owner()] = true
	}
	for i, c := range commits {
		exchangesByCommit[i] = slices.DeleteFunc(exchangesByCommit[i], func(x *Exchange) bool {
			return x.Link.Role != c.owner() && (c.owner() != "" || hasOwn[x.Link.Role])
		})
	}
}
