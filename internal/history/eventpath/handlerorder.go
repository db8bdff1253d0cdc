package eventpath

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// WithHandlersInFixedOrder sorts the writes of handlers' effects: the first write to each table by its label, then the second, and
// so on. Handlers may run side by side, and timing must not decide which of them gets a cell. Other exchanges keep their places.
func WithHandlersInFixedOrder(list history.Exchanges) history.Exchanges {
	var writes history.Exchanges
	countByLabel, rank := map[label.Label]int{}, map[*history.Exchange]int{}
	for _, e := range list {
		if e.WritesEffect {
			countByLabel[e.Label]++
			writes, rank[e] = append(writes, e), countByLabel[e.Label]
		}
	}
	slices.SortFunc(writes, func(a, b *history.Exchange) int { return cmp.Or(rank[a]-rank[b], cmp.Compare(a.Label, b.Label)) })
	sorted := slices.Clone(list)
	for i, e := range sorted {
		if e.WritesEffect {
			sorted[i], writes = writes[0], writes[1:]
		}
	}
	return sorted
}
