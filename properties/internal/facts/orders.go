package facts

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// Orders knows which orders the trial placed, which of them the committed query found, and when
// the app can have committed each one.
type Orders struct {
	// All are the tokens of the planned orders and aborts, each once, in the order of the workload.
	All []string
	// Committed has every order that any reading of the committed query found.
	Committed map[string]CommittedRow
	// RowsDisappear means that an order of one reading was missing in a later one.
	RowsDisappear bool

	view    *history.View
	traffic *Traffic
	byRowID map[string]string // "" if two orders share the id
}

// CommittedRow is an order's row in the first reading that found it.
type CommittedRow struct {
	ID        string
	FirstRead *history.Event
}

func newOrders(view *history.View, traffic *Traffic) *Orders {
	o := &Orders{view: view, traffic: traffic, Committed: map[string]CommittedRow{}, byRowID: map[string]string{}}
	for _, order := range slices.Concat(view.Trial.Orders, view.Trial.Aborts) {
		o.All = AppendNew(o.All, order)
	}
	for _, reading := range view.Readings(history.LedgerCommitted) {
		found := map[string]bool{}
		for _, row := range reading.Ledger.Committed {
			found[row.Order] = true
			if other, known := o.byRowID[row.ID]; known && other != row.Order {
				o.byRowID[row.ID] = ""
			} else {
				o.byRowID[row.ID] = row.Order
			}
			if !o.IsCommitted(row.Order) {
				o.Committed[row.Order] = CommittedRow{row.ID, reading}
			}
		}
		o.RowsDisappear = o.RowsDisappear || len(found) < len(o.Committed)
	}
	return o
}

// IsCommitted reports whether any reading of the committed query found the order.
func (o *Orders) IsCommitted(order string) bool { return o.Committed[order].FirstRead != nil }

// AnsweredOK reports whether the app answered the call for the order with ok.
func (o *Orders) AnsweredOK(order string) bool {
	answer := o.view.Answer(order)
	return answer != nil && answer.Answer.Outcome == history.OK
}

// FinalRows counts the order's rows in the final reading of the committed query.
func (o *Orders) FinalRows(order string) int {
	return len(filter(o.view.Final(history.LedgerCommitted).Committed, func(row history.Row) bool { return row.Order == order }))
}

// Token returns the trial's token for the order that a message names. A message may name its
// order by the token or by the id of the row. An unknown name is returned unchanged.
func (o *Orders) Token(name string) string {
	if name == "" || slices.Contains(o.All, name) {
		return name
	}
	return cmp.Or(o.byRowID[name], name)
}

// Window says when, and on which connections, the app can have sent an order's commit.
type Window struct {
	// From and Until are seqs. From is 0 if the app was never asked for the order.
	From, Until int
	// Instance is the app that was asked.
	Instance string
	// diedSeq is when that instance died, or 0. What a process sent before it died may be delivered
	// later, so its connections count to their end. The connections of its successor count until Until.
	diedSeq int
}

// HasRequest reports whether the exchange's request was sent in the window.
func (w Window) HasRequest(x *Exchange) bool {
	if w.From == 0 || x.Request == nil || x.Request.Seq < w.From {
		return false
	}
	return x.Request.Seq <= w.Until || x.Instance() == w.Instance && x.conn.firstSeq < w.diedSeq
}

// Spans reports whether the exchange was first seen during the window, on any connection.
func (w Window) Spans(x *Exchange) bool { return x.First.Seq > w.From && x.First.Seq < w.Until }

// Window returns the order's window, which runs from the call to the answer. If the outcome is
// unknown, the window ends when the app dies, or else with the history. An order that the app
// accepted for later may outlive the process, so a death does not end its window.
//
// The history always has a call before the death of the process that got the call.
func (o *Orders) Window(order string) Window {
	call, answer := o.view.Call(order), o.view.Answer(order)
	if call == nil {
		return Window{}
	}
	w := Window{From: call.Seq, Until: len(o.view.Events), Instance: call.Call.Instance}
	switch death := (Health{o.view}).DeathAfter(w.Instance, w.From); {
	case answer != nil && answer.Answer.Outcome != history.Unknown:
		if w.Until = answer.Seq; death < w.Until {
			w.diedSeq = death
		}
	case death <= w.Until && (answer == nil || !answer.Answer.Accepted):
		w.Until, w.diedSeq = death, death
	}
	return w
}

// concurrent counts the other orders whose windows overlap this order's.
func (o *Orders) concurrent(order string) int {
	w := o.Window(order)
	return len(filter(o.view.Calls, func(call *history.Event) bool {
		other := o.Window(call.Call.Order)
		return call.Call.Order != order && other.From < w.Until && w.From < other.Until
	}))
}

// WireCommits are the app's exchanges that may have committed an order, judging by the wire alone.
type WireCommits struct {
	// Seen are the exchanges that were seen to commit a transaction.
	Seen []*Exchange
	// Unanswered are the requests that can commit, were delivered, and got no answer.
	Unanswered []*Exchange
	// Ambiguous means that a commit in Seen may belong to another order, or to a relay inside the app.
	Ambiguous bool
}

// WireCommits returns the commits in the order's window. The time of the request counts, because
// the reply may come after the app has given up and answered its caller.
func (o *Orders) WireCommits(order string) WireCommits {
	commits, w := WireCommits{Ambiguous: o.view.Publisher() == faults.App || o.concurrent(order) > 0}, o.Window(order)
	for _, x := range o.traffic.Exchanges {
		switch {
		case !x.On(faults.App, faults.Postgres) || !w.HasRequest(x):
		case x.Committed():
			commits.Seen = append(commits.Seen, x)
		case x.Answer == nil && (!x.inBlock || slices.ContainsFunc(x.Label.Statements(), canCommitBlock)):
			commits.Unanswered = append(commits.Unanswered, x)
		}
	}
	return commits
}

// canCommitBlock reports whether the statement can commit an open transaction block. The label "..."
// stands for statements that a long label leaves out.
func canCommitBlock(statement label.Label) bool {
	return slices.Contains([]label.Label{label.Commit, "end", "prepare", "..."}, statement.Verb())
}
