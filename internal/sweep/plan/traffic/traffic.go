// Package traffic identifies each exchange of a history by link, label and number, so that a fault can find the
// same exchange in another trial. The package builds on [history.View]. The planner and the shrinker both use it
// to choose where faults fire.
package traffic

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// Traffic holds the exchanges between the target's processes and the servers in one trial.
type Traffic struct {
	View *history.View
	// All lists every exchange, in the order in which the exchanges reached the proxies.
	All List
	// Completed has the exchanges that reached the moment After, in the order in which they finished. If several
	// exchanges have the same link, label and number, only the first is listed.
	Completed List

	indexByEvent map[*history.Event]int
}

// Read returns the traffic of a history. It ignores all events after the trial starts to wait for the replication
// slots, because no fault can fire during that wait.
func Read(h []history.Event) *Traffic {
	t := &Traffic{View: history.NewView(h), indexByEvent: make(map[*history.Event]int, len(h))}
	for i := range h {
		t.indexByEvent[&h[i]] = i
	}
	armed := t.View
	if slots := t.View.Readings(history.LedgerSlots); len(slots) > 0 {
		armed = history.NewView(h[:t.HistoryIndexOf(slots[0])])
	}
	t.All = t.exchangesFromHistory(armed)
	t.Completed = completedExchanges(t.All)
	return t
}

// HistoryIndexOf returns the index of an event of [Traffic.View] in the history.
func (t *Traffic) HistoryIndexOf(e *history.Event) int { return t.indexByEvent[e] }

// WireEventAt returns the network event at an index of the history.
func (t *Traffic) WireEventAt(index int) *history.Wire { return t.View.Events[index].Wire }

// exchangesFromHistory returns the exchanges of the target's processes. The argument armed is the part of the history
// in which faults can fire.
func (t *Traffic) exchangesFromHistory(armed *history.View) (list List) {
	shared, committed := roleOccurrenceByExchange(armed.Events), committingExchanges(t.View)
	writes, commitsUnmarked := t.View.FindEffectWrites(), map[*history.Event]bool{}
	for _, tx := range t.View.Commits() {
		if writes.AreUnmarkedIn(tx) {
			commitsUnmarked[tx.CommittedBy.First] = true
		}
	}
	for _, x := range armed.Exchanges() {
		link, err := faults.ParseLink(x.Link)
		if err != nil || !t.View.HasRole(faults.Role(link.Role)) || x.Label == "" || x.N == 0 {
			continue
		}
		first := x.First.Wire
		key := history.ExchangeKeyOf(first)
		e := Exchange{Link: link, Label: label.Label(x.Label), Occurrence: x.N, OccurrenceInRole: shared[key].n, Conn: x.Conn, ReceivedIndex: t.HistoryIndexOf(x.First), SentIndex: t.HistoryIndexOf(x.Sent()), DoneIndex: -1}
		e.WritesEffect, e.CommitsUnmarkedEffect = writes.IsWrite(x), commitsUnmarked[x.First]
		switch {
		case x.OneWay != nil:
			e.Shape, e.DoneIndex, e.LastMomentReached = OneWay, e.SentIndex, faults.After
		case x.Push != nil:
			e.Shape, e.DoneIndex, e.LastMomentReached = Push, e.SentIndex, faults.After
		case x.Reply != nil:
			e.DoneIndex, e.LastMomentReached = t.HistoryIndexOf(x.Reply), faults.After
		case x.Answer != nil:
			e.DoneIndex, e.LastMomentReached = t.HistoryIndexOf(x.Answer), faults.Unanswered
		}
		if x.Answer != nil {
			e.LabelDependsOnReply = label.Of(first.Label) != e.Label || first.N != x.N
			e.Writes, e.EndsTx, e.Committed = x.Answer.Wire.Write, x.Answer.Wire.Ended != "", committed[key]
		}
		list = append(list, e)
	}
	return list
}

// completedExchanges builds [Traffic.Completed], and sets the fields that depend on earlier exchanges.
func completedExchanges(all List) (list List) {
	done := slices.DeleteFunc(slices.Clone(all), func(e Exchange) bool { return e.LastMomentReached != faults.After })
	slices.SortFunc(done, func(a, b Exchange) int { return a.DoneIndex - b.DoneIndex })
	indexOfName := map[faults.Point]int{}
	polls := map[Series]bool{} // a statement that is a poll for one replica is a poll for all
	openTxs := map[faults.Instance]map[int]bool{}
	for _, e := range done {
		if e.LabelDependsOnReply && e.Label.IsIdle() {
			polls[Series{e.Role(), e.Link.Server, e.Label.WithoutIdle()}] = true
		}
		if openTxs[e.Link.Instance] == nil {
			openTxs[e.Link.Instance] = map[int]bool{}
		}
		open := openTxs[e.Link.Instance]
		if e.EndsTx {
			delete(open, e.Conn)
		} else if e.Label == label.Begin {
			open[e.Conn] = true
		}
		e.InstanceInTx, e.InTx, e.EndsTx = len(open) > 0, open[e.Conn], e.EndsTx || e.Committed
		// The occurrence number of a BEGIN is reused if its transaction was idle. A fault fires at the first BEGIN
		// with that number.
		name := *e.Point(faults.After, false)
		if _, known := indexOfName[name]; !known {
			indexOfName[name], list = len(list), append(list, e)
		}
		list[indexOfName[name]].LastDoneIndex = e.DoneIndex
	}
	for i, e := range list {
		list[i].LabelDependsOnReply = e.LabelDependsOnReply || polls[e.Series()]
	}
	return list
}
