package history

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// CommitPoints names the exchange with which an app commits an order.
type CommitPoints struct {
	// Before and After are the points just before and just after the commit. Their labels may differ, because the
	// reply can change the label of an exchange.
	Before, After *faults.Point
	// HistoryIndex is the index of the last history event before Postgres committed the order.
	HistoryIndex int
}

// HoldsToCommitBetween returns holds that make the commit happen between another instance's read and its next
// action. That instance then acts on outdated data. The argument read may be nil if the workload already delays
// the commit until after the read.
func (c *CommitPoints) HoldsToCommitBetween(read, action *faults.Point) (holds []faults.Fault) {
	if read != nil {
		holds = append(holds, HoldUntil(c.Before, read))
	}
	return append(holds, HoldUntil(action, c.After))
}

// NextCommit returns the first commit that an app instance requests at or after a history index, or nil. An empty
// instance means any instance. If the write-ahead log (WAL) shows no order at all, every COMMIT counts as the
// commit of an order.
func (t *Traffic) NextCommit(from int, instance string) *CommitPoints {
	ofOrder := map[*Event]Transaction{} // by request
	for _, tx := range t.View.Commits() {
		if tx.CommittedBy.ArrivedFrom(faults.App) && len(tx.Rows) > 0 {
			ofOrder[tx.CommittedBy.Request] = tx
		}
	}
	h := t.View.Events
	for i := from; i < len(h); i++ {
		w := h[i].Wire
		tx, logged := ofOrder[&h[i]]
		if w == nil || w.What != WireRequest || !logged && (len(ofOrder) > 0 || !label.Of(w.Label).IsCommitOnly()) {
			continue
		}
		link, err := faults.ParseLink(w.Link)
		if err != nil || !link.Is(faults.App) || link.Server != faults.Postgres || instance != "" && link.Instance.String() != instance {
			continue
		}
		answer, request := w, &h[i]
		if logged && tx.CommittedBy.Answer != nil {
			answer = tx.CommittedBy.Answer.Wire
			i += max(0, slices.IndexFunc(h[i+1:], func(e Event) bool { return e.At >= tx.At }))
		}
		if x := t.All.First(func(x *Exchange) bool { return x.Request == request }); x != nil && !x.Of.IsZero() {
			return &CommitPoints{x.Point(faults.Before, false), x.Point(faults.After, false), i}
		}
		return &CommitPoints{
			Before:       &faults.Point{Link: link, Label: w.Label, N: w.N, Moment: faults.Before},
			After:        &faults.Point{Link: link, Label: answer.Label, N: answer.N, Moment: faults.After},
			HistoryIndex: i,
		}
	}
	return nil
}

// committingExchanges returns the exchanges that committed work according to the write-ahead log (WAL), whatever
// their replies say. A poll that only writes a heartbeat does not count. Such a poll is recognized because it
// mentions no order and happens more often than orders do.
func (v *View) committingExchanges() map[ExchangeKey]bool {
	replies := map[[2]string]int{} // by link and label
	for _, e := range v.Events {
		if w := e.Wire; w != nil && w.What == WireReply {
			replies[[2]string{w.Link, w.Label}]++
		}
	}
	appNeverPolls := v.Publisher() == faults.Relay
	found := map[ExchangeKey]bool{}
	for _, tx := range v.Commits() {
		if tx.CommittedBy.Answer == nil {
			continue
		}
		if w := tx.CommittedBy.Answer.Wire; len(tx.Rows) > 0 || replies[[2]string{w.Link, w.Label}] <= len(v.Calls) || tx.CommittedBy.ArrivedFrom(faults.App) && appNeverPolls {
			found[ExchangeKeyOf(w)] = true
		}
	}
	return found
}
