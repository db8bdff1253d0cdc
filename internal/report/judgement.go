package report

import (
	"fmt"

	"github.com/outboxtest/outboxtest/internal/story"
	"github.com/outboxtest/outboxtest/properties"
)

// JudgementLines formats the checker's result for one history, indented by two columns. Each property gets one
// line, followed by its violations and the reasons for an unknown verdict. If brief is true, the proxies' log is
// left out.
func JudgementLines(j properties.Judgement, h []properties.Event, brief bool) []string {
	width := 0
	for _, r := range j.Results {
		width = max(width, len(r.Property))
	}
	var lines []string
	for _, r := range j.Results {
		lines = append(lines, verdictLine(r.Property, width, string(r.Verdict), r.Claimed))
		for i, v := range r.Violations {
			lines = append(lines, Wrap("    ", v.Summary)...)
			if brief && i > 0 { // explain only the first violation, because the others usually have the same explanation
				continue
			}
			lines = append(lines, violationExplanationLines("      ", story.ExplainViolation(h, r.Property, v))...)
			if brief {
				v.Evidence = evidenceWithoutProxyLog(v.Evidence)
			}
			lines = append(lines, wrapEach("      ", v.Evidence...)...)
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
	return lines
}

// UnknownReplayLines says how many replays of a scenario had the verdict unknown, and why. The lines are indented by two
// columns.
func UnknownReplayLines(unknown, runs int, why []string) []string {
	return append([]string{fmt.Sprintf("  unknown %d of %d:", unknown, runs)}, wrapEach("    ", why...)...)
}

// These notes are printed after the verdict of a property.
const (
	notClaimedNote = " (not claimed: for information)"
	partialRunNote = ", in what was tried"
)

// verdictLine formats the verdict of one property.
func verdictLine(property string, width int, verdict string, claimed bool) string {
	line := fmt.Sprintf("  %-*s  %s", width, property, verdict)
	if !claimed {
		line += notClaimedNote
	}
	return line
}
