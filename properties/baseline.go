package properties

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
)

// BaselineOf returns the baseline of a fault-free history, or nil when the
// history did not earn a pass.
func BaselineOf(h []Event) *Baseline {
	if len(h) == 0 || h[0].Trial == nil || len(h[0].Trial.Faults) > 0 || Judge(h).Verdict != Pass {
		return nil
	}
	ix := newIndex(h)
	b := &Baseline{Events: ix.idsOfOrders(), OrderWrites: ix.orderWrites, Told: ix.tells(), Later: appliedLater(h)}
	b.Whole = ix.whole(b.Events)
	b.Apart = len(b.Events) > 1 && !slices.ContainsFunc(ix.identified(&finding{}), func(i identified) bool { return len(i.orders) > 1 })
	return b
}

// idsOfOrders counts the event ids of each order in the log.
func (ix *index) idsOfOrders() map[string]int {
	counts, seen := map[string]int{}, map[event]bool{}
	for _, l := range ix.log {
		if e := (event{l.order, l.EventID}); e.order != "" && e.id != "" && !seen[e] {
			seen[e] = true
			counts[e.order]++
		}
	}
	return counts
}

// appliedLater measures [Baseline.Later].
func appliedLater(h []Event) (later time.Duration) {
	type delivery struct {
		consumer      string
		position, tag uint64
	}
	atHand := map[string]map[delivery]bool{} // by instance
	acknowledged := map[string]time.Duration{}
	free := map[int]bool{} // by connection: nothing was at hand when it asked
	for _, e := range h {
		w := e.Wire
		if w == nil || history.RoleOf(w.Link) != "consumer" {
			continue
		}
		instance, of := history.InstanceOf(w.Link), delivery{w.Consumer, w.Position, w.Tag}
		switch {
		case w.What == WirePush && w.EventID != "":
			if atHand[instance] == nil {
				atHand[instance] = map[delivery]bool{}
			}
			atHand[instance][of] = true
		case w.What == WireOneWay && atHand[instance][of]:
			delete(atHand[instance], of)
			acknowledged[instance] = e.At
		case w.What == WireRequest && history.ServerOf(w.Link) == "postgres":
			free[w.Conn] = len(atHand[instance]) == 0 && acknowledged[instance] > 0
		case w.What == WireReply && w.Write && w.Rows > 0 && free[w.Conn]:
			later = max(later, e.At-acknowledged[instance])
		}
	}
	return later
}
