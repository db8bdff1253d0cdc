package story

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// resentChecks explains what the copies of a route's request have done. Such a trial judges no consumer by itself.
type resentChecks struct{ trace *orderTrace }

// isAboutCopies reports whether the violation comes from the reading [history.Resent].
func (t *orderTrace) isAboutCopies() bool {
	return t.whole.Resent() != nil && slices.Contains([]string{properties.AppliedOnce, properties.OneEventPerChange, properties.RepeatsHaveAKey}, t.property)
}

func (c resentChecks) causeRules() (rules []causeRule) {
	const storeKey = "Insert the request's key under a unique index, in the same transaction as its effects, and answer a duplicate with the stored result."
	causeByKind := map[history.ResentBugKind]Cause{
		history.AppliedAfterSuccess: {"request-applied-again", "The service does not recognize a request that it has served, and applies it again.", storeKey},
		history.AppliedInRace: {"key-checked-without-lock", "Two copies of a request both find that it is new, before either has committed.",
			"Let a unique index or a row lock decide which copy does the work, in the transaction of its effects. A read before the write does not."},
		history.AppliedAfterFault: {"effect-without-its-key", "The first attempt leaves an effect, and nothing that keeps the retry from repeating it.", storeKey},
		history.AppliedByWorker: {"job-applied-again", "The request comes once, and its work is done again after the fault.",
			"Mark the job as done in the same transaction as its effect."},
		history.KeptAfterRollback: {"memory-outlives-rollback", "The app keeps a value from a transaction that was rolled back, and the next request builds on it.",
			"Fill a cache only after the commit, or empty it after each failure. Or let the statement itself add to the stored amount."},
		history.ServedWithoutWork: {"served-before-work", "The sender gets a success, so it does not try again, and nothing else finishes the work.",
			"Answer with an error unless the work has committed, or is stored as a job that is retried."},
		history.RetrySkipped: retrySkippedCause(),
		history.RetryRefused: {"key-never-released", "The first attempt leaves its key as taken, so each retry is refused, and the work stays undone.",
			"Record the key in the same transaction as the effects, or let a retry take over a claim that has expired."},
	}
	for _, property := range []string{properties.AppliedOnce, properties.OneEventPerChange} {
		rules = append(rules, causeRule{property, c.hasChangedStoredRequest, Cause{"taken-before-work",
			"A job changes the stored request before it does the work, and no job finishes that work after the fault.",
			"Mark the request as done in the same transaction as its effects. If the change is a claim or counts an attempt, let a later job take the request again."}})
	}
	for kind := history.AppliedAfterSuccess; kind <= history.RetryRefused; kind++ {
		matches := func() bool { return c.trace.isAboutCopies() && c.trace.whole.FindResentBug().Kind == kind }
		rules = append(rules, causeRule{properties.AppliedOnce, matches, causeByKind[kind]}, causeRule{properties.OneEventPerChange, matches, causeByKind[kind]})
	}
	return append(rules, causeRule{properties.RepeatsHaveAKey, func() bool { return c.trace.isAboutCopies() }, Cause{"retry-repeats-call",
		"The request's call is made again for a retry, and the receiver cannot tell it from a new one.",
		"Send an Idempotency-Key that each attempt repeats. Take it from the client's own key, or from a row that the retry finds again."}})
}

// hasChangedStoredRequest reports whether the request had stored its work, and a job changed that table before the fault.
func (c resentChecks) hasChangedStoredRequest() bool {
	v := c.trace.whole
	if !c.trace.isAboutCopies() || v.FindResentBug().Kind != history.ServedWithoutWork {
		return false
	}
	answeredSeq, isStored := v.AnswersToCopies()[0].Seq, map[string]bool{}
	for _, tx := range v.Commits() {
		first := tx.CommittedBy.First
		for _, row := range slices.Concat(tx.Rows, tx.Others) {
			switch {
			case first == nil || first.Seq > v.FiredFaults[0].Seq:
			case first.Seq < answeredSeq:
				isStored[row.Table] = isStored[row.Table] || row.Kind == history.ChangeInsert
			case isStored[row.Table] && row.Kind != history.ChangeInsert:
				return true
			}
		}
	}
	return false
}

func retrySkippedCause() Cause {
	return Cause{"retry-skipped", "The first attempt records the key before its work is done, so the retry is taken for a duplicate.",
		"Record the key in the same transaction as the effects, or let a retry go on from where the first attempt has stopped."}
}

// servedRetry returns the number of the copy with a key that has got the first success, from 0. It is 0 too if there is none.
func (c resentChecks) servedRetry() int {
	v := c.trace.whole
	if r := v.Resent(); r == nil || !r.KeyKind.IsSent() {
		return 0
	}
	return max(0, slices.IndexFunc(v.AnswersToCopies(), history.IsServed))
}

// retrySentence says that the sender has tried again, in the story of a lost event. It may be empty.
func (c resentChecks) retrySentence() string {
	if i := c.servedRetry(); i > 0 {
		return c.describeCopy(i, c.trace.whole.AnswersToCopies()[i])
	}
	return ""
}

// sentences says what became of each copy, and what is wrong in the end.
func (c resentChecks) sentences(n narrator, faultSentence string) []string {
	const maxTold = 3
	v, list := c.trace.whole, []string{}
	answers := v.AnswersToCopies()
	for i, answer := range answers {
		if i < maxTold-1 || i == len(answers)-1 {
			list = append(list, c.describeCopy(i, answer))
		}
		if i == 0 && len(v.FiredFaults) > 0 {
			list = append(list, faultSentence)
		}
	}
	return append(list, "So "+n.violationSummary+".")
}

func (c resentChecks) describeCopy(index int, answer *history.Event) string {
	v := c.trace.whole
	call := v.Call(answer.Answer.Order)
	subject := fmt.Sprintf("Copy %d", index+1)
	if index == 0 {
		subject = "The request"
	}
	var did []string
	for _, tx := range v.Commits() {
		x := tx.CommittedBy
		if isOwn := x.ArrivedFrom(faults.App) && x.Instance() == call.Call.Instance; isOwn && call.Seq < x.First.Seq && x.First.Seq < answer.Seq {
			did = append(did, history.DescribeChanges(tx.Commit))
		}
	}
	committed := "nothing"
	if len(did) > 0 {
		committed = "(" + strings.Join(did, "), then (") + ")"
	}
	return fmt.Sprintf("%s went to %s at %s, committed %s, and got %s.", subject, call.Call.Instance, timestamp(call.At), committed, cmp.Or(answer.Answer.Status, "no answer"))
}

// whyOnlyWarning says what the finding rests on, and how the manifest settles that.
func (c resentChecks) whyOnlyWarning() string {
	r, bug := c.trace.whole.Resent(), c.trace.whole.FindResentBug()
	switch isDoubtful := slices.Contains(r.Doubtful, bug.Effects[0]); {
	case isDoubtful:
		return "This is a warning, because it may be so by design. If it is, list that line under the route's key waives."
	case bug.IsMissing() && r.KeyKind == history.SureKey, bug.Kind == history.ServedWithoutWork:
		return "This is a warning, because the answers may have told the sender that the work is not done."
	case r.KeyKind == history.GuessedKey:
		return fmt.Sprintf("This is a warning, because %s is only a guess for the key: write key: %[1]s or key: none under the route.", r.Key)
	}
	return "This is a warning, because the request has no key, although the service ignores a second copy that comes later."
}
