package wire

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// An isolated service reaches one database at any address. This file keeps what it does at each, because one may be a replica.

// AddressUse is what the clients have done at an address of the database, in all trials of a board.
type AddressUse struct {
	HasRead bool
	// NeedsPrimary is true after a write, a lock on a row or a subscription.
	NeedsPrimary bool
}

// DialedAt returns the entrance for a client that has dialed this address of the database.
func (e Entrance) DialedAt(addr string) Entrance { return Entrance{e.link, addr} }

// noteUseOfAddress takes a reply.
func (c *conn) noteUseOfAddress(m *numberedEvent) {
	if c.handed == nil || c.handed.dialed == "" {
		return
	}
	b, l := c.board, label.Of(m.label)
	use, subscribes := b.useByAddress[c.handed.dialed], l.Kind() == label.KindListen || l.Kind() == label.KindStartReplication
	writes := m.event.ChangedRows || l.Kind().WritesRows()
	locks := m.event.LocksRows || l.TakesAdvisoryLock()
	use.NeedsPrimary = slices.Contains([]bool{use.NeedsPrimary, writes, locks, subscribes}, true)
	use.HasRead = use.HasRead || l.ReadsOwnTable()
	if b.useByAddress == nil {
		b.useByAddress = map[string]AddressUse{}
	}
	b.useByAddress[c.handed.dialed] = use
}

// UseByAddress has the addresses of [Entrance.DialedAt].
func (b *Board) UseByAddress() map[string]AddressUse {
	b.mu.Lock()
	defer b.mu.Unlock()
	return maps.Clone(b.useByAddress)
}

// BreakConnsTo closes the connections that were dialed at an address.
func (b *Board) BreakConnsTo(addr string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.network.linksByName {
		for c := range l.conns {
			if c.handed != nil && c.handed.dialed == addr && !c.isBroken {
				c.breakConnection()
			}
		}
		l.wakeForwarders()
	}
}
