package traffic

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// numberInSeries is the occurrence number of an exchange, counted over all replicas of its role (see [Series]).
type numberInSeries struct {
	series Series
	n      int
}

// occurrenceCounter computes [Exchange.OccurrenceInRole]. A history numbers an exchange only on its own link, but a
// point such as relay.* counts the exchanges of all replicas. The rules are those of the proxies:
//   - A request takes the lowest free number.
//   - A request that turns out to be idle frees its number and takes a number of the label's idle variant.
//   - A begin frees its number if its transaction did nothing.
type occurrenceCounter struct {
	usedNumbersBySeries map[Series][]bool
	numberByExchange    map[history.ExchangeKey]numberInSeries
	emptyTxBeginByConn  map[int]numberInSeries // the number of each connection's BEGIN, while the transaction has done nothing
}

// numbersInSeries returns the final occurrence number of each exchange, counted over all replicas of the
// exchange's role.
func numbersInSeries(h []history.Event) map[history.ExchangeKey]numberInSeries {
	c := &occurrenceCounter{usedNumbersBySeries: map[Series][]bool{}, numberByExchange: map[history.ExchangeKey]numberInSeries{}, emptyTxBeginByConn: map[int]numberInSeries{}}
	for _, e := range h {
		if w := e.Wire; w != nil && w.Exchange != 0 && w.Label != "" && w.N != 0 {
			c.addEvent(w)
		}
	}
	return c.numberByExchange
}

// addEvent updates the occurrence numbers with the next network event of the history.
func (c *occurrenceCounter) addEvent(w *history.Wire) {
	key, l := history.ExchangeKeyOf(w), label.Of(w.Label)
	series := Series{history.RoleOf(w.Link), history.ServerOf(w.Link), l}
	switch old, known := c.numberByExchange[key]; {
	case !known && l == label.Begin:
		c.freeBeginNumber(w.Conn)
		c.numberByExchange[key] = c.takeLowestFreeNumber(series)
		c.emptyTxBeginByConn[w.Conn] = c.numberByExchange[key]
	case !known:
		c.numberByExchange[key] = c.takeLowestFreeNumber(series)
		if l.EndsTransaction() && l.IsIdle() {
			c.freeBeginNumber(w.Conn)
		} else if l.EndsTransaction() {
			delete(c.emptyTxBeginByConn, w.Conn)
		}
	case old.series.Label != l:
		c.freeNumber(old)
		c.numberByExchange[key] = c.takeLowestFreeNumber(series)
	}
	if w.What == history.WireReply && l != label.Begin && !l.IsIdle() {
		delete(c.emptyTxBeginByConn, w.Conn)
	}
}

func (c *occurrenceCounter) takeLowestFreeNumber(s Series) numberInSeries {
	i := slices.Index(c.usedNumbersBySeries[s], false)
	if i < 0 {
		i, c.usedNumbersBySeries[s] = len(c.usedNumbersBySeries[s]), append(c.usedNumbersBySeries[s], false)
	}
	c.usedNumbersBySeries[s][i] = true
	return numberInSeries{s, i + 1}
}

func (c *occurrenceCounter) freeNumber(number numberInSeries) {
	c.usedNumbersBySeries[number.series][number.n-1] = false
}

// freeBeginNumber makes the occurrence number of the connection's BEGIN available again, if that transaction has
// done nothing.
func (c *occurrenceCounter) freeBeginNumber(conn int) {
	if number, open := c.emptyTxBeginByConn[conn]; open {
		c.freeNumber(number)
		delete(c.emptyTxBeginByConn, conn)
	}
}
