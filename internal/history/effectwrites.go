package history

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// EffectWrites recognizes the requests and the commits with which the handlers of a target without a broker write their
// effects. They take the place of the publishes when faults are planned and when a violation is explained. No verdict
// depends on them. For a target with a broker it recognizes none.
type EffectWrites struct {
	tables []string
	// isWrittenWithOrder holds the tables that the commit of an order changes, such as the orders and the outbox.
	isWrittenWithOrder map[string]bool
	// commitRequests is set only if no statement names a table of effects, because a function or a trigger writes it.
	commitRequests map[*Event]bool
}

// FindEffectWrites prefers the tables that the manifest's query names and that the order's commit leaves alone. The query may also
// join the orders, or name only a view.
func (v *View) FindEffectWrites() EffectWrites {
	w := EffectWrites{isWrittenWithOrder: map[string]bool{}, commitRequests: map[*Event]bool{}}
	if !v.Trial.HasHandlers() || len(v.Calls) == 0 {
		return w
	}
	isWritten := w.readCommits(v)
	for _, x := range v.Exchanges() {
		if x.Role() == v.Publisher() && x.First.Seq > v.Calls[0].Seq {
			for _, s := range label.Of(x.First.Wire.Label).WritingStatements() {
				isWritten[s.WordsAfterVerb()] = true
			}
		}
	}
	isNew := func(table string) bool { return !w.isWrittenWithOrder[table] }
	isNamedAndNew := func(table string) bool { return v.Trial.EffectQueryNames(table) && isNew(table) }
	for _, holdsEffects := range []func(string) bool{isNamedAndNew, v.Trial.EffectQueryNames, isNew} {
		if len(w.tables) == 0 {
			w.tables = slices.DeleteFunc(slices.Sorted(maps.Keys(isWritten)), func(table string) bool { return !holdsEffects(table) })
		}
	}
	if !slices.ContainsFunc(v.Exchanges(), w.IsWrite) {
		for _, tx := range v.Commits() {
			if w.AreIn(tx) && tx.CommittedBy.Request != nil {
				w.commitRequests[tx.CommittedBy.Request] = true
			}
		}
	}
	return w
}

// readCommits notes the tables that are written with an order, and returns those that the other commits change.
func (w EffectWrites) readCommits(v *View) (isWritten map[string]bool) {
	isWritten = map[string]bool{}
	isPlaced := map[string]bool{}
	for _, tx := range v.Commits() {
		tables := isWritten
		for _, r := range tx.Rows {
			mayBeOrder := r.Table == v.Trial.OrderTable || v.Trial.OrderTable == "" && tx.CommittedBy.ArrivedFrom(faults.App)
			if mayBeOrder && len(r.Orders) > 0 && !isPlaced[r.Orders[0]] {
				tables, isPlaced[r.Orders[0]] = w.isWrittenWithOrder, true
			}
		}
		for _, r := range tx.Changes() {
			if tx.At > v.Calls[0].At {
				tables[r.Table] = true
			}
		}
	}
	return isWritten
}

// isEffect does not count a new row in a table that is written with the order, because that is the order or its event.
func (w EffectWrites) isEffect(table string, addsRow bool) bool {
	return slices.Contains(w.tables, table) && !(addsRow && w.isWrittenWithOrder[table])
}

// IsWrite reports whether the exchange tries to write an effect.
func (w EffectWrites) IsWrite(x *Exchange) bool {
	return len(w.tables) > 0 && (w.commitRequests[x.Request] || slices.ContainsFunc(label.Of(x.First.Wire.Label).WritingStatements(), func(s label.Label) bool {
		return w.isEffect(s.WordsAfterVerb(), s.Kind() == label.KindInsert)
	}))
}

// AreIn reports whether the transaction has committed an effect.
func (w EffectWrites) AreIn(tx Transaction) bool {
	return len(w.tables) > 0 && slices.ContainsFunc(tx.Changes(), func(r Changed) bool { return w.isEffect(r.Table, r.Adds()) })
}

// AreUnmarkedIn reports whether the transaction has committed an effect, and has changed no table that is written with an
// order. It cannot then have marked the event as handled.
func (w EffectWrites) AreUnmarkedIn(tx Transaction) bool {
	return w.AreIn(tx) && !slices.ContainsFunc(tx.Changes(), func(r Changed) bool {
		return w.isWrittenWithOrder[r.Table] && !slices.Contains(w.tables, r.Table)
	})
}
