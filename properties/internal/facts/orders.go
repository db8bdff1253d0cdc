package facts

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// Orders records which orders the trial placed, and which of them the manifest's committed query found. It also
// tells when the app can have committed each order.
type Orders struct {
	// All lists the token of each planned order once, in workload order. The list includes the orders that the app
	// must roll back.
	All []string
	// Committed holds the row of every order that the manifest's committed query returned at any time.
	Committed map[string]CommittedRow
	// HasDisappearedRows means that the manifest's committed query returned an order once, and did not return it
	// later.
	HasDisappearedRows bool

	view         *history.View
	traffic      *Traffic
	orderByRowID map[string]string // "" if two orders share the id
}

// CommittedRow is an order's row, as the manifest's committed query first returned it.
type CommittedRow struct {
	ID           string
	FirstReading *history.Event
}

func newOrders(view *history.View, traffic *Traffic) *Orders {
	o := &Orders{view: view, traffic: traffic, Committed: map[string]CommittedRow{}, orderByRowID: map[string]string{}}
	for _, order := range slices.Concat(view.Trial.Orders, view.Trial.Aborts) {
		o.All = AppendUnique(o.All, order)
	}
	for _, reading := range view.Readings(history.LedgerCommitted) {
		found := map[string]bool{}
		for _, row := range reading.Ledger.Committed {
			found[row.Order] = true
			if other, known := o.orderByRowID[row.ID]; known && other != row.Order {
				o.orderByRowID[row.ID] = ""
			} else {
				o.orderByRowID[row.ID] = row.Order
			}
			if !o.IsCommitted(row.Order) {
				o.Committed[row.Order] = CommittedRow{row.ID, reading}
			}
		}
		o.HasDisappearedRows = o.HasDisappearedRows || len(found) < len(o.Committed)
	}
	return o
}

// IsCommitted reports whether the manifest's committed query ever returned the order.
func (o *Orders) IsCommitted(order string) bool { return o.Committed[order].FirstReading != nil }

// AnsweredOK reports whether the app answered the call for the order with ok.
func (o *Orders) AnsweredOK(order string) bool {
	answer := o.view.Answer(order)
	return answer != nil && answer.Answer.Outcome == history.OK
}

// CountFinalRows returns how many rows the manifest's committed query returned for the order at the end of the
// trial.
func (o *Orders) CountFinalRows(order string) int {
	return len(filter(o.view.FinalReading(history.LedgerCommitted).Committed, func(row history.Row) bool { return row.Order == order }))
}

// TokenForName returns the harness's name for an order, such as o1. The argument is the name in a message, which may be
// the token itself or the id of the order's row. An unknown name is returned unchanged.
func (o *Orders) TokenForName(name string) string {
	if name == "" || slices.Contains(o.All, name) {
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
func (w CommitWindow) HasRequest(x *Exchange) bool {
	if w.FromSeq == 0 || x.Request == nil || x.Request.Seq < w.FromSeq {
		return false
	}
	return x.Request.Seq <= w.UntilSeq || x.Instance() == w.Instance && x.conn.firstSeq < w.appDeathSeq
}

// ContainsStartOf reports whether the exchange was first seen during the window, on any connection.
func (w CommitWindow) ContainsStartOf(x *Exchange) bool {
	return x.First.Seq > w.FromSeq && x.First.Seq < w.UntilSeq
}

// CommitWindow returns the period in which the app can have committed the order. The period normally lasts from the call
// to the answer. If the outcome is unknown, the period ends when the app dies, or else at the end of the history.
// If the app accepted the order for a later commit, the app's death does not end the period, because a restarted
// app may still commit the order.
//
// The history always records a call before the death of the process that received the call.
func (o *Orders) CommitWindow(order string) CommitWindow {
	call, answer := o.view.Call(order), o.view.Answer(order)
	if call == nil {
		return CommitWindow{}
	}
	w := CommitWindow{FromSeq: call.Seq, UntilSeq: len(o.view.Events), Instance: call.Call.Instance}
	switch death := (Health{o.view}).ProcessEndSeqAfter(w.Instance, w.FromSeq); {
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
	return len(filter(o.view.Calls, func(call *history.Event) bool {
		other := o.CommitWindow(call.Call.Order)
		return call.Call.Order != order && other.FromSeq < w.UntilSeq && w.FromSeq < other.UntilSeq
	}))
}

// WireCommits holds the app's exchanges that may have committed an order, based only on what the proxy saw.
type WireCommits struct {
	// Confirmed lists the exchanges that were seen to commit a transaction.
	Confirmed []*Exchange
	// Unanswered lists the requests that reached Postgres and may have committed, but got no answer.
	Unanswered []*Exchange
	// IsAmbiguous means that a commit in Confirmed may belong to another order, or to a relay inside the app.
	IsAmbiguous bool
}

// WireCommits returns the commits that the app requested during the order's [CommitWindow]. The reply may be
// outside that window, because the app may time out and answer its caller first.
func (o *Orders) WireCommits(order string) WireCommits {
	commits, w := WireCommits{IsAmbiguous: o.view.Publisher() == faults.App || o.countConcurrentOrders(order) > 0}, o.CommitWindow(order)
	for _, x := range o.traffic.Exchanges {
		switch {
		case !x.IsBetween(faults.App, faults.Postgres) || !w.HasRequest(x):
		case x.Committed():
			commits.Confirmed = append(commits.Confirmed, x)
		case x.Answer == nil && (!x.isInTransaction || slices.ContainsFunc(x.Label.Statements(), canCommitTransaction)):
			commits.Unanswered = append(commits.Unanswered, x)
		}
	}
	return commits
}

// canCommitTransaction reports whether the statement can commit an open transaction block. A long label is
// shortened with "...", which may hide such a statement.
func canCommitTransaction(statement label.Label) bool {
	return slices.Contains([]label.Label{label.Commit, "end", "prepare", "..."}, statement.Verb())
}
