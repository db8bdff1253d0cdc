package history

import (
	"slices"
	"strings"
)

// A request is a delivery, and its answer is the acknowledgement. A sender that gets none sends the request again.

// KeyKind says what shows that two copies of a request are the same request. It is empty if nothing does.
type KeyKind string

// These constants are the values of [KeyKind].
const (
	// SureKey is an idempotency key, the id of a provider's signed event, or what the manifest names.
	SureKey KeyKind = "sure"
	// GuessedKey is a field that looks like one of those.
	GuessedKey KeyKind = "guessed"
	// ObservedKey means that the service has ignored a second copy, although no field says why.
	ObservedKey KeyKind = "observed"
)

// IsSent reports whether the sender means the request to count once, and so repeats it until it is served.
func (k KeyKind) IsSent() bool { return k == SureKey || k == GuessedKey }

// Resent is what all copies of a route's request have done together. Its lists have lines of a footprint.
type Resent struct {
	// Key is the rule that finds the key in the request.
	Key     string  `json:"key,omitempty"`
	KeyKind KeyKind `json:"key_kind,omitempty"`
	// Repeated and Missing are the effects that the copies have had more often than one request, and less often.
	Repeated []string `json:"repeated,omitempty"`
	Missing  []string `json:"missing,omitempty"`
	// Doubtful are those of the two lists that may be so by design, such as a row for each attempt.
	Doubtful []string `json:"doubtful,omitempty"`
	// Inflated are the amounts that have moved further than their commits account for.
	Inflated []string `json:"inflated,omitempty"`
	// Unkeyed are the calls that were repeated without a key that stayed the same.
	Unkeyed []string `json:"unkeyed,omitempty"`
	// HasWaited means that the missing effects have had over an hour to come.
	HasWaited bool `json:"waited,omitempty"`
}

// LacksWork reports whether an effect is missing, and none is surely repeated. A log's second row must not hide that.
func (r *Resent) LacksWork() bool { return len(r.Missing) > 0 && len(r.certainOf(r.Repeated)) == 0 }

func (r *Resent) certainOf(effects []string) []string {
	return slices.DeleteFunc(slices.Clone(effects), func(line string) bool { return slices.Contains(r.Doubtful, line) })
}

// ResentBugKind says how the copies of a request went wrong.
type ResentBugKind int

// These constants are the values of [ResentBugKind].
const (
	NoResentBug ResentBugKind = iota
	// In the next five, an effect is repeated.
	AppliedAfterSuccess
	AppliedInRace
	AppliedAfterFault
	AppliedByWorker
	KeptAfterRollback
	// In the last three, an effect is missing.
	ServedWithoutWork
	RetrySkipped
	RetryRefused
)

// ResentBug is what is wrong with the rows of a [Resent].
type ResentBug struct {
	Kind    ResentBugKind
	Effects []string
	// IsSure is false if the bug rests on a guess, about the key or about an effect.
	IsSure bool
}

// IsMissing reports whether the effects are missing, and not repeated.
func (b ResentBug) IsMissing() bool { return b.Kind >= ServedWithoutWork }

// Resent returns nil unless the trial may have sent a route's request again.
func (v *View) Resent() *Resent { return v.LatestReading(LedgerResent).Resent }

// IsServed reports whether the sender of a request is done with it after this answer, which may be nil.
func IsServed(answer *Event) bool {
	return answer != nil && (answer.Answer.Outcome == OK || answer.Answer.Accepted)
}

// AnswersToCopies returns the answer to each copy of the request, in the order of the calls.
func (v *View) AnswersToCopies() (answers []*Event) {
	for _, call := range v.Calls {
		if answer := v.Answer(call.Call.Order); answer != nil && !v.IsProbeOrder(call.Call.Order) {
			answers = append(answers, answer)
		}
	}
	return answers
}

// FindResentBug returns the zero value if each effect has happened once. A missing effect needs a fault, because the route may
// just have done something else.
func (v *View) FindResentBug() ResentBug {
	r, answers := v.Resent(), v.AnswersToCopies()
	switch {
	case r == nil || len(answers) == 0:
		return ResentBug{}
	case len(r.Inflated) > 0 && len(v.FiredFaults) > 0:
		return r.bugOf(KeptAfterRollback, r.Inflated, true)
	case len(r.Repeated) > 0 && !r.LacksWork():
		kind := v.kindOfRepeat(answers)
		return r.bugOf(kind, r.Repeated, r.KeyKind == SureKey || kind == AppliedByWorker)
	case len(r.Missing) == 0 || !r.HasWaited || len(v.FiredFaults) == 0:
		return ResentBug{}
	case IsServed(answers[0]): // the status 202 promises no commit
		return r.bugOf(ServedWithoutWork, r.Missing, !answers[0].Answer.Accepted)
	case slices.ContainsFunc(answers, IsServed):
		return r.bugOf(RetrySkipped, r.Missing, true)
	}
	return r.bugOf(RetryRefused, r.Missing, r.KeyKind == SureKey && isRefusedAlike(answers[min(2, len(answers)-1):]))
}

func (v *View) kindOfRepeat(answers []*Event) ResentBugKind {
	switch {
	case len(answers) == 1:
		return AppliedByWorker
	case v.OperationOf(answers[0].Answer.Order).Rival != "":
		return AppliedInRace
	case IsServed(answers[0]):
		return AppliedAfterSuccess
	}
	return AppliedAfterFault
}

// isRefusedAlike is false for a server error, which a service may store as the request's result, and for a status that changes,
// as it does when a signature expires.
func isRefusedAlike(answers []*Event) bool {
	status := answers[0].Answer.Status
	return strings.HasPrefix(status, "HTTP 4") && !slices.ContainsFunc(answers, func(e *Event) bool { return e.Answer.Status != status })
}

func (r *Resent) bugOf(kind ResentBugKind, effects []string, isSure bool) ResentBug {
	certain := r.certainOf(effects)
	if len(certain) == 0 {
		return ResentBug{Kind: kind, Effects: effects}
	}
	return ResentBug{kind, certain, isSure}
}
