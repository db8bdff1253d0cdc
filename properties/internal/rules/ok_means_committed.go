package rules

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

func okMeansCommitted() Rule {
	return Rule{
		Name:             OKMeansCommitted,
		IsAlwaysRequired: true,
		Description: "An order that the app answered with ok is committed. An app breaks this rule if it drops the error of a commit, or if it answers before " +
			"it commits and is then killed. HTTP status 202 promises no commit, so it does not count. A missing order is a violation only if the " +
			"fault-free run has shown that the committed query works, and the order cannot have committed unseen. If the database's log could be read, " +
			"that log decides which orders were committed. An order that is archived or deleted later is no violation. An order that has an event and " +
			"no row belongs to no-ghost-event.",
		Judge: judgeOKAnswers,
	}
}

func judgeOKAnswers(f *facts.Facts) (r Finding) {
	missing := slices.DeleteFunc(slices.Clone(f.Trial.Orders), func(order string) bool {
		return !f.Orders.AnsweredOK(order) || f.History.Answer(order).Answer.Accepted || f.History.IsProbeOrder(order) || f.History.IsUndone(order) ||
			f.Orders.IsCommitted(order) || len(f.Log.EntriesByOrder[order]) > 0 || f.Operations.MayChangeNothing(order)
	})
	if len(missing) == 0 {
		return r
	}
	whyTrialProvesNothing := whyMissingOrdersProveNothing(f)
	for _, order := range missing {
		if why := cmp.Or(whyOrderMayHaveCommitted(f, order), whyTrialProvesNothing); why != "" {
			r.addUnknownReason(fmt.Sprintf("%s was answered ok and has neither a row nor an event, but %s", order, why))
			continue
		}
		notes := []string{"the committed query never found " + order + ", although it found every order that was answered ok in the fault-free run", noCommitNote(f, order)}
		r.addViolation(Violation{Summary: order + " was answered ok and never committed", Order: order}, func() []string {
			return evidence.Lines(f, order, "", notes)
		})
	}
	return r
}

// whyMissingOrdersProveNothing returns a reason why the app may not be to blame for any order that the trial misses.
func whyMissingOrdersProveNothing(f *facts.Facts) string {
	switch {
	case f.Trial.Baseline == nil || len(f.Trial.Faults) == 0:
		return "no fault-free run has shown that the committed query finds the orders"
	case f.Health.HasServerCrash():
		return "a server crashed, and may have lost the commit"
	case !wasAppDisturbed(f):
		// Only the speed of the machine decides whether such an app commits its last order before the trial ends.
		return "no fault or error reached the app: it may answer before it commits, and the trial may have ended before that commit"
	}
	return ""
}

// wasAppDisturbed reports whether a fault acted on the app, Postgres refused one of its requests, or its process ended
// before the trial did.
func wasAppDisturbed(f *facts.Facts) bool {
	return f.Health.AppDied() ||
		slices.ContainsFunc(f.History.FiredFaults, func(e *history.Event) bool {
			return history.RoleOf(e.Fault.On) == faults.App || e.Fault.InterruptedServer() == faults.Postgres
		}) ||
		slices.ContainsFunc(f.Traffic.Exchanges, func(x *history.Exchange) bool { return x.IsBetween(faults.App, faults.Postgres) && x.Refused() })
}

// whyOrderMayHaveCommitted returns a reason why an order may have committed although it has neither a row nor an event.
func whyOrderMayHaveCommitted(f *facts.Facts, order string) string {
	switch {
	case f.History.ChangesOrder(order) && f.History.LatestReading(history.LedgerCommits).Unread != "":
		return "the log of " + f.Database.Noun + " could not be read"
	case f.History.ChangesOrder(order) && !f.Operations.ChangedTableOfQuery(order), f.Trial.Route != "":
		return ""
	case f.Commits.WroteOrderRow(order) && f.Commits.MayHaveRemovedOrderRow(order):
		return "the log of " + f.Database.Noun + " shows that it was committed, and its row may have been removed since"
	case f.Commits.WroteOrderRow(order):
		return "the log of " + f.Database.Noun + " shows a row of it in " + f.Trial.OrderTable + ", which the committed query does not return"
	case f.Commits.NameOrder(order):
		return "the log of " + f.Database.Noun + " shows a committed row that names it, so the app may have stored it in another table"
	case f.Commits.ContainAllOrderRows():
		return ""
	case f.Orders.HasDisappearedRows:
		// The proxies cannot tell whose commit follows an answer, so only the log of Postgres could rule this out.
		return "other orders have disappeared from the committed query, so its row may have been removed before the harness read it"
	}
	why, _ := whyNotGhost(f, order)
	return why
}
