package report

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/outboxtest/outboxtest/properties"
)

// Sighting identifies a kind of violation in a way that stays the same from run to run.
type Sighting struct {
	// Fault is the fault's text without occurrence and replica numbers. Cause is the name of the story's cause, if
	// there is one.
	Fault string `json:"fault"`
	Cause string `json:"cause,omitempty"`
}

// NewSighting returns the sighting for a violation's one-line fault text and its cause.
func NewSighting(fault, cause string) Sighting {
	if fault == "" {
		return Sighting{"no fault", cause}
	}
	return Sighting{replicaNumber.ReplaceAllString(generalizeFault(fault), "$1"), cause}
}

var replicaNumber = regexp.MustCompile(`\b(app|relay|consumer)\.(\d+|\*)`)

// Seen is a sighting. If the list of known failures accepts it, Known holds the reason.
type Seen struct {
	Sighting
	Known string `json:"known,omitempty"`
}

// AddSighting appends a sighting to the list, unless the list already has it.
func AddSighting(list []Seen, s Sighting) []Seen {
	if slices.ContainsFunc(list, func(have Seen) bool { return have.Sighting == s }) {
		return list
	}
	return append(list, Seen{Sighting: s})
}

// knownReason returns why the list of known failures accepts a violation, or "" if it does not.
func (p Property) knownReason(v Violation) string {
	for _, s := range p.Seen {
		if s.Sighting == v.Sighting {
			return s.Known
		}
	}
	return ""
}

// allKnown reports whether the property is violated, and the list of known failures accepts every violation.
func (p Property) allKnown() bool {
	return len(p.Seen) > 0 && !slices.ContainsFunc(p.Seen, func(s Seen) bool { return s.Known == "" }) &&
		!slices.ContainsFunc(p.Violations, func(v Violation) bool { return p.knownReason(v) == "" })
}

// WithoutKnownFailures returns the result as if its known failures had passed. Whatever the failures hid counts again: trials
// without a verdict, missing cells, and a sweep that never started.
func WithoutKnownFailures(r Result) Result {
	if !slices.ContainsFunc(r.Properties, func(p Property) bool { return p.Claimed && p.allKnown() }) {
		return r
	}
	r.Verdict, r.Properties = properties.Pass, slices.Clone(r.Properties)
	for i := range r.Properties {
		if p := &r.Properties[i]; p.Claimed && p.Verdict == properties.Fail && !p.allKnown() {
			r.Verdict = properties.Fail
		} else {
			p.Verdict = properties.Pass
		}
	}
	// In a failed trial the other rules may lack evidence, so only the other trials' reasons for unknown count.
	r.Why = slices.Clone(r.Doubts)
	if noFaultFired(r) {
		r.Why = append(r.Why, "no fault has fired: the target fails without a fault, so the sweep cannot start; fix that failure first")
	}
	if cellsWithReason(r.NotTried, ReasonStopped).Cells > 0 {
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
				lines = append(lines, Wrap("", appendReason(fmt.Sprintf("not on the known list: %s by %s", p.Name, s.Fault), s.Cause))...)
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
		if cellsWithReason(r.NotTried, ReasonStopped).Cells > 0 {
			lines = append(lines, "run it with --known in place of --stop-at-first")
		}
	}
	return lines
}
