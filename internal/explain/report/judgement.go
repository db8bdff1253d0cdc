package report

import (
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// MaxViolationsOfTrial is how many violations of one property a report lists for one trial. A large workload may have
// thousands that are all alike.
const MaxViolationsOfTrial = 10

// FromJudgement converts the judgement of one history to a result. Each violation has only what the judgement says.
func FromJudgement(j properties.Judgement, h []properties.Event) Result {
	out := Result{Version: Version, Verdict: j.Verdict, Why: j.Why, Blame: j.Blame, Caveat: j.Caveat, Notes: AddNotes(nil, j.Notes...)}
	out.Environment.Database = databaseOf(h)
	out.BuiltinConsumer = len(h) > 0 && h[0].Trial != nil && slices.Equal(h[0].Trial.Consumers, []string{history.BuiltinConsumerName})
	route := ""
	if len(h) > 0 && h[0].Trial != nil {
		route = h[0].Trial.Route
	}
	hasFired := func(kind faults.Kind) bool {
		return slices.ContainsFunc(h, func(e properties.Event) bool {
			return e.Fault != nil && isInjection(e) && faults.Kind(e.Fault.Do) == kind
		})
	}
	for _, r := range j.Results {
		p := Property{Name: r.Property, Claimed: r.Claimed, Verdict: r.Verdict, Warning: r.Warning, Why: r.Why}
		p.Untested = p.lacksItsFaults(hasFired)
		for _, v := range r.Violations {
			p.Violations = append(p.Violations, Violation{Summary: v.Summary, Order: v.Order, Route: route, Outcome: v.Outcome, Evidence: v.Evidence})
		}
		out.Properties = append(out.Properties, p)
	}
	out.Outcomes, out.NoFaultInjected = out.claimedOutcomes(), !slices.ContainsFunc(h, isInjection)
	return out
}

// isInjection reports whether the event shows a fault that has fired, or a poison event that the broker has refused.
func isInjection(e properties.Event) bool {
	return e.Fault != nil && e.Fault.What == history.FaultFired || e.Wire != nil && e.Wire.RefusedWith != ""
}

// JudgementDetails returns what the first line of a report adds to the verdict of one history.
func JudgementDetails(j properties.Judgement) VerdictDetails {
	return FromJudgement(j, nil).verdictDetails()
}

// JudgementLines formats the checker's result for one history, indented by two columns. Each property gets one
// line, followed by its violations and the reasons for an unknown verdict. If brief is true, the proxies' log is
// left out. The judgement's notes are not included, because [NoteLines] puts them at the end of the whole report.
func JudgementLines(j properties.Judgement, h []properties.Event, brief bool) []string {
	width := 0
	for _, r := range j.Results {
		width = max(width, len(r.Property))
	}
	var lines []string
	result := FromJudgement(j, h)
	for n, r := range j.Results {
		property := result.Properties[n]
		lines = append(lines, result.showVerdictOf(property, false).line(r.Property, width, false))
		for i, v := range r.Violations {
			if i == MaxViolationsOfTrial {
				lines = append(lines, fmt.Sprintf("    and %d more: --json has them all", len(r.Violations)-i))
				break
			}
			lines = append(lines, Wrap("    ", ViolationTitle(property.Violations[i]))...)
			if i > 0 && (brief || len(v.Evidence) == 0) { // the other violations usually have the same explanation as the first
				continue
			}
			lines = append(lines, violationExplanationLines("      ", story.ExplainViolation(h, r.Property, v))...)
			if brief {
				v.Evidence = evidenceWithoutProxyLog(v.Evidence)
			}
			lines = append(lines, wrapEach("      ", v.Evidence...)...)
		}
		if r.Warning {
			lines = append(lines, Wrap("    ", howToClaim(r.Property))...)
		}
		for _, why := range r.Why {
			lines = append(lines, Wrap("    ", "unknown: "+why)...)
		}
	}
	for _, why := range j.Why {
		lines = append(lines, Wrap("  ", "unknown: "+why)...)
	}
	if j.Caveat != "" {
		lines = append(lines, Wrap("  ", "note: "+j.Caveat)...)
	}
	if j.Blame != "" {
		lines = append(lines, Wrap("  ", "to blame: "+j.Blame)...)
	}
	for i, line := range lines {
		lines[i] = result.database().Spell(line)
	}
	return lines
}

// UnknownReplayLines says how many replays of a scenario had the verdict unknown, and why. The lines are indented by two
// columns.
func UnknownReplayLines(unknown, runs int, why []string) []string {
	return append([]string{fmt.Sprintf("  unknown %d of %d:", unknown, runs)}, wrapEach("    ", why...)...)
}
