package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func noGhostEvent() Rule {
	return Rule{
		Name:                 NoGhostEvent,
		IsForEachDestination: true,
		IsAlwaysRequired:     true,
		Description: "No event exists without a committed order. An event is a ghost if the committed query never finds its order, and the order cannot have " +
			"committed unseen. That means that the app committed no transaction while it placed the order, and that no commit of the app was left " +
			"without a reply. A transaction that changed only other tables does not count, if the fault-free run shows which table holds the orders. " +
			"If the database's log could be read, that log decides which orders were committed. An order that is archived or deleted later does not " +
			"make a ghost, but one that a failover to a lagging standby takes away does. The app's answer, ok or failed, decides nothing. " +
			"The event of an operation is a ghost if the request wrote or published it, and the operation's query never showed its change. " +
			"Where messages end at their destination, such as an HTTP endpoint, a request that was refused shows a ghost too. Without a broker, a handler's effect stands for the event.",
		Judge: judgeGhostEvents,
	}
}

func judgeGhostEvents(f *facts.Facts) (r Finding) {
	if f.Trial.HasHandlers() {
		return judgeEffectsWithoutOrder(f)
	}
	for _, name := range f.Log.UnknownOrders {
		if f.Orders.IsPlanned(name) {
			r.addUnknownReason(fmt.Sprintf("%s an event of %s, but the app was never asked for that order", f.Noun.LogHolds(), name))
		} else {
			r.addUnknownReason(f.Noun.LogHolds() + " an event that names neither an order of the trial nor the id of a committed row")
		}
	}
	r.addUnknownReason(f.Log.WhyUnreadable())
	uncommitted := uncommittedTypesByOrder(f)
	for _, order := range f.Orders.All {
		r.judgeGhostsOf(f, order, uncommitted[order])
	}
	return r
}

func uncommittedTypesByOrder(f *facts.Facts) map[string][]string {
	uncommitted := map[string][]string{}
	for _, row := range f.History.LatestReading(history.LedgerCommitted).Committed {
		if row.Uncommitted != "" {
			uncommitted[row.Order] = history.SplitTypes(row.Uncommitted)
		}
	}
	return uncommitted
}

func (r *Finding) judgeGhostsOf(f *facts.Facts, order string, uncommittedTypes []string) {
	switch {
	case f.Orders.IsCommitted(order):
		r.judgeUncommittedPart(f, order, uncommittedTypes)
	case f.History.ChangesOrder(order):
		r.judgeUncommittedOperation(f, order)
	case len(f.Log.EntriesByOrder[order]) == 0:
		r.judgeRefusedGhost(f, order)
	default:
		r.judgeUncommittedOrder(f, order)
	}
}

// judgeUncommittedOrder judges an order that has an event and no row.
func (r *Finding) judgeUncommittedOrder(f *facts.Facts, order string) {
	switch why, rowDeleted := whyNotGhost(f, order); {
	case f.History.IsUndone(order):
		summary := f.Noun.LogHolds() + " an event of " + order + ", which a failover took away"
		r.addViolation(Violation{Summary: summary, Order: order, EventID: f.Log.EntriesByOrder[order][0].EventID}, func() []string {
			return evidence.Lines(f, order, "", []string{
				"the old primary had committed " + order + ", and the standby lacked it when it was promoted",
				evidence.LogPositionNote("an event of "+order, f.Log.EntriesByOrder[order][0]),
			})
		})
	case rowDeleted:
	case why != "":
		r.addUnknownReason(fmt.Sprintf("%s an event of %s and the committed query never found that order, but %s", f.Noun.LogHolds(), order, why))
	default:
		summary := f.Noun.LogHolds() + " an event of " + order + ", which never committed"
		if f.History.Call(order).Call.Op == history.OpAbort {
			summary = f.Noun.LogHolds() + " an event of " + order + ", which the business rolled back"
		}
		r.addViolation(Violation{Summary: summary, Order: order, EventID: f.Log.EntriesByOrder[order][0].EventID}, func() []string {
			return evidence.Lines(f, order, "", ghostNotes(f, order))
		})
	}
}

// isGhost reports whether [NoGhostEvent] objects to the event. A consumer is right not to apply it.
func isGhost(f *facts.Facts, event facts.LoggedEvent) bool {
	if f.History.Call(event.OrderToken) == nil || f.Orders.IsCommitted(event.OrderToken) && f.Trial.Route == "" {
		return false
	}
	var r Finding
	r.judgeGhostsOf(f, event.OrderToken, uncommittedTypesByOrder(f)[event.OrderToken])
	return slices.ContainsFunc(r.Violations, func(v Violation) bool {
		return !f.Orders.IsCommitted(v.Order) || slices.ContainsFunc(f.Log.EntriesWithID(v.EventID), func(e facts.LogEntry) bool { return e.Type == event.Type })
	})
}

// judgeUncommittedPart judges a request that has made only some of its commits. It has a ghost if it has more events of a type than
// those commits account for.
func (r *Finding) judgeUncommittedPart(f *facts.Facts, order string, uncommitted []string) {
	operation := f.History.OperationOf(order)
	if operation == nil {
		return
	}
	for _, eventType := range facts.Unique(uncommitted) {
		isSame := func(other string) bool { return other == eventType }
		allowed := max(0, len(lists.Keep(operation.Events, isSame))-len(lists.Keep(uncommitted, isSame)))
		found := lists.Keep(f.Operations.FirstArrivals(order), func(e facts.LogEntry) bool { return isSame(e.Type) })
		if len(found) <= allowed {
			continue
		}
		summary := fmt.Sprintf("%s an event of %s (%s) about a change that never committed", f.Noun.LogHolds(), order, eventType)
		r.addViolation(Violation{Summary: summary, Order: order, EventID: found[len(found)-1].EventID}, func() []string {
			note := fmt.Sprintf("the commits of %s account for %d of its %d events of that type", order, allowed, len(found))
			return evidence.Lines(f, order, "", slices.Concat([]string{note}, transactionNotes(f, order), positionNotes(order, found)))
		})
	}
}

// judgeRefusedGhost judges an order that has neither a row nor an entry in the log. At a destination where messages end,
// a refused request shows a ghost too: the receiver has seen the event, and only its own error kept it from acting.
func (r *Finding) judgeRefusedGhost(f *facts.Facts, order string) {
	publishes := f.Traffic.PublishesOf(order)
	i := slices.IndexFunc(publishes, func(x *history.Exchange) bool { return x.Refused() })
	if f.Trial.Destination == "" || i < 0 || f.History.Call(order) == nil || f.History.IsUndone(order) {
		return
	}
	what := f.Noun.The() + " got and refused an event of "
	switch why, rowDeleted := whyNotGhost(f, order); {
	case rowDeleted:
	case why != "":
		r.addUnknownReason(what + order + " and the committed query never found that order, but " + why)
	default:
		r.addViolation(Violation{Summary: what + order + ", which never committed", Order: order}, func() []string {
			return evidence.Lines(f, order, "", []string{
				fmt.Sprintf("%s carried the event, and was answered with %s", publishes[i].Name(), publishes[i].Answer.Wire.Error),
				"the committed query never returned " + order,
			})
		})
	}
}

// whyNotGhost returns a reason why an order may have committed although it has an event and no row. The result
// rowDeleted means that nothing is wrong: the harness saw the commit, and this target deletes rows.
func whyNotGhost(f *facts.Facts, order string) (why string, rowDeleted bool) {
	switch unreadable := f.Traffic.WhyUnreadable(faults.App, faults.Postgres); {
	case f.Trial.Route != "": // the ledger itself comes from the log
		return "", false
	case f.Commits.WroteOrderRow(order):
		return "the log of " + f.Database.Noun + " shows a row of it in " + f.Trial.OrderTable + ", which the committed query does not return", f.Commits.MayHaveRemovedOrderRow(order)
	case unreadable != "":
		return unreadable + ", so the harness may have missed its commit", false
	case len(f.Traffic.BypassingConnections) > 0:
		return "some connections went past the proxies, so the harness may have missed its commit", false
	case !f.Traffic.HasMessageBetween(faults.App, faults.Postgres):
		return "the app was never seen to talk to " + f.Database.Noun + ", so the harness may have missed its commit", false
	case f.Commits.ContainAllOrderRows():
		return "", false
	}
	commits := f.Orders.WireCommits(order)
	if f.Orders.AreWrittenByDirectSQL() {
		commits.Confirmed = slices.DeleteFunc(commits.Confirmed, f.Orders.CannotChangeOrderTable)
		commits.Unanswered = slices.DeleteFunc(commits.Unanswered, f.Orders.CannotChangeOrderTable)
	}
	switch seen := len(commits.Confirmed) > 0; {
	case seen && commits.IsAmbiguous:
		return "the app committed a transaction at that time, which may or may not have been that order's", false
	case seen && f.Orders.HasDisappearedRows && f.History.Call(order).Call.Op == history.OpPlace:
		return "", true
	case seen:
		return "the app committed a transaction while it placed the order: either the row was removed before the harness read it, or the transaction wrote something else", false
	case len(commits.Unanswered) > 0:
		return fmt.Sprintf("the app's request %q reached %s, and no reply was seen", commits.Unanswered[0].Label, f.Database.Noun), false
	}
	return "", false
}

// noCommitNote says what shows that the order never committed.
func noCommitNote(f *facts.Facts, order string) string {
	note := "no transaction was seen to commit on an app link while " + order + " was placed, and no commit was left without a reply"
	switch {
	case f.History.ChangesOrder(order):
		return "the log of " + f.Database.Noun + " has no transaction of it that changed a table of its query"
	case f.Commits.ContainAllOrderRows():
		return "the log of " + f.Database.Noun + " has no transaction that committed a row of it in " + f.Trial.OrderTable
	case f.Orders.AreWrittenByDirectSQL():
		return strings.Replace(note, "transaction", "transaction that changes "+f.Trial.OrderTable, 1)
	}
	return note
}

func ghostNotes(f *facts.Facts, order string) []string {
	notes := []string{"the committed query never found " + order, noCommitNote(f, order)}
	if name := f.Log.InferredNameByOrder[order]; name != "" {
		notes = append(notes, fmt.Sprintf("the event names the order %q, which is not the id of any committed row; it must mean %s, which has neither a row nor another event", name, order))
	}
	for _, entry := range f.Log.EntriesByOrder[order] {
		notes = append(notes, evidence.LogPositionNote("an event of "+order, entry))
	}
	return notes
}
