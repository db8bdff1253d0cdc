package target

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// A service that only reads at a second address of its database has a replica there. This file finds that, and lets it lag.

// StaleCopy is a database of the trial's server that stands for a replica.
type StaleCopy struct {
	Addr, Database string
	WasDialed      atomic.Bool
}

// CanLeadToCopy is false if a login does not choose its database here, or names none at all.
func (g *Group) CanLeadToCopy() bool {
	all := g.isolated()
	return len(all) > 0 && g.Pooler == nil && all[0].isolation.dialect() == databases.PostgresDialect
}

// Replicas returns the addresses at which the instances have only read.
func (g *Group) Replicas() []string {
	if !g.CanLeadToCopy() {
		return nil
	}
	return replicasAmong(g.Board.UseByAddress())
}

func replicasAmong(useByAddress map[string]wire.AddressUse) []string {
	all := slices.Sorted(maps.Keys(useByAddress))
	return slices.DeleteFunc(slices.Clone(all), func(addr string) bool {
		isPrimary := func(other string) bool {
			return useByAddress[other].NeedsPrimary && serverAt(other).isSameAs(serverAt(addr))
		}
		return !useByAddress[addr].HasRead || slices.ContainsFunc(all, isPrimary)
	})
}

// serverAt gives all names of this machine one spelling.
func serverAt(addr string) DialedDatabase {
	host, portText, _ := net.SplitHostPort(addr) // the namespace has made the address
	port, _ := strconv.Atoi(portText)
	if net.ParseIP(host).IsLoopback() {
		host = "localhost"
	}
	return DialedDatabase{Host: host, Port: port}
}

// LeadToCopy breaks the connections at the copy's address, and leads the new ones there. The result undoes that in the same way.
func (g *Group) LeadToCopy(stale *StaleCopy) (undo func()) {
	use := func(next *StaleCopy) {
		for _, in := range g.isolated() {
			in.isolation.lagging.Store(next)
		}
		g.Board.BreakConnsTo(stale.Addr)
	}
	use(stale)
	return func() { use(nil) }
}
