package facts

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
)

// TakenBackBy returns the later call on the same order, such as a cancellation, because of which the publisher has dropped the call's
// missing event. It returns "" if the history shows no such thing. It accepts the token of any call.
func (o Operations) TakenBackBy(token string) string {
	operation, own := o.view.OperationOf(token), o.view.TransactionsOf(token)
	if operation == nil || !o.changes(token, o.isOutbox) {
		return ""
	}
	for _, call := range o.view.CallsOn(operation.Order) {
		for _, tx := range o.view.TransactionsOf(call.Call.Order) {
			isLater := call.Call.Order != token && tx.Position > own[0].Position
			if isLater && o.wasDroppedAfter(token, tx) {
				return call.Call.Order
			}
		}
	}
	return ""
}

// wasDroppedAfter reports whether the publisher still had the event after the later commit, and then chose not to send it.
func (o Operations) wasDroppedAfter(token string, later history.Transaction) bool {
	removesEvents := slices.ContainsFunc(later.Changes(), func(r history.Changed) bool { return r.Kind == history.ChangeDelete && o.isOutbox(r) })
	mark := o.lastChangeByPublisher(token)
	if removesEvents || mark != nil && mark.Position < later.Position {
		return false
	}
	attempt := o.lastFailedAttempt(token)
	if read := o.readOf(later, mark); read != nil && read.First.Seq > attempt {
		return !o.mayBeLostToFault(token, read)
	}
	// A join need not show the table that it reads. A call with an event is left out, since a relay may wrongly send only the newest.
	isMarkedUnsent := mark != nil && attempt == 0
	return isMarkedUnsent && o.OwesNoEvent(later.Call) && !o.mayBeLostToFault(token, mark.CommittedBy)
}

// lastChangeByPublisher returns the last commit in the background that has changed the call's outbox row, or nil.
func (o Operations) lastChangeByPublisher(token string) *history.Transaction {
	changesRow := func(r history.Changed) bool {
		return o.isOutbox(r) && !r.Adds() && slices.Contains(slices.Concat(r.Orders, r.AddedWith), token)
	}
	for _, tx := range slices.Backward(o.view.Commits()) {
		isOfPublisher := tx.Call == "" && tx.CommittedBy.ArrivedFrom(o.view.Publisher())
		if isOfPublisher && slices.ContainsFunc(tx.Changes(), changesRow) {
			return &tx
		}
	}
	return nil
}

// readOf returns the publisher's last look at a table that the later commit has changed, before the mark if there is one. The outbox
// itself counts only for a call without an event, because an event that overwrites another has lost it.
func (o Operations) readOf(later history.Transaction, mark *history.Transaction) *history.Exchange {
	changes := filter(later.Changes(), func(r history.Changed) bool {
		mayCancel := !o.isOutbox(r) || o.OwesNoEvent(later.Call)
		return mayCancel && !r.IsSame
	})
	return o.view.ExchangesAsSent().Last(func(x *history.Exchange) bool {
		isAfterMark := mark != nil && x.First.Seq > mark.CommittedBy.First.Seq
		if isAfterMark || !x.Succeeded() || x.Answer.At < later.At {
			return false
		}
		namesTable := slices.ContainsFunc(changes, func(r history.Changed) bool { return x.Label.NamesTable(r.TableInSQL()) })
		return namesTable && x.ArrivedFrom(o.view.Publisher()) && !o.mayBePartOfCall(x)
	})
}

func (o Operations) mayBePartOfCall(x *history.Exchange) bool {
	return x.Role() == faults.App && slices.ContainsFunc(o.view.Calls, func(call *history.Event) bool {
		return o.orders.CommitWindow(call.Call.Order).ContainsStartOf(x)
	})
}

// lastFailedAttempt returns the seq of the last publish of the call that did not succeed, or 0.
func (o Operations) lastFailedAttempt(token string) (seq int) {
	for _, x := range o.traffic.PublishesOf(token) {
		isLogged := slices.ContainsFunc(o.log.EntriesByOrder[token], func(e LogEntry) bool { return x.HasEvent(e.EventID) })
		if !isLogged {
			seq = max(seq, x.First.Seq)
		}
	}
	return seq
}

// mayBeLostToFault reports whether a fault was in effect at or after the publisher's decision, and the same workload has the event
// without faults.
func (o Operations) mayBeLostToFault(token string, decision *history.Exchange) bool {
	if baseline := o.view.Trial.Baseline; baseline != nil && baseline.Events[token] == 0 {
		return false
	}
	return slices.ContainsFunc(o.view.Faults, func(f history.FaultRecord) bool {
		doesHarm := f.Fired != nil && !f.Kind.Traits().OnlyReorders
		return doesHarm && (f.Healed == nil || f.Healed.Seq > decision.First.Seq)
	})
}
