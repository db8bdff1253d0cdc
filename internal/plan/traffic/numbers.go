package traffic

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// sharedNumber is the number of an exchange within its series.
type sharedNumber struct {
	series Series
	n      int
}

// occurrenceCounter computes [Exchange.SharedN]. A history numbers an exchange only on its own link, but a
// point such as relay.* counts the exchanges of all replicas. The rules are those of the proxies:
//   - A request takes the lowest free number.
//   - A request that turns out to be idle frees its number and takes a number of the label's idle variant.
//   - A begin frees its number if its transaction did nothing.
type numbering struct {
	used    map[Series][]bool
	numbers map[history.ExchangeKey]sharedNumber
	emptyTx map[int]sharedNumber // the number of each connection's BEGIN, while the transaction has done nothing
}

// sharedNumbers returns the final number of each exchange within its series.
func sharedNumbers(h []history.Event) map[history.ExchangeKey]sharedNumber {
	c := &numbering{used: map[Series][]bool{}, numbers: map[history.ExchangeKey]sharedNumber{}, emptyTx: map[int]sharedNumber{}}
	for _, e := range h {
		if w := e.Wire; w != nil && w.Exchange != 0 && w.Label != "" && w.N != 0 {
			c.add(w)
		}
	}
	return c.numbers
}

// addEvent updates the numbers for the next network event.
func (c *numbering) add(w *history.Wire) {
	key, l := history.KeyOf(w), label.Of(w.Label)
	series := Series{history.RoleOf(w.Link), history.ServerOf(w.Link), l}
	switch old, known := c.numbers[key]; {
	case !known && l == label.Begin:
		c.freeBegin(w.Conn)
		c.numbers[key] = c.takeLowest(series)
		c.emptyTx[w.Conn] = c.numbers[key]
	case !known:
		c.numbers[key] = c.takeLowest(series)
		if l.EndsTransaction() && l.Idle() {
			c.freeBegin(w.Conn)
		} else if l.EndsTransaction() {
			delete(c.emptyTx, w.Conn)
		}
	case old.series.Label != l:
		c.free(old)
		c.numbers[key] = c.takeLowest(series)
	}
	if w.What == history.WireReply && l != label.Begin && !l.Idle() {
		delete(c.emptyTx, w.Conn)
	}
}

func (c *numbering) takeLowest(s Series) sharedNumber {
	i := slices.Index(c.used[s], false)
	if i < 0 {
		i, c.used[s] = len(c.used[s]), append(c.used[s], false)
	}
	c.used[s][i] = true
	return sharedNumber{s, i + 1}
}

func (c *numbering) free(number sharedNumber) { c.used[number.series][number.n-1] = false }

// freeBeginNumber frees the number of the connection's BEGIN, if that transaction has done nothing.
func (c *numbering) freeBegin(conn int) {
	if number, open := c.emptyTx[conn]; open {
		c.free(number)
		delete(c.emptyTx, conn)
	}
}
