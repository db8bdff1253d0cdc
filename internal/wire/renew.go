package wire

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
)

// This file lets one Board serve several trials, while its clients keep their connections.

// Suspend stops each connection as soon as it is at rest, until [Board.Resume]. What arrives meanwhile waits undecoded, so no
// observer learns of it. With allowsReads, a transaction that has only read is at rest too.
func (b *Board) Suspend(allowsReads bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.resumed == nil && !b.closed {
		b.resumed, b.suspendsReads = make(chan struct{}), allowsReads
	}
}

// Resume ends [Board.Suspend]. It does nothing otherwise.
func (b *Board) Resume() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.resume()
}

func (b *Board) resume() {
	if b.resumed != nil {
		close(b.resumed)
		b.resumed = nil
	}
}

// awaitResume needs Board.mu, and releases it while it waits.
func (c *conn) awaitResume() {
	for b := c.board; b.resumed != nil && c.isLive() && c.isAtRest(); b.mu.Lock() {
		resumed := b.resumed
		b.mu.Unlock()
		<-resumed
	}
}

func (c *conn) isAtRest() bool {
	hasWritten := slices.ContainsFunc(c.accesses, func(a faults.Access) bool { return a.Verb != faults.Select })
	hasBytes := len(c.toServer.buffer)+len(c.toClient.buffer) > 0
	isInTransaction := hasWritten || c.isInTransaction && !c.board.suspendsReads
	return len(c.openRequestsByID) == 0 && !isInTransaction && !hasBytes
}

// IsAtRest reports whether no client waits for a reply, or has yet to commit a write.
func (b *Board) IsAtRest() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.network.linksByName {
		if slices.ContainsFunc(l.liveConns(), func(c *conn) bool { return !c.isAtRest() }) {
			return false
		}
	}
	return true
}

// CanRenew reports whether no fault has left a trace on a link, and no client is unreadable.
func (b *Board) CanRenew() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, l := range b.network.linksByName {
		if l.isBlocked() || l.activeOutageCount+len(l.lastingRefusals) > 0 {
			return false
		}
		for c := range l.conns {
			if !c.canServeAnotherTrial() {
				return false
			}
		}
	}
	return !b.closed && len(b.blackHoles)+len(b.serverFaults) == 0
}

func (c *conn) canServeAnotherTrial() bool {
	if !c.isLive() {
		return !c.keepServerSideOpen && !c.keepClientSideOpen
	}
	return !c.isUndecodable && !c.isHeldBack()
}

// Counts holds how many requests of each label the links of one instance had numbered at some moment. It never changes.
type Counts struct{ byLink map[faults.Link]labelCounters }

// CountsOf returns the present counts of an instance. Call it while the Board is at rest.
func (b *Board) CountsOf(id faults.Instance) Counts {
	b.mu.Lock()
	defer b.mu.Unlock()
	counts := Counts{map[faults.Link]labelCounters{}}
	for _, l := range b.network.instance(id).links {
		own := labelCounters{}
		own.add(l.requestCounters.link)
		for _, c := range l.liveConns() {
			if begin := c.openTransactionBeginRequest; begin != nil { // it has done no work, so its number will be free again
				own.counterFor(begin.label).highestNumber--
			}
		}
		counts.byLink[l.name] = own
	}
	return counts
}

func (s labelCounters) add(other labelCounters) {
	for name, from := range other {
		to := s.counterFor(name)
		to.highestNumber += from.usedNumberCount()
		to.completedCount += from.completedCount
		for access, n := range from.countByAccess {
			if to.countByAccess == nil {
				to.countByAccess = map[faults.Access]int{}
			}
			to.countByAccess[access] += n
		}
	}
}

// HasPassed reports whether the point's exchange is among the counted ones.
func (c Counts) HasPassed(p faults.Point) bool {
	for name, counted := range c.byLink {
		if p.For == "" && p.Link.Matches(name) && max(1, p.N) <= maps.Clone(counted).countOf(p) {
			return true
		}
	}
	return false
}

// Renew begins another trial on a suspended Board: it forgets all faults and holds, and takes the callbacks of o. The numbers of
// the requests go on from the counts, and start at 1 on the other links. Renew calls begin under its lock, with an [Open] for each
// connection that is still in use.
func (b *Board) Renew(o Options, counts []Counts, begin func(open []Observation)) {
	b.mu.Lock()
	defer b.mu.Unlock()
	own := &b.options
	own.OnObservation, own.OnSent, own.OnFaultFired, own.OnHoldReleased = o.OnObservation, o.OnSent, o.OnFaultFired, o.OnHoldReleased
	own.PoisonRefusal, own.IsOtherMessage, own.IsOfOtherOrder = o.PoisonRefusal, o.IsOtherMessage, o.IsOfOtherOrder
	b.clientDelay.Store(&o.ClientDelay)
	b.stopFaultTimers()
	b.faults, b.messageHolds, b.triggers, b.faultTimersStarted = nil, nil, newTriggerIndex(), false
	for _, counters := range b.network.countersByRole {
		clear(counters)
	}
	var open []Observation
	for _, l := range b.network.linksByName {
		clear(l.requestCounters.link)
		for _, c := range counts {
			l.requestCounters.link.add(c.byLink[l.name])
			l.requestCounters.role.add(c.byLink[l.name])
		}
		for c := range l.conns {
			c.openTransactionBeginRequest, c.accesses, c.postponedFault = nil, nil, nil
			if c.isLive() {
				open = append(open, Observation{Link: l.name, ConnID: c.id, Kind: Open})
			} else if !c.isCancelRequest {
				c.isOfEarlierTrial = true
			}
		}
	}
	slices.SortFunc(open, func(a, b Observation) int { return a.ConnID - b.ConnID })
	begin(open)
}
