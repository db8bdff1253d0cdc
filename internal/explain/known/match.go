package known

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// accepts also goes by the fault that an earlier release has blamed for a violation that needs none.
func (e Entry) accepts(property string, s report.Seen, isQuick bool) bool {
	wasBlamedOnFault := s.FirstSeenAs.Fault != ""
	return e.matchesViolation(property, s.Sighting, isQuick) || wasBlamedOnFault && e.matchesViolation(property, s.FirstSeenAs, isQuick)
}

// matchesViolation reports whether the entry describes the given violation. It compares causes instead of faults
// where possible. One bug causes violations at dozens of fault points, and these points differ from run to run.
func (e Entry) matchesViolation(property string, s report.Sighting, isQuick bool) bool {
	if e.Route != s.Route || !e.coversOutcome(property, s.Outcome) {
		return false
	}
	if e.Cause != "" && s.Cause != "" {
		isEarlierName := e.hadEarlierCauseOf(s) || e.hadVaguerCauseOf(s)
		return e.Cause == s.Cause || isEarlierName || e.ignoresEveryError(s)
	}
	// The long transaction is a cell with a hold in the whole sweep, and part of a fault-free run in the quick plan.
	noFault := report.NewSighting("", "").Fault
	return e.listsFault(s.Fault) ||
		isLongTransaction(s.Fault) && slices.Contains(e.Faults, noFault) ||
		isQuick && s.Fault == noFault && slices.ContainsFunc(e.Faults, isLongTransaction)
}

// listsFault reports whether the entry has the fault, however long that lasts. The duration of an outage may change from
// one release to the next, and that of a pause with the manifest.
func (e Entry) listsFault(fault string) bool {
	duration := regexp.MustCompile(`, for (?:[0-9][0-9a-z.]*|` + string(faults.TheRetries) + `|` + string(faults.TheFirstRetries) + `)`)
	withoutDuration := func(text string) string { return duration.ReplaceAllString(text, ", for") }
	return slices.ContainsFunc(e.Faults, func(listed string) bool { return withoutDuration(listed) == withoutDuration(fault) })
}

// isLongTransaction reports whether a fault only keeps one order's commit waiting until another order has committed.
func isLongTransaction(fault string) bool {
	exchanges := regexp.MustCompile(`^hold at (app/postgres ".*") before until (app/postgres ".*") after$`).FindStringSubmatch(fault)
	return exchanges != nil && exchanges[1] == exchanges[2]
}

// hadEarlierCauseOf reports whether a release without outcomes gave the entry's cause to such a violation. These
// releases took a late event for a lost one, and did not notice every deleted record or every new id.
func (e Entry) hadEarlierCauseOf(s report.Sighting) bool {
	isListed := e.listsFault(s.Fault)
	if s.Outcome == properties.Late {
		return e.Outcome == "" && (isListed || e.Cause == "claim-never-ends")
	}
	return isListed && e.Cause == "repeat-applied" && slices.Contains([]string{"record-deleted", "new-id-for-a-repeat", "row-written-twice"}, s.Cause)
}

// hadVaguerCauseOf reports whether the violation had the entry's cause before a more exact one was recognized.
func (e Entry) hadVaguerCauseOf(s report.Sighting) bool {
	switch s.Cause {
	case "dead-lettered":
		return e.Cause == "gave-up-after-error" || e.Cause == "ack-before-effect"
	case "marked-before-handover":
		return slices.Contains([]string{"marked-before-publish", "marked-without-ack", "one-mark-for-all-destinations", "deleted-unpublished"}, e.Cause)
	case "marked-before-call":
		return e.Cause == "call-given-up" && e.listsFault(s.Fault)
	case "job-ends-without-event":
		return e.Cause == "no-outbox-row"
	case "given-up-at-shutdown": // a worker that gives up after every error also does so after an interruption
		return slices.Contains([]string{"gave-up-after-error", "marked-without-ack", "marked-after-handler-failed", "ack-before-effect", "ack-after-error", "message-rejected", "dead-lettered"}, e.Cause)
	case "stream-resumed-past-event":
		return e.Cause == "position-before-publish"
	case "channel-not-reopened":
		return slices.Contains([]string{"publishing-stopped", "row-not-taken-up", "retries-run-out"}, e.Cause)
	case "retries-run-out":
		return e.Cause == "row-not-taken-up" && e.listsFault(s.Fault)
	}
	return false
}

// ignoresEveryError reports whether the entry's bug explains that a role gave up after a refusal. A role that marks or
// acknowledges an event after a broken connection does the same after a server's error.
func (e Entry) ignoresEveryError(s report.Sighting) bool {
	isRefusal := strings.HasPrefix(s.Fault, string(faults.Refuse)+" ")
	return isRefusal && s.Cause == "gave-up-after-error" && (e.Cause == "marked-without-ack" || e.Cause == "ack-before-effect")
}

// outcomesOf returns the outcomes that a violation of the property can have, the worst first.
func outcomesOf(property string) []properties.Delivery {
	switch property {
	case properties.NoLostEvent, properties.AppliedOnce:
		return []properties.Delivery{properties.Lost, properties.Stuck}
	case properties.NoStall:
		return []properties.Delivery{properties.Stalled, properties.Late}
	case properties.SurvivesSilentConnections:
		return []properties.Delivery{properties.Stalled}
	}
	return nil
}

// coversOutcome reports whether the entry is about a violation of the property with this outcome.
func (e Entry) coversOutcome(property string, outcome properties.Delivery) bool {
	switch {
	case e.Property != property:
		// Releases without outcomes reported a stall as a lost event or effect, and their entries accepted it.
		return e.Outcome == "" && (e.Property == properties.NoLostEvent || e.Property == properties.AppliedOnce) &&
			(property == properties.NoStall || property == properties.SurvivesSilentConnections)
	case e.Outcome == "":
		return true
	case outcome == "":
		// An event without an outcome may be lost. An effect without an outcome may also be a duplicate.
		return e.Outcome == properties.Lost && property == properties.NoLostEvent
	}
	worstFirst := outcomesOf(property)
	return slices.Index(worstFirst, outcome) >= slices.Index(worstFirst, e.Outcome)
}

// Accept adds a result's new violations to the list, and returns the number of new entries. It ignores properties
// that the target does not claim.
func (l *List) Accept(r report.Result, reason string) int {
	var added []Entry
	for _, p := range r.Properties {
		for _, s := range p.Seen {
			if !p.Claimed || slices.ContainsFunc(l.Known, func(e Entry) bool { return e.accepts(p.Name, s, r.Quick != nil) }) {
				continue
			}
			i := slices.IndexFunc(added, func(e Entry) bool { return e.Property == p.Name && e.isOfSameKindAs(s.Sighting) })
			if i < 0 {
				i, added = len(added), append(added, Entry{Property: p.Name, Route: s.Route, Outcome: s.Outcome, Cause: s.Cause, Reason: strings.Join(strings.Fields(reason), " ")})
			}
			added[i].Faults = append(added[i].Faults, s.Fault)
			slices.Sort(added[i].Faults)
		}
	}
	l.Known = append(l.Known, added...)
	return len(added)
}

func (e Entry) isOfSameKindAs(s report.Sighting) bool {
	return e.Route == s.Route && e.Cause == s.Cause && e.Outcome == s.Outcome
}

// isRouteTestedBy is true for an entry without a route.
func (e Entry) isRouteTestedBy(r report.Result) bool {
	return e.Route == "" || slices.ContainsFunc(r.Routes, func(x report.Route) bool { return x.Name == e.Route && x.WhyUnjudged == "" && x.Cells > 0 })
}

// Mark copies each entry's reason to the violations that match the entry. If a complete sweep found no violation
// that matches an entry, Mark adds that entry to r.Gone.
func (l *List) Mark(r *report.Result) {
	for n, e := range l.Known {
		seen := false
		for _, p := range r.Properties {
			for i, s := range p.Seen {
				if e.accepts(p.Name, s, r.Quick != nil) {
					p.Seen[i].Known, seen = e.Reason, true
				}
			}
		}
		if !seen && e.isRouteTestedBy(*r) && e.wasFullyTestedBy(*r) {
			r.Gone = append(r.Gone, fmt.Sprintf("entry %d, %s (%s)", n+1, strings.TrimSpace(e.Property+" "+e.Cause), e.Reason))
		}
	}
}

// wasFullyTestedBy reports whether the run was a complete sweep that injected every kind of fault that the entry
// names. A quick run never is one: it may have an entry's fault, but not in the run or at the order that shows the bug.
// A run of incidents has tested an entry if it has survived all the variants that the entry names.
func (e Entry) wasFullyTestedBy(r report.Result) bool {
	if len(r.Incidents) > 0 {
		return !slices.ContainsFunc(e.Faults, func(fault string) bool { return !r.HasSurvived(fault) })
	}
	swept := map[string]bool{sweptKindOf(report.NewSighting("", "").Fault): true}
	for _, row := range r.Matrix {
		for _, c := range row.Cells {
			if c.Status == report.Exercised || c.Status == report.Violated {
				swept[sweptKindOf(c.Fault)] = true
			}
		}
	}
	isNarrowed := r.Quick != nil || r.Only != "" || r.OnlyRoute != ""
	complete := !isNarrowed && r.Points.Exercised > 0 && len(r.RunsNotRecorded)+len(r.NotTried)+len(r.Unreached)+len(r.Doubts) == 0
	return complete && !slices.ContainsFunc(e.Faults, func(line string) bool {
		return slices.ContainsFunc(strings.Split(line, "; then "), func(fault string) bool { return !swept[sweptKindOf(fault)] })
	})
}

// unsweptOptionsPattern matches the options at the end of a fault that a sweep does not vary.
var unsweptOptionsPattern = regexp.MustCompile(`, with [^,"]+(, for [^,"]+)?$|, for the workload$`)

// sweptKindOf returns the kind of a fault, with the options that a sweep does not vary: the error and the duration of a
// refusal, and a duration that ends with the workload.
func sweptKindOf(fault string) string {
	kind := fault[:strings.IndexAny(fault+" ", " ,")]
	return kind + unsweptOptionsPattern.FindString(fault)
}
