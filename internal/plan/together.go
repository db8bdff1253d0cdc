package plan

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/label"
)

// addKillsInSharedTransactions adds a kill at each of the app's exchanges with Postgres while the app processes
// two orders at once. It adds no kills if each order had its own transaction, because the overlap run covers that
// case.
func (d *cellBuilder) addKillsInSharedTransactions() {
	i := slices.IndexFunc(d.run.steps, func(s stepSpan) bool { return len(s.workload[0].Together) > 0 })
	if i < 1 || !d.options.wantsFaultKind(faults.Kill) || !d.run.mixesOrdersInOneTx(d.run.steps[i]) {
		return
	}
	both := d.run.steps[i]
	for i, e := range d.run.exchanges {
		if e.SentIndex >= both.startIndex && e.SentIndex < both.endIndex && e.IsPostgresExchangeOf(faults.App) {
			d.addKills(i, e)
		}
	}
}

// mixesOrdersInOneTx reports whether the app wrote two orders in one transaction during the step. It looks for a
// transaction whose sequence of writes differs from that of every transaction before the step.
func (r *parsedRun) mixesOrdersInOneTx(step stepSpan) bool {
	type transaction struct {
		start  int // the history index of the transaction's first write
		writes label.Label
	}
	open, usual := map[int]*transaction{}, map[label.Label]bool{}
	for _, e := range r.exchanges {
		if !e.IsPostgresExchangeOf(faults.App) {
			continue
		}
		if e.Writes {
			if open[e.Conn] == nil {
				open[e.Conn] = &transaction{start: e.SentIndex}
			}
			open[e.Conn].writes += e.Label.WithoutIdle() + "; "
		}
		if tx := open[e.Conn]; tx != nil && !e.InTx {
			delete(open, e.Conn)
			if tx.start < step.startIndex {
				usual[tx.writes] = true
			} else if tx.start < step.endIndex && !usual[tx.writes] {
				return true
			}
		}
	}
	return false
}
