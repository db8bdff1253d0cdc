package history

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// roleOccurrence is the occurrence number of an exchange, counted over all replicas of its role (see [Series]).
type roleOccurrence struct {
	series Series
	n      int
}

// occurrenceCounter computes [FaultSite.NInRole]. A history numbers an exchange only on its own link, but a
// point such as relay.* counts the exchanges of all replicas. The rules are those of the proxies:
//   - A request takes the lowest free number.
//   - A request that turns out to be idle frees its number and takes a number of the label's idle variant.
//   - A begin frees its number if its transaction did nothing.
type occurrenceCounter struct {
	usedOccurrencesBySeries map[Series][]bool
	occurrenceByExchange    map[ExchangeKey]roleOccurrence
	emptyTxBeginByConn      map[int]roleOccurrence // the number of each connection's BEGIN, while the transaction has done nothing
}

// roleOccurrenceByExchange returns the final occurrence number of each exchange, counted over all replicas of the
// exchange's role.
func roleOccurrenceByExchange(h []Event) map[ExchangeKey]roleOccurrence {
	c := &occurrenceCounter{usedOccurrencesBySeries: map[Series][]bool{}, occurrenceByExchange: map[ExchangeKey]roleOccurrence{}, emptyTxBeginByConn: map[int]roleOccurrence{}}
	for _, e := range h {
		if w := e.Wire; w != nil && w.Exchange != 0 && w.Label != "" && w.N != 0 {
			c.addEvent(w)
		}
	}
	return c.occurrenceByExchange
}

// addEvent updates the occurrence numbers with the next network event of the history.
func (c *occurrenceCounter) addEvent(w *Wire) {
	key, l := ExchangeKeyOf(w), label.Of(w.Label)
	series := Series{ProgramOf(w.Link), ExactServerOf(w.Link), l}
	switch old, known := c.occurrenceByExchange[key]; {
	case !known && l.Kind() == label.KindBegin:
		c.releaseEmptyTxOccurrence(w.Conn)
		c.occurrenceByExchange[key] = c.takeLowestFreeOccurrence(series)
		c.emptyTxBeginByConn[w.Conn] = c.occurrenceByExchange[key]
	case !known:
		c.occurrenceByExchange[key] = c.takeLowestFreeOccurrence(series)
		if l.EndsTransaction() && l.IsIdle() {
			c.releaseEmptyTxOccurrence(w.Conn)
		} else if l.EndsTransaction() {
			delete(c.emptyTxBeginByConn, w.Conn)
		}
	case old.series.Label != l:
		c.releaseOccurrence(old)
		c.occurrenceByExchange[key] = c.takeLowestFreeOccurrence(series)
	}
	if w.What == WireReply && l.Kind() != label.KindBegin && !l.IsIdle() {
		delete(c.emptyTxBeginByConn, w.Conn)
	}
}

func (c *occurrenceCounter) takeLowestFreeOccurrence(s Series) roleOccurrence {
	i := slices.Index(c.usedOccurrencesBySeries[s], false)
	if i < 0 {
		i, c.usedOccurrencesBySeries[s] = len(c.usedOccurrencesBySeries[s]), append(c.usedOccurrencesBySeries[s], false)
	}
	c.usedOccurrencesBySeries[s][i] = true
	return roleOccurrence{s, i + 1}
}

func (c *occurrenceCounter) releaseOccurrence(number roleOccurrence) {
	c.usedOccurrencesBySeries[number.series][number.n-1] = false
}

// releaseEmptyTxOccurrence makes the occurrence number of the connection's BEGIN available again, if that transaction has
// done nothing.
func (c *occurrenceCounter) releaseEmptyTxOccurrence(conn int) {
	if number, open := c.emptyTxBeginByConn[conn]; open {
		c.releaseOccurrence(number)
		delete(c.emptyTxBeginByConn, conn)
	}
}
