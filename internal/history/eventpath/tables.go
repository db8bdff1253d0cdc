package eventpath

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// HopTables says which kind of hop uses which table, in any history. It has more than the path's tables, because a lease or a
// record of duplicates may be in another. [history.RelayHop] stands for the handlers too. Tables are named as by [history.TableIn].
type HopTables struct {
	usersByTable  map[string][]history.HopKind
	mayHoldEvents map[string]bool
}

// TablesOfHops reads the labels of the statements, and the commits, which also show what functions and triggers write. The
// owners are the programs that have a database of their own.
func TablesOfHops(v *history.View, commits []history.Commit, owners []string) HopTables {
	t := HopTables{map[string][]history.HopKind{}, map[string]bool{}}
	for _, table := range v.Trial.KnownOutbox() {
		t.addUser(history.RelayHop, table)
		t.mayHoldEvents[table] = true
	}
	for _, s := range statementsOf(v) {
		for _, table := range label.Of(s.label).Words() {
			if slices.Contains(owners, string(s.program)) {
				table = history.TableIn(string(s.program), table)
			}
			t.addUser(s.hop, table)
			t.addGuestOf(v, s.program, table)
		}
	}
	for _, tx := range v.MatchCommitsToExchanges(commits) {
		t.addCommit(v, tx)
	}
	return t
}

func (t HopTables) addCommit(v *history.View, tx history.Transaction) {
	addsOrder := tx.CommittedBy.ArrivedFrom(faults.App) && slices.ContainsFunc(tx.Rows, history.Changed.Adds)
	for _, r := range tx.Changes() {
		t.addUser(hopOfRole(v, tx.CommittedBy.Process().Base()), r.Table)
		t.addGuestOf(v, tx.CommittedBy.Process(), r.Table)
		if len(r.Orders) > 0 || addsOrder && r.Adds() {
			t.mayHoldEvents[r.Table] = true
		}
	}
}

// addGuestOf gives a guest all tables of its process, so that no probe spares one by a guess about who uses it.
func (t HopTables) addGuestOf(v *history.View, process faults.Role, table string) {
	if history.GuestsOf(v.Trial).Runs(string(process), faults.Consumer) {
		t.addUser(history.ConsumerHop, table)
	}
}

func (t HopTables) addUser(hop history.HopKind, table string) {
	if hop != history.AppHop && !t.IsUsedBy(hop, table) { // a request waits for nothing in a table
		t.usersByTable[table] = append(t.usersByTable[table], hop)
	}
}

// IsUsedBy is always false for [history.AppHop].
func (t HopTables) IsUsedBy(hop history.HopKind, table string) bool {
	return slices.Contains(t.usersByTable[table], hop)
}

// BelongsToOthers reports whether only another kind of hop uses the table.
func (t HopTables) BelongsToOthers(hop history.HopKind, table string) bool {
	return len(t.usersByTable[table]) > 0 && !t.IsUsedBy(hop, table)
}

// MayHoldEvents reports whether the table has a row which names an order, or got a row together with an order.
func (t HopTables) MayHoldEvents(table string) bool { return t.mayHoldEvents[table] }

// MayBeUsed reports whether any hop after the app's may use the table. Until the relay's first poll, its outbox may be any
// table that may hold events.
func (t HopTables) MayBeUsed(table string) bool {
	if len(t.usersByTable[table]) > 0 {
		return true
	}
	for other := range t.mayHoldEvents {
		if t.IsUsedBy(history.RelayHop, other) {
			return false
		}
	}
	return t.mayHoldEvents[table]
}

// hopOfRole gives all work of an app that also publishes to its relay, because a statement does not show which of them sent it.
func hopOfRole(v *history.View, role faults.Role) history.HopKind {
	switch role {
	case v.Publisher():
		return history.RelayHop
	case faults.Consumer:
		return history.ConsumerHop
	}
	return history.AppHop
}

type statement struct {
	hop     history.HopKind
	program faults.Role
	label   string
}

// statementsOf returns each program's requests to the database, each once.
func statementsOf(v *history.View) (list []statement) {
	isListed := map[statement]bool{}
	for _, e := range v.Events {
		w := e.Wire
		if w == nil || w.What != history.WireRequest || history.ServerOf(w.Link) != faults.Postgres {
			continue
		}
		if s := (statement{hopOfRole(v, history.RoleOf(w.Link)), history.ProgramOf(w.Link), w.Label}); !isListed[s] {
			list, isListed[s] = append(list, s), true
		}
	}
	return list
}
