package history

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Traffic holds the exchanges of the target's processes at which a fault can fire, each with its [FaultSite]. The planner
// and the shrinker both use it to choose faults.
type Traffic struct {
	View *View
	// All lists every exchange, in the order in which the exchanges reached the proxies.
	All Exchanges
	// Completed has copies of the exchanges that reached the moment After, in the order in which they finished. If
	// several exchanges have the same link, label and number, only the first is listed.
	Completed Exchanges
}

// ReadTraffic returns the traffic of a history. It ignores all events after the trial starts to wait for the replication
// slots, because no fault can fire during that wait.
func ReadTraffic(h []Event) *Traffic {
	t := &Traffic{View: NewView(h)}
	armed := t.View
	if slots := t.View.Readings(LedgerSlots); len(slots) > 0 {
		armed = NewView(h[:t.View.IndexOf(slots[0])])
	}
	t.All = t.findFaultSites(armed)
	t.View.nameTransactions(t.All)
	t.Completed = completedExchanges(t.All)
	return t
}

// WireEventAt returns the network event at an index of the history.
func (t *Traffic) WireEventAt(index int) *Wire { return t.View.Events[index].Wire }

// findFaultSites returns the exchanges of the target's processes. The argument armed is the part of the history
// in which faults can fire.
func (t *Traffic) findFaultSites(armed *View) (list Exchanges) {
	shared, committed := roleOccurrenceByExchange(armed.Events), t.View.committingExchanges()
	writes, commitsUnmarked := t.View.FindEffectWrites(), map[*Event]bool{}
	for _, tx := range t.View.Commits() {
		if writes.AreUnmarkedIn(tx) {
			commitsUnmarked[tx.CommittedBy.First] = true
		}
	}
	for _, x := range armed.Exchanges() {
		if _, err := faults.ParseLink(x.LinkName); err != nil || !t.View.HasRole(x.Role()) || x.Label == "" || x.N == 0 {
			continue
		}
		key := ExchangeKeyOf(x.First.Wire)
		x.FaultSite = FaultSite{
			NInRole: shared[key].n, CommitsWork: x.Answer != nil && committed[key],
			WritesEffect: writes.IsWrite(x), CommitsUnmarkedEffect: commitsUnmarked[x.First],
		}
		list = append(list, x)
	}
	return list
}

// completedExchanges builds [Traffic.Completed], and sets the fields that depend on earlier exchanges.
func completedExchanges(all Exchanges) (list Exchanges) {
	done := slices.DeleteFunc(slices.Clone(all), func(x *Exchange) bool { return x.LastMomentReached != faults.After })
	slices.SortFunc(done, func(a, b *Exchange) int { return a.DoneIndex - b.DoneIndex })
	byName := map[faults.Point]*Exchange{}
	mayBeIdle := map[Series]bool{} // a statement that may find nothing for one replica may do so for all
	openTxs := map[faults.Instance]map[int]bool{}
	for _, x := range done {
		if x.LabelDependsOnReply && x.Label.IsIdle() {
			mayBeIdle[Series{x.Process(), x.Link.Server, x.Label.WithoutIdle()}] = true
		}
		if openTxs[x.Link.Instance] == nil {
			openTxs[x.Link.Instance] = map[int]bool{}
		}
		open := openTxs[x.Link.Instance]
		if x.Answer != nil && x.Answer.Wire.Ended != "" {
			delete(open, x.Conn)
		} else if x.Kind == label.KindBegin || x.Answer != nil && x.Answer.Wire.ImplicitTx {
			open[x.Conn] = true
		}
		// The occurrence number of a BEGIN is reused if its transaction was idle. A fault fires at the first BEGIN
		// with that number.
		name := *x.Point(faults.After, false)
		if byName[name] == nil {
			first := *x
			first.InstanceInTx, first.InTx = len(open) > 0, open[x.Conn]
			byName[name], list = &first, append(list, &first)
		}
		byName[name].LastDoneIndex = x.DoneIndex
	}
	for _, x := range list {
		x.LabelDependsOnReply = x.LabelDependsOnReply || mayBeIdle[x.Series()]
	}
	return list
}
