package workload

import (
	"cmp"
	"slices"
	"sync/atomic"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/properties"
)

// CommitStyle describes how the app commits an order, so that the harness can recognise and delay the commit.
type CommitStyle struct {
	// commitLabel is the label of the request that commits the order. requestCountBeforeCommit is the number of earlier requests
	// with the same label that the app sends for one order.
	commitLabel              string
	requestCountBeforeCommit int
	// access, unless it is zero, tells the commit from those of other transactions. Only the commits with it are then counted.
	access faults.Access
	// changeKind and changedTable identify one write of the order's transaction, such as an insert into the order
	// table.
	changeKind, changedTable string
	// lastWrite is the last write of that transaction that names the order, if it is known.
	lastWrite database.Write
	// otherConnSendsSameRequest is true if another connection of the app sends a request with the same label as the
	// commit. The two requests may then arrive in either order.
	otherConnSendsSameRequest bool
	// loopWritesEvents keeps what earlier trials have shown, because in one trial the loop may commit inside every call.
	loopWritesEvents bool
	// isConfirmed is true if the style was observed on an order whose commit the harness tried to delay. A confirmed
	// style is not replaced by the style of other orders.
	isConfirmed bool
}

// NewCommitStyle returns the style to assume before any order was seen: a plain COMMIT.
func NewCommitStyle() *CommitStyle { return &CommitStyle{commitLabel: string(label.Commit)} }

// UsualCommitStyle holds the style of a run's first fault-free order. A trial that begins with overlapping orders has no earlier order
// to learn from, and would have to be repeated. The zero value is ready for use, and safe for concurrent use.
type UsualCommitStyle struct{ style atomic.Pointer[CommitStyle] }

// NoteCommitStyle follows a fault-free trial, after the ledgers were read for the last time.
func (w *Workload) NoteCommitStyle() {
	if w.UsualCommitStyle == nil || w.UsualCommitStyle.style.Load() != nil {
		return
	}
	view := history.NewView(w.Recorder.History())
	if style, found := w.commitHolder.findCommitStyle(view, view.Commits(), ""); found {
		w.UsualCommitStyle.style.Store(&style)
	}
}

// findCommitStyle finds out how the order was committed. If the parameter order is empty, findCommitStyle uses the
// last order that was placed without a concurrent call and without a fault.
func (h *commitHolder) findCommitStyle(view *history.View, commits []history.Transaction, order string) (style CommitStyle, found bool) {
	orders, undisturbed := h.readOrderCommits(view, commits), ""
	calledAt := map[string]int{} // the index in the history of each unanswered call
	for i, e := range view.Events {
		switch {
		case e.Fault != nil:
			undisturbed = ""
		case e.Call != nil && e.Call.Op == history.OpPlace:
			calledAt[e.Call.Order] = i
			if undisturbed = e.Call.Order; len(calledAt) > 1 {
				undisturbed = ""
			}
		case e.Answer != nil:
			if o := e.Answer.Order; o == cmp.Or(order, undisturbed) {
				call := view.Events[calledAt[o] : i+1]
				if s := commitStyleOfCall(call, orders.findTransactionToHold(o), h.Commits.OrderTable); s.commitLabel != "" || !found {
					style, found = s, s.commitLabel != ""
				}
			}
			delete(calledAt, e.Answer.Order)
		}
	}
	style.loopWritesEvents = orders.loopWritesEvents
	return style, found
}

// commitStyleOfCall finds out how the app committed the transaction tx. The parameter call is the part of the
// history between a call to the app and the app's answer. If tx is nil, commitStyleOfCall uses the first reply of
// PostgreSQL that reports a commit.
func commitStyleOfCall(call []properties.Event, tx *history.Transaction, orderTable string) CommitStyle {
	link := call[0].Call.Instance + "/" + string(faults.Postgres)
	style := CommitStyle{changeKind: history.ChangeInsert, changedTable: orderTable}
	var commit *properties.Wire
	if tx != nil && tx.CommittedBy.Request.Wire.Link == link {
		commit = tx.CommittedBy.Request.Wire
		for _, r := range tx.Rows {
			if r.Kind == history.ChangeInsert || r.Kind == history.ChangeUpdate {
				style.lastWrite = database.Write{Kind: r.Kind, Table: r.Table}
			}
		}
		// The last matching candidate in this list is used, so the list goes from least to most specific. A relay
		// inside the app also updates rows, and other transactions of the call may insert into an audit table.
		for _, candidate := range []properties.Changed{{Kind: history.ChangeUpdate}, {Kind: history.ChangeInsert}, {Kind: history.ChangeInsert, Table: orderTable}} {
			if at := slices.IndexFunc(tx.Rows, func(r properties.Changed) bool {
				return r.Kind == candidate.Kind && r.Table == cmp.Or(candidate.Table, r.Table)
			}); at >= 0 {
				style.changeKind, style.changedTable = candidate.Kind, tx.Rows[at].Table
			}
		}
	}
	for _, plainCommit := range []bool{true, false} {
		for _, e := range call {
			if w := e.Wire; commit == nil && w != nil && w.Link == link && w.Ended == history.EndedCommit && label.Of(w.Label).IsCommitOnly() == plainCommit {
				commit = w
			}
		}
	}
	if commit == nil {
		return style
	}
	style.recognise(commit, call)
	return style
}

// recognise sets the fields by which the proxy finds the commit among the requests of a call.
func (s *CommitStyle) recognise(commit *properties.Wire, call []properties.Event) {
	s.commitLabel = commit.Label
	if typical := (faults.Access{Verb: faults.Verb(s.changeKind), Table: s.changedTable}); slices.Contains(commit.Accesses, typical) {
		s.access = typical
	}
	for _, e := range call {
		w := e.Wire
		if w == nil || w.What != properties.WireRequest || w.Link != commit.Link {
			continue
		}
		if w.Label == commit.Label && (s.access.IsZero() || slices.Contains(w.Accesses, s.access)) {
			if s.otherConnSendsSameRequest = s.otherConnSendsSameRequest || w.Conn != commit.Conn; w.N < commit.N {
				s.requestCountBeforeCommit++
			}
		}
	}
}
