package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func noGhostEvent() Rule {
	return Rule{
		Name:   NoGhostEvent,
		Always: true,
		About: "No event exists without a committed order. An event is a ghost when its order is in no committed reading of " +
			"the whole trial and its commit cannot have happened unseen: no transaction was seen to commit on an app link " +
			"while the order was being placed, and no commit was delivered there whose end was not seen; a transaction that only " +
			"changed other tables does not count, where the fault-free run shows which table the app writes orders to. Where the " +
			"server's own log was read, it tells which orders were committed. An order that is archived or deleted later makes no ghost. The app's answer, ok or failed, decides nothing.",
		Judge: judgeGhostEvents,
	}
}

func judgeGhostEvents(f *facts.Facts) (r Finding) {
	for _, name := range f.Log.UnknownOrders {
		if slices.Contains(f.Orders.All, name) {
			r.unknown(fmt.Sprintf("the log holds an event of %s, which was planned and never asked for", name))
		} else {
			r.unknown("the log holds an event whose order is neither one that the trial placed nor the id of a committed row")
		}
	}
	r.unknown(f.Log.WhyUnreadable())
	for _, order := range f.Orders.All {
		if f.Orders.IsCommitted(order) || len(f.Log.ByOrder[order]) == 0 {
			continue
		}
		switch why, rowDeleted := whyNotGhost(f, order); {
		case rowDeleted:
		case why != "":
			r.unknown(fmt.Sprintf("the log holds an event of %s and no reading shows its row, but %s", order, why))
		default:
			summary := "the broker's log holds an event of " + order + ", which never committed"
			if f.History.Call(order).Call.Op == history.OpAbort {
				summary = "the broker's log holds an event of " + order + ", which the business rolled back"
			}
			r.fail(Violation{Summary: summary, Order: order, EventID: f.Log.ByOrder[order][0].EventID, Evidence: evidence.Lines(f, order, "", ghostNotes(f, order))})
		}
	}
	return r
}

// whyNotGhost says why an order that has an event and no row may have committed all the same.
// RowDeleted means that nothing is wrong: the commit was seen, and this target deletes rows.
func whyNotGhost(f *facts.Facts, order string) (why string, rowDeleted bool) {
	switch unreadable := f.Traffic.WhyUnreadable(faults.App, faults.Postgres); {
	case f.Commits.WroteRow(order):
		return "the server's log has a row of it in " + f.Trial.OrderTable + ", which the committed query leaves out", f.Commits.MayHaveRemoved(order)
	case unreadable != "":
		return unreadable + ", so its commit may have passed unseen", false
	case len(f.Traffic.Bypassed) > 0:
		return "connections came past the proxies, so its commit may have passed unseen", false
	case !f.Traffic.Seen(faults.App, faults.Postgres):
		return "the app was never seen to talk to Postgres, so its commit may have passed unseen", false
	case f.Commits.ShowAllOrders():
		return "", false
	}
	commits := f.Orders.WireCommits(order)
	if f.Orders.WrittenByStatements() {
		commits.Seen = slices.DeleteFunc(commits.Seen, f.Orders.LeavesOrderTableAlone)
		commits.Unanswered = slices.DeleteFunc(commits.Unanswered, f.Orders.LeavesOrderTableAlone)
	}
	switch seen := len(commits.Seen) > 0; {
	case seen && commits.Ambiguous:
		return "a transaction committed on the app's link at that time, perhaps not its own", false
	case seen && f.Orders.RowsDisappear && f.History.Call(order).Call.Op == history.OpPlace:
		return "", true
	case seen:
		return "a transaction committed on the app's link while it was placed: either the row was removed before it was read, or the commit was of something else", false
	case len(commits.Unanswered) > 0:
		return fmt.Sprintf("%q was delivered on the app's link and its end was never seen", commits.Unanswered[0].Label), false
	}
	return "", false
}

func ghostNotes(f *facts.Facts, order string) []string {
	noCommit := "no transaction was seen to commit on an app link while " + order + " was placed, and no commit was left without an end"
	switch {
	case f.Commits.ShowAllOrders():
		noCommit = "the server's log has no transaction that committed a row of it in " + f.Trial.OrderTable
	case f.Orders.WrittenByStatements():
		noCommit = strings.Replace(noCommit, "transaction", "transaction with a change of "+f.Trial.OrderTable, 1)
	}
	notes := []string{order + " is in no committed reading of the trial", noCommit}
	if name := f.Log.Inferred[order]; name != "" {
		notes = append(notes, fmt.Sprintf("the event names its order %q, the id of no committed row; %s is the order that has neither a row nor another event", name, order))
	}
	for _, entry := range f.Log.ByOrder[order] {
		notes = append(notes, evidence.PositionNote("an event of "+order, entry))
	}
	return notes
}
