package rules

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties/internal/evidence"
	"github.com/outboxtest/outboxtest/properties/internal/facts"
)

// This file has the parts of [AppliedOnce], [OneEventPerChange] and [RepeatsHaveAKey] for a request that was sent again.

// judgeResentOnce leaves out the further destinations, because the rows are the same for all.
func judgeResentOnce(f *facts.Facts) Finding {
	if history.IsAtFurtherDestination(f.Trial) {
		return Finding{}
	}
	return judgeResent(f, true)
}

// judgeResent judges the rows of the request's copies. A sure bug belongs to [AppliedOnce], and any other to [OneEventPerChange].
func judgeResent(f *facts.Facts, isForSureBugs bool) (r Finding) {
	resent, bug := f.History.Resent(), f.History.FindResentBug()
	isMissing := resent.LacksWork()
	switch {
	case isMissing && len(JudgeLostEvents(f).Violations)+len(judgeOKAnswers(f).Violations) > 0: // those rules tell the same story
	case isMissing && bug.Kind == history.NoResentBug && isForSureBugs:
		why := "the clock could not skip the hour in which a job or a retry may still finish the work"
		if len(f.History.FiredFaults) == 0 {
			why = "no fault has fired, so the request did something else than the first time"
		}
		r.addUnknownReason(fmt.Sprintf("the request lacks %s, but %s", quoteEach(resent.Missing), why))
	case bug.Kind != history.NoResentBug && bug.IsSure == isForSureBugs:
		r.addViolationOfRequest(f, describeResentBug(bug))
	}
	return r
}

func judgeCallsOfResent(f *facts.Facts) (r Finding) {
	if unkeyed := f.History.Resent().Unkeyed; len(unkeyed) > 0 {
		r.addViolationOfRequest(f, fmt.Sprintf("%s was repeated for one request, without a key that stayed the same", quoteEach(unkeyed)))
	}
	return r
}

func (r *Finding) addViolationOfRequest(f *facts.Facts, summary string) {
	order := f.Trial.Orders[0]
	r.addViolation(Violation{Summary: summary, Order: order}, func() []string {
		notes := transactionNotes(f, order)
		for _, e := range f.History.AnswersToCopies() {
			notes = append(notes, facts.WithReason(fmt.Sprintf("the answer to %s: %s%s", e.Answer.Order, e.Answer.Outcome, e.Answer.DescribeResponse()), e.Answer.Error))
		}
		return evidence.Lines(f, order, "", notes)
	})
}

func describeResentBug(bug history.ResentBug) string {
	return fmt.Sprintf(map[history.ResentBugKind]string{
		history.AppliedAfterSuccess: "the request was sent again after its success, and repeated %s",
		history.AppliedInRace:       "two copies of the request came at once, and both committed %s",
		history.AppliedAfterFault:   "the request's retry repeated %s",
		history.AppliedByWorker:     "the request was sent once, and %s was repeated",
		history.KeptAfterRollback:   "a request was rolled back, and the next one stored its %s too",
		history.ServedWithoutWork:   "the request was answered with a success, and %s never happened",
		history.RetrySkipped:        "the request's retry was answered with a success, and %s never happened",
		history.RetryRefused:        "the request's retries were refused for over an hour, and %s never happened",
	}[bug.Kind], quoteEach(bug.Effects))
}

func quoteEach(lines []string) string { return `"` + strings.Join(lines, `" and "`) + `"` }
