package facts

import (
	"cmp"
	"slices"
	"sort"
	"sync"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// Orders records which orders the trial placed, and which of them the manifest's committed query found. It also
// tells when the app can have committed each order.
type Orders struct {
	// All lists the token of each planned order once, in workload order. The list includes the orders that the app
	// must roll back.
	All []string
	// Committed holds the row of every order that the manifest's committed query returned at any time, unless a
	// failover took it away afterwards.
	Committed map[string]CommittedRow
	// HasDisappearedRows means that the manifest's committed query returned an order once, and did not return it
	// later.
	HasDisappearedRows bool

	view                 *history.View
	orderByRowID         map[string]string // "" if two orders share the id
	finalRowCountByOrder map[string]int
	windowByOrder        map[string]CommitWindow
	isPlanned            map[string]bool
	// windowStarts and windowEnds are the sequence numbers at which the calls' windows begin and end. appRequests are the
	// app's requests that reached Postgres, by their arrival. All three lists are sorted.
	windowStarts, windowEnds []int
	appRequests              []*history.Exchange
	areWrittenByDirectSQL    func() bool
}

// CommittedRow is an order's row, as the manifest's committed query first returned it.
type CommittedRow struct {
	ID           string
	FirstReading *history.Event
	// IsGuess and HasNoEvent are those of the [history.Row].
	IsGuess, HasNoEvent bool
}

func newOrders(view *history.View, traffic *Traffic, health Health) *Orders {
	o := &Orders{
		All: Unique(slices.Concat(view.Trial.Orders, view.Trial.Aborts)), Committed: map[string]CommittedRow{},
		view: view, orderByRowID: map[string]string{}, finalRowCountByOrder: map[string]int{}, windowByOrder: map[string]CommitWindow{}, isPlanned: map[string]bool{},
	}
	for _, order := range o.All {
		o.isPlanned[order] = true
	}
	o.mergeReadings()
	for _, call := range view.Calls {
		w := newCommitWindow(view, health, call)
		o.windowByOrder[call.Call.Order], o.windowStarts, o.windowEnds = w, append(o.windowStarts, w.FromSeq), append(o.windowEnds, w.UntilSeq)
	}
	slices.Sort(o.windowEnds)
	o.appRequests = traffic.Where(func(x *history.Exchange) bool { return x.Request != nil && x.IsBetween(faults.App, faults.Postgres) })
	slices.SortFunc(o.appRequests, func(a, b *history.Exchange) int { return a.Request.Seq - b.Request.Seq })
	o.areWrittenByDirectSQL = sync.OnceValue(o.findDirectSQL)
	return o
}

func (o *Orders) mergeReadings() {
	for _, reading := range o.view.Readings(history.LedgerCommitted) {
		found := map[string]bool{}
		for _, row := range reading.Ledger.Committed {
			if !o.view.WasUndoneAfter(row.Order, reading) {
				found[row.Order] = true
			}
			if reading.Ledger.Final {
				o.finalRowCountByOrder[row.Order]++
			}
			if other, known := o.orderByRowID[row.ID]; known && other != row.Order {
				o.orderByRowID[row.ID] = ""
			} else {
				o.orderByRowID[row.ID] = row.Order
			}
			if found[row.Order] && !o.IsCommitted(row.Order) {
				o.Committed[row.Order] = CommittedRow{row.ID, reading, row.IsGuess, row.HasNoEvent}
			}
		}
		o.HasDisappearedRows = o.HasDisappearedRows || !reading.Ledger.Partial && len(found) < len(o.Committed)
	}
}

// IsPlanned reports whether the name is one of [Orders.All].
func (o *Orders) IsPlanned(name string) bool { return o.isPlanned[name] }

// IsCommitted reports whether the manifest's committed query ever returned the order.
func (o *Orders) IsCommitted(order string) bool { return o.Committed[order].FirstReading != nil }

// AnsweredOK reports whether the app answered the call for the order with ok.
func (o *Orders) AnsweredOK(order string) bool {
	answer := o.view.Answer(order)
	return answer != nil && answer.Answer.Outcome == history.OK
}

// CountFinalRows returns how many rows the manifest's committed query returned for the order at the end of the
// trial.
func (o *Orders) CountFinalRows(order string) int { return o.finalRowCountByOrder[order] }

// TokenForName returns the harness's name for an order, such as o1. The argument is the name in a message, which may be
// the token itself or the id of the order's row. An unknown name is returned unchanged.
func (o *Orders) TokenForName(name string) string {
	if name == "" || o.IsPlanned(name) {
		return name
	}
	return cmp.Or(o.orderByRowID[name], name)
}

// CommitWindow says when, and on which connections, the app can have sent an order's commit.
type CommitWindow struct {
	// FromSeq and UntilSeq are the sequence numbers of the window's first and last events. FromSeq is 0 if the app
	// was never asked for the order.
	FromSeq, UntilSeq int
	// Instance is the app instance that was asked for the order.
	Instance string
	// appDeathSeq is the sequence number of that instance's death, or 0. A request of a dead process may still
	// reach the server later, so the window includes all requests on that process's connections. For the restarted
	// process, the window ends at UntilSeq.
	appDeathSeq int
}

// HasRequest reports whether the exchange's request was sent in the window.
func (w CommitWindow) HasRequest(x *history.Exchange) bool {
	if w.FromSeq == 0 || x.Request == nil || x.Request.Seq < w.FromSeq {
		return false
	}
	return x.Request.Seq <= w.UntilSeq || x.Instance() == w.Instance && x.ConnectedSeq() < w.appDeathSeq
}

// ContainsStartOf reports whether the exchange was first seen during the window, on any connection.
func (w CommitWindow) ContainsStartOf(x *history.Exchange) bool {
	return x.First.Seq > w.FromSeq && x.First.Seq < w.UntilSeq
}

// CommitWindow returns the period in which the app can have committed the order. The period normally lasts from the call
// to the answer. If the outcome is unknown, the period ends when the app dies, or else at the end of the history.
// If the app accepted the order for a later commit, the app's death does not end the period, because a restarted
// app may still commit the order.
//
// The history always records a call before the death of the process that received the call.
func (o *Orders) CommitWindow(order string) CommitWindow { return o.windowByOrder[order] }

func newCommitWindow(view *history.View, health Health, call *history.Event) CommitWindow {
	answer := view.Answer(call.Call.Order)
	w := CommitWindow{FromSeq: call.Seq, UntilSeq: len(view.Events), Instance: call.Call.Instance}
	switch death := health.ProcessEndSeqAfter(w.Instance, w.FromSeq); {
	case answer != nil && answer.Answer.Outcome != history.Unknown:
		if w.UntilSeq = answer.Seq; death < w.UntilSeq {
			w.appDeathSeq = death
		}
	case death <= w.UntilSeq && (answer == nil || !answer.Answer.Accepted):
		w.UntilSeq, w.appDeathSeq = death, death
	}
	return w
}

// countConcurrentOrders returns the number of other orders that the app may have been placing at the same time as this order.
func (o *Orders) countConcurrentOrders(order string) int {
	w := o.CommitWindow(order)
	begunBeforeEnd, endedBeforeStart := sort.SearchInts(o.windowStarts, w.UntilSeq), sort.SearchInts(o.windowEnds, w.FromSeq+1)
	return max(0, begunBeforeEnd-endedBeforeStart-1)
}

// AppRequestsDuring returns the app's requests to Postgres in the order's [CommitWindow], in the order of
// [Traffic.Exchanges].
func (o *Orders) AppRequestsDuring(order string) []*history.Exchange {
	firstFrom := func(seq int) int {
		return sort.Search(len(o.appRequests), func(i int) bool { return o.appRequests[i].Request.Seq >= seq })
	}
	w, end := o.CommitWindow(order), len(o.appRequests)
	if w.appDeathSeq == 0 {
		end = firstFrom(w.UntilSeq + 1)
	}
	list := filter(o.appRequests[min(firstFrom(w.FromSeq), end):end], w.HasRequest)
	slices.SortFunc(list, func(a, b *history.Exchange) int { return a.First.Seq - b.First.Seq })
	return list
}

// WireCommits holds the app's exchanges that may have committed an order, based only on what the proxy saw.
type WireCommits struct {
	// Confirmed lists the exchanges that were seen to commit a transaction.
	Confirmed []*history.Exchange
	// Unanswered lists the requests that reached Postgres and may have committed, but got no answer.
	Unanswered []*history.Exchange
	// IsAmbiguous means that a commit in Confirmed may belong to another order, or to a relay inside the app.
	IsAmbiguous bool
}

// WireCommits returns the commits that the app requested during the order's [CommitWindow]. The reply may be
// outside that window, because the app may time out and answer its caller first.
func (o *Orders) WireCommits(order string) WireCommits {
	commits := WireCommits{IsAmbiguous: o.view.Publisher() == faults.App || o.countConcurrentOrders(order) > 0}
	for _, x := range o.AppRequestsDuring(order) {
		switch {
		case x.WasSeenToCommit():
			commits.Confirmed = append(commits.Confirmed, x)
		case x.Answer == nil && (!x.ArrivedInTx || x.Label.MayCommitBlock()):
			commits.Unanswered = append(commits.Unanswered, x)
		}
	}
	return commits
}
