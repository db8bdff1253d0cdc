package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// VerdictDetails is what the first line of a report adds to the verdict. Each text is empty or begins with its separator.
type VerdictDetails struct {
	// Outcomes names the outcomes of the violations that fail the run, such as " (lost, stalled)".
	Outcomes string
	// Remarks names what does not change the verdict, such as ", with 1 warning: stalled on a silent connection".
	Remarks string
}

func (d VerdictDetails) String() string { return d.Outcomes + d.Remarks }

func (r Result) verdictDetails() (d VerdictDetails) {
	var names, remarks []string
	for _, outcome := range r.claimedOutcomes() {
		names = append(names, string(outcome))
	}
	if len(names) > 0 {
		d.Outcomes = " (" + strings.Join(names, ", ") + ")"
	}
	if slices.ContainsFunc(r.Notes, func(n properties.Note) bool { return n.Outcome == properties.Late }) && !slices.Contains(names, string(properties.Late)) {
		remarks = append(remarks, "a late delivery")
	}
	var warnings []string
	for _, p := range r.Properties {
		if p.Warning && r.isIncidentClaim(p.Name) {
			warnings = append(warnings, "did not survive an unclaimed incident")
		} else if p.Warning {
			warnings = append(warnings, warningPhrase(p.Name))
		}
	}
	if len(warnings) > 0 {
		remarks = append(remarks, lists.Count(len(warnings), "warning")+": "+strings.Join(slices.Compact(warnings), ", "))
	}
	if len(remarks) > 0 {
		d.Remarks = ", with " + strings.Join(remarks, " and ")
	}
	return d
}

// warningPhrase says in a few words what a warning of the property is about. It never repeats the property's name,
// which may come from a file and would reach a Markdown heading.
func warningPhrase(property string) string {
	switch property {
	case properties.SurvivesSilentConnections:
		return "stalled on a silent connection"
	case properties.PositionNeverPassesDelivery:
		return "confirmed a position before its event was delivered"
	case properties.ReachesAQueue:
		return "sent an event that only outboxtest's own queue received"
	case properties.RepeatsHaveAKey:
		return "repeated a call or a message that its receiver cannot recognize"
	case properties.OthersNotHeldUp:
		return "let one destination hold up another"
	case properties.OthersGetNoDuplicates:
		return "repeated what had arrived, after a failure elsewhere"
	}
	return "violated an unclaimed property"
}

// howToClaim tells the user how to turn a warning of the property into a failure.
func howToClaim(property string) string {
	return fmt.Sprintf("This is only a warning. To make it fail the run, add %s to claims in the manifest.", property)
}

// shownVerdict is the verdict of one property as people read it.
type shownVerdict struct {
	// Word is the verdict itself, and Remark is the text that follows it, with its separator.
	Word, Remark string
	// Style is the verdict whose color the word takes.
	Style properties.Verdict
}

// showVerdict words the verdict of a property. A warning is not called a failure, and a property that met no fault,
// or none of the faults that it is about, is not said to pass.
func (p Property) showVerdict(noFaultInjected, isPartial bool) shownVerdict {
	const notClaimed = " (not claimed: for information)"
	held := p.Verdict == properties.Pass && noFaultInjected
	switch {
	case p.Warning:
		return shownVerdict{"warning", " (not claimed: it does not fail the run)", properties.UnknownResult}
	case held && p.Claimed:
		return shownVerdict{"held", " without faults; not tested with faults", properties.UnknownResult}
	case held:
		return shownVerdict{"held", " without faults" + notClaimed, properties.UnknownResult}
	}
	shown := shownVerdict{Word: string(p.Verdict), Style: p.Verdict}
	if !p.Claimed {
		shown.Remark = notClaimed
	}
	switch {
	case p.Verdict != properties.Pass:
	case p.Untested:
		return shownVerdict{"not tested", ": " + whyUntested(p.Name) + shown.Remark, properties.UnknownResult}
	case isPartial:
		shown.Remark += ", in what was tried"
	}
	return shown
}

// VerdictText words the verdict of one of the result's properties.
func VerdictText(r Result, p Property) string {
	shown := r.showVerdictOf(p, false)
	return shown.Word + shown.Remark
}

// line formats the verdict beside the property's name, which is padded to the given width.
func (s shownVerdict) line(property string, width int, color bool) string {
	return fmt.Sprintf("  %-*s  %s%s", width, property, ColorByVerdict(s.Style, s.Word, color), s.Remark)
}

// maxListedNotes is the largest number of notes that a text report lists. The files list all of them.
const maxListedNotes = 10

// noteTexts returns the text of each note once.
func noteTexts(notes []properties.Note) (texts []string) {
	for _, note := range AddNotes(nil, notes...) {
		if note.Fault != "" {
			note.Text += " It followed this fault: " + note.Fault
		}
		texts = append(texts, note.Text)
	}
	return texts
}

// NoteLines returns the paragraph that ends a text report, or nil if there are no notes. Its first line is empty.
func NoteLines(notes []properties.Note) []string {
	texts := noteTexts(notes)
	if len(texts) == 0 {
		return nil
	}
	if more := len(texts) - maxListedNotes; more > 0 {
		texts = append(texts[:maxListedNotes], fmt.Sprintf("and %d more: --json has them all", more))
	}
	return append([]string{"", "worth knowing, although it breaks no rule:"}, wrapEach("  ", texts...)...)
}
