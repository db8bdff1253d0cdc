package report

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// maxDetailedViolations is the number of violations of one property that are printed with their explanation and
// evidence. Further violations are printed with only their fault and their replay command.
const maxDetailedViolations = 2

// Write writes the full text report of a run. If color is true, the text contains terminal colours. The fileLines
// name the files that the run wrote, and are printed before the closing notes. Write fails only if the write to w
// fails.
func Write(w io.Writer, r Result, color bool, fileLines ...string) error {
	w, r = r.spelled(w), r.inOwnWords()
	var b bytes.Buffer
	b.WriteString(firstLine(r, applyTerminalStyle(ansiBold, replaceControlChars(r.Target), color), ColorByVerdict(r.Verdict, string(r.Verdict), color)) + "\n")
	if line := LongOutageLine(r); line != "" {
		b.WriteString(line + "\n")
	}
	writeLines(&b, IncidentLines(r, color))
	width := 0
	for _, property := range r.Properties {
		width = max(width, len(property.Name))
	}
	for i, property := range r.Properties {
		if i > 0 && len(r.Properties[i-1].Violations) > 0 {
			b.WriteString("\n")
		}
		writeProperty(&b, r, property, width, color)
	}
	for _, line := range furtherTrialLines(r) {
		writeParagraph(&b, "", line)
	}
	writeLines(&b, paragraphs(r.routeLines(), PathLines(r), stepLines(r.Path)))
	if line := r.DescribeOperations(); line != "" {
		b.WriteString("\n")
		writeLines(&b, Wrap("", line))
	}
	if lines := r.gapLines(ReasonStopped); len(lines) > 0 {
		b.WriteString("\n")
		writeLines(&b, wrapEach("", lines...))
	}
	if line := QuickLine(r); line != "" {
		b.WriteString("\n" + line + "\n")
	}
	if reasons := UnknownReasons(r); len(reasons) > 0 {
		b.WriteString("\nwhat is not known, and why:\n")
		writeLines(&b, wrapEach("  ", reasons...))
		if r.Look != "" {
			b.WriteString("replay one of these trials: " + replaceControlChars(r.Look) + "\n")
		}
	}
	if r.Blame != "" {
		writeParagraph(&b, "", "to blame: "+r.Blame)
	}
	writeParagraph(&b, "", environmentText(r))
	writeLines(&b, r.ClockLines())
	if r.Caveat != "" {
		writeLines(&b, Wrap("", "note: "+r.Caveat))
	}
	if len(r.Services) > 0 {
		writeLines(&b, Wrap("", ServicesLine(r.Services)))
	}
	writeLines(&b, wrapEach("", LeftOutLines(r)...))
	if r.Verdict == properties.Pass {
		writeLines(&b, Wrap("", "A pass is no proof: no event was lost, invented or applied twice at the points that were exercised."))
		writeLines(&b, wrapEach("", varyingEventsLines(r)...))
	}
	writeLines(&b, fileLines)
	writeLines(&b, NoteLines(r.Notes))
	_, err := w.Write(b.Bytes())
	return err
}

// isPartialRun reports whether a run has unreached or untried cells, lacks a fault-free run, was limited by
// --points or --route, or has no cells at all.
func isPartialRun(r Result) bool {
	return len(r.Unreached)+len(r.gaps()) > 0 || r.Only+r.OnlyRoute != "" || r.Points.Total == 0
}

func writeProperty(b *bytes.Buffer, r Result, property Property, width int, color bool) {
	b.WriteString(r.showVerdictOf(property, isPartialRun(r)).line(property.Name, width, color) + "\n")
	shown := 0
	for _, v := range property.Violations {
		writeParagraph(b, "  ", ViolationTitle(v))
		if reason := property.knownFailureReason(v); reason != "" {
			writeLines(b, wrapEach("    ", "known: "+reason, "fault: "+faultText(v)))
			b.WriteString("    replay it: " + ReplayLine(v) + "\n")
			continue
		}
		lines := ViolationDetails(v)
		if shown++; shown > maxDetailedViolations {
			lines = slices.Concat(replayCommandLines(v), Wrap("  ", "fault: "+faultText(v)), violationFooterLines(v))
		}
		for _, line := range lines {
			b.WriteString("  " + line + "\n")
		}
	}
	writeUnreplayedFaults(b, property.More)
	if property.Warning {
		writeParagraph(b, "  ", howToClaim(property.Name))
	}
}

// maxListedUnreplayedFaults is the largest number of entries of [Property.More] that the text report lists. The JSON
// result lists all of them.
const maxListedUnreplayedFaults = 3

func writeUnreplayedFaults(b *bytes.Buffer, more []More) {
	if len(more) == 0 {
		return
	}
	writeParagraph(b, "  ", fmt.Sprintf("the property also failed with %s (not replayed):", lists.Count(len(more), "other fault")))
	for i, m := range more {
		if i == maxListedUnreplayedFaults {
			writeLines(b, Wrap("    ", fmt.Sprintf("and %d more: --json has them all", len(more)-i)))
			break
		}
		writeLines(b, Wrap("    ", replaceControlChars(cmp.Or(m.Command, withRoute(m.Route, m.Fault)))))
	}
}

// varyingEventsLines says that a pass means less if the number of an order's events varies.
func varyingEventsLines(r Result) []string {
	if r.Events <= 1 {
		return nil
	}
	return []string{fmt.Sprintf("An order has up to %d events here. The number varies, so any one event of an order is enough to pass. To check one kind of event at a time, "+
		"set event.when in the manifest, such as when: 'body:$.type == OrderPlaced'.", r.Events)}
}

// furtherTrialLines counts the random scenarios, and the cells of [furtherCellLines].
func furtherTrialLines(r Result) (lines []string) {
	if x := r.Explored; x != nil {
		text := fmt.Sprintf("explored %s: %d of %s fired", lists.Count(x.Trials, "random scenario"), x.Struck, lists.Count(x.Faults, "fault"))
		if x.Partly > 0 {
			text += fmt.Sprintf("; in %d of the scenarios a fault did not fire", x.Partly)
		}
		lines = append(lines, text)
	}
	return append(lines, furtherCellLines(r)...)
}

// furtherCellLines counts the cells that the first line of a report leaves out, because they may differ between two runs.
func furtherCellLines(r Result) (lines []string) {
	if p := offPathCells(r); p.Total > 0 {
		lines = append(lines, "other traffic, off the event's path: "+furtherCellsText(p))
	}
	if r.Recovery != nil {
		lines = append(lines, "second faults, during a recovery: "+furtherCellsText(*r.Recovery))
	}
	return lines
}

func furtherCellsText(p Points) string {
	text := fmt.Sprintf("%d of %s exercised", p.Exercised, lists.Count(p.Total-p.NotApplicable, "cell"))
	if p.NotApplicable > 0 {
		text += fmt.Sprintf(", %d left out", p.NotApplicable)
	}
	return text + "; they are not in the total above"
}

// FormatTrialRate formats a number of trials per second. A rate below 1 is shown per minute, so that it does not
// round to zero.
func FormatTrialRate(perSecond float64) string {
	if perSecond < 1 {
		return fmt.Sprintf("%.2g trials/min", 60*perSecond)
	}
	return fmt.Sprintf("%.1f trials/s", perSecond)
}

// environmentText lists a run's random seed, its trial rate, the software versions and the machine.
func environmentText(r Result) string {
	e := r.Environment
	var parts []string
	if r.Seed != 0 {
		parts = append(parts, fmt.Sprintf("seed %d", r.Seed))
	}
	if r.TrialsPerSecond > 0 {
		parts = append(parts, FormatTrialRate(r.TrialsPerSecond))
	}
	for _, server := range []struct{ name, version string }{{r.database().DisplayName, e.Postgres + e.DatabaseVersion}, {"", e.Broker}, {"outboxtest", e.Harness}} {
		if server.version != "" {
			parts = append(parts, strings.TrimSpace(server.name+" "+server.version))
		}
	}
	if e.OS != "" {
		parts = append(parts, fmt.Sprintf("%s with %s", e.OS, lists.Count(e.CPUs, "processor")))
	}
	return strings.Join(append(parts, lists.Count(e.Jobs, "job")), ", ")
}

// ServicesLine says what the tests do not show about the named side services. It is empty if there are none.
func ServicesLine(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return "Side services: " + replaceControlChars(strings.Join(names, ", ")) + ". Each trial starts them afresh, and no fault is injected into them or their connections."
}

func writeLines(b *bytes.Buffer, lines []string) {
	for _, line := range lines {
		b.WriteString(line + "\n")
	}
}

// writeParagraph writes an empty line and then a wrapped text.
func writeParagraph(b *bytes.Buffer, indent, text string) {
	b.WriteString("\n")
	writeLines(b, Wrap(indent, text))
}
