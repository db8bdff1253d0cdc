package report

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/properties"
)

// Sighting identifies a kind of violation by its fault and its cause. The same bug gives the same Sighting in
// every run.
type Sighting struct {
	// Fault is the fault's text without occurrence numbers (#1) and replica numbers (.0). Cause is the name of the
	// diagnosed kind of bug, if there is one.
	Fault string `json:"fault"`
	Cause string `json:"cause,omitempty"`
	// Outcome says what became of the missing event or effect, if the violation is about one.
	Outcome properties.Delivery `json:"outcome,omitempty"`
	// Route names the recorded request that the trial sent, if it sent one.
	Route string `json:"route,omitempty"`
}

// NewSighting returns the [Sighting] that identifies a violation, given the one-line text of its fault and its
// cause.
func NewSighting(fault, cause string) Sighting {
	if fault == "" {
		return Sighting{Fault: "no fault", Cause: cause}
	}
	// The known failures of older releases call every publish by one name.
	fault = strings.ReplaceAll(fault, strconv.Quote(string(label.PublishOther)), strconv.Quote(string(label.Publish)))
	// A known failure stays the same when its transaction changes, and older releases named no transaction.
	fault = transactionPattern.ReplaceAllString(fault, `"`)
	return Sighting{Fault: replicaNumberPattern.ReplaceAllString(generalizeFault(fault), "$1"), Cause: cause}
}

var transactionPattern = lazyregexp.New(`" of "(?:[^"\\]|\\.)*"`)

var replicaNumberPattern = lazyregexp.New(`\b(app|relay|consumer)\.(\d+|\*)`)

// Seen is a kind of violation that a run found. If the violation is on the list of known failures, Known holds the
// reason from that list.
type Seen struct {
	Sighting
	Known string `json:"known,omitempty"`
	// FirstSeenAs is set if a trial with faults showed the violation before one without did. Earlier releases listed only that.
	FirstSeenAs Sighting `json:"first_seen_as,omitzero"`
}

// AddSighting appends a sighting to the list, unless the list already has it.
func AddSighting(list []Seen, s Sighting) []Seen {
	if slices.ContainsFunc(list, func(have Seen) bool { return have.Sighting == s }) {
		return list
	}
	return append(list, Seen{Sighting: s})
}

// AddSeen is like [AddSighting], and keeps the earliest [Seen.FirstSeenAs].
func AddSeen(list []Seen, s Seen) []Seen {
	list = AddSighting(list, s.Sighting)
	listed := &list[slices.IndexFunc(list, func(have Seen) bool { return have.Sighting == s.Sighting })]
	listed.FirstSeenAs = cmp.Or(listed.FirstSeenAs, s.FirstSeenAs)
	return list
}

// knownFailureReason returns the reason that the list of known failures gives for a violation. It returns "" if
// the violation is not on the list.
func (p Property) knownFailureReason(v Violation) string {
	for _, s := range p.Seen {
		if s.Sighting == v.Sighting {
			return s.Known
		}
	}
	return ""
}

// hasOnlyKnownFailures reports whether the property is violated, and every violation is on the list of known
// failures.
func (p Property) hasOnlyKnownFailures() bool {
	return len(p.Seen) > 0 && !slices.ContainsFunc(p.Seen, func(s Seen) bool { return s.Known == "" }) &&
		!slices.ContainsFunc(p.Violations, func(v Violation) bool { return p.knownFailureReason(v) == "" })
}

// WithoutKnownFailures returns the result as if its known failures had passed. The verdict can then become unknown
// instead of pass. This happens if trials had no verdict, if cells are missing, or if the sweep never started.
func WithoutKnownFailures(r Result) Result {
	if !slices.ContainsFunc(r.Properties, func(p Property) bool { return p.Claimed && p.hasOnlyKnownFailures() }) {
		return r
	}
	r.Verdict, r.Properties = properties.Pass, slices.Clone(r.Properties)
	for i := range r.Properties {
		if p := &r.Properties[i]; p.Claimed && p.Verdict == properties.Fail && !p.hasOnlyKnownFailures() {
			r.Verdict = properties.Fail
		} else {
			p.Verdict = properties.Pass
		}
	}
	// Use only the reasons from trials that did not fail. In a failed trial, the other properties may be unknown
	// just because they lack evidence.
	r.Why = slices.Clone(r.Doubts)
	if r.NoFaultInjected {
		r.Why = append(r.Why, "no fault has fired: the target fails without a fault, so the sweep cannot start; fix that failure first")
	}
	if len(r.gapLines(ReasonStopped)) > 0 {
		r.Why = append(r.Why, ReasonStopped)
	}
	if len(r.Why) > 0 || !r.Complete() {
		r.Verdict = r.Verdict.Worse(properties.UnknownResult)
	}
	return r
}

// KnownFailureLines describes how the list of known failures changes a result.
func KnownFailureLines(r Result) (lines []string) {
	for _, p := range r.Properties {
		for _, s := range p.Seen {
			if p.Claimed && s.Known == "" {
				name := p.Name
				if s.Outcome != "" {
					name += " (" + string(s.Outcome) + ")"
				}
				lines = append(lines, Wrap("", appendReason(fmt.Sprintf("not on the known list: %s by %s", withRoute(s.Route, name), s.Fault), s.Cause))...)
			}
		}
	}
	for _, gone := range r.Gone {
		lines = append(lines, Wrap("", "gone, so remove it from the list: "+gone)...)
	}
	switch withoutKnown := WithoutKnownFailures(r); {
	case withoutKnown.Verdict == r.Verdict:
	case withoutKnown.Verdict == properties.Pass:
		lines = append(lines, "counts as a pass, by --known: every violation is on the list")
	default:
		lines = append(lines, "every violation is on the list, and the rest is unknown:")
		lines = append(lines, wrapEach("  ", UnknownReasons(withoutKnown)...)...)
		if len(r.gapLines(ReasonStopped)) > 0 {
			lines = append(lines, "run it with --known in place of --stop-at-first")
		}
	}
	return lines
}
