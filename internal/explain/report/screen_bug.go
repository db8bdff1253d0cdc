package report

import (
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/shellwords"
	"github.com/outboxtest/outboxtest/properties"
)

// labelWidth is the width of "  replay: ", behind which all labelled texts begin.
const labelWidth = 10

// labelled wraps a text behind its label. It returns nil for an empty text.
func labelled(label, text string) []string {
	if text == "" {
		return nil
	}
	return hangingLines(fmt.Sprintf("%-*s", labelWidth, "  "+label+":"), text)
}

// labelledWhole is [labelled] for a command or a path, which must stay on one line to be copied.
func labelledWhole(label, text string) []string {
	if text == "" {
		return nil
	}
	return []string{fmt.Sprintf("%-*s%s", labelWidth, "  "+label+":", replaceControlChars(text))}
}

// paragraphs joins the lists that have lines, with an empty line before each.
func paragraphs(lists ...[]string) (lines []string) {
	for _, list := range lists {
		if len(list) > 0 {
			lines = append(append(lines, ""), list...)
		}
	}
	return lines
}

// BugLines shows each bug and each warning of a result once, with an empty line before it.
func BugLines(r Result, color bool) (lines []string) {
	r = r.inOwnWords()
	bugs := Bugs(r)
	for _, b := range bugs {
		if b.severity() == onlyInforms {
			continue
		}
		lines = append(lines, paragraphs(b.titleLines(color))...)
		advice := b.adviceLines(b.countFurtherFaults(bugs))
		switch b.severity() {
		case failsRun:
			lines = slices.Concat(lines, b.storyLines(), paragraphs(b.placeLines(), advice))
		case onlyWarns:
			lines = slices.Concat(lines, b.placeLines(), advice)
		default:
			lines = slices.Concat(lines, labelled("known", b.Property.knownFailureReason(b.Violation)), labelledWhole("replay", ReplayLine(b.Violation)))
		}
	}
	if causes := unreplayedCauses(r, bugs); len(causes) > 0 {
		lines = append(lines, paragraphs(Wrap("", "Seen too, and not replayed: "+strings.Join(causes, ", ")+". Run again after your fix."))...)
	}
	return lines
}

func (f Finding) title() string {
	return fmt.Sprintf("%s (%s)", ViolationTitle(f.Violation), f.Property.Name)
}

func (b Bug) titleLines(color bool) []string {
	text, verdict := b.title(), properties.UnknownResult
	if b.Property.Warning {
		text = "warning: " + text
	} else if b.severity() == failsRun {
		verdict = properties.Fail
	}
	lines := Wrap("", text)
	for i, line := range lines {
		lines[i] = ColorByVerdict(verdict, line, color)
	}
	return lines
}

func (b Bug) storyLines() []string {
	if b.Story == nil || len(b.Story.Sentences) == 0 {
		return nil
	}
	repeatsTitle := func(sentence string) bool { return strings.HasSuffix(sentence, " "+b.Summary+".") }
	return hangingLines("  ", strings.Join(slices.DeleteFunc(slices.Clone(b.Story.Sentences), repeatsTitle), " "))
}

// adviceLines returns the labelled lines that end a bug.
func (b Bug) adviceLines(furtherFaults int) (lines []string) {
	// The story of a failure tells its fault, but not its incident.
	hasUntoldFault := b.Fault != "" && (b.Story == nil || b.Property.Warning)
	if b.Incident != "" {
		lines = labelled("fault", FaultOfVariant(b.Incident))
	} else if hasUntoldFault {
		lines = labelled("fault", b.shownFault())
	}
	lines = append(lines, labelled("hop", b.Hop)...)
	if b.causeName() != "" {
		c := b.Story.Cause
		lines = slices.Concat(lines, labelled("cause", fmt.Sprintf("%s (%s)", c.What, c.Name)), labelled("fix", c.Mend))
	} else if b.Logs != "" {
		lines = append(lines, labelledWhole("logs", shellwords.Join(b.Logs))...)
	}
	for _, text := range append(b.describeOtherRoutes(), b.otherSymptoms()...) {
		lines = append(lines, labelled("also", text)...)
	}
	return slices.Concat(lines, labelled("note", b.remarks(furtherFaults)), labelledWhole("replay", ReplayLine(b.Violation)))
}

// describeOtherRoutes names those that have shown the bug too, in at most one text.
func (b Bug) describeOtherRoutes() []string {
	var names []string
	for _, f := range b.others {
		if f.Route != b.Route && f.Route != "" {
			names = lists.AppendNew(names, f.Route)
		}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{strings.Join(names, ", ") + ", through the same code"}
}

// otherSymptoms names the first few other ways in which the bug shows.
func (b Bug) otherSymptoms() (texts []string) {
	const maxSymptoms = 2
	isShown := map[string]bool{b.symptom(): true}
	for _, f := range b.others {
		if !isShown[f.symptom()] && f.severity() != onlyInforms {
			texts, isShown[f.symptom()] = append(texts, f.title()), true
		}
	}
	return firstFew(texts, maxSymptoms)
}

// otherCauses names the related causes that no other symptom stands for, because one of them may need a fix of its own.
func (b Bug) otherCauses() (names []string) {
	for _, f := range b.others {
		isNew := !slices.Contains(append([]string{"", b.causeName()}, names...), f.causeName())
		if isNew && f.symptom() == b.symptom() {
			names = append(names, f.causeName())
		}
	}
	return names
}

// remarks says how often the bug showed, and what a user must know before trusting its replay.
func (b Bug) remarks(furtherFaults int) string {
	var sentences []string
	if furtherFaults > 0 && !b.Property.Warning {
		sentences = append(sentences, lists.Count(furtherFaults, "more fault")+" showed the same.")
	}
	if names := b.otherCauses(); len(names) > 0 {
		sentences = append(sentences, "It also showed as "+strings.Join(names, " and ")+".")
	}
	if n := b.Reproduced; n.Failed == 0 && n.Runs > 0 {
		sentences = append(sentences, "It did not show again in "+lists.Count(n.Runs, "replay")+".")
	} else if n.Failed < n.Runs {
		sentences = append(sentences, fmt.Sprintf("It showed in only %d of %s.", n.Failed, lists.Count(n.Runs, "replay")))
	}
	if b.Unkept != "" {
		sentences = append(sentences, "Not saved: "+b.Unkept)
	}
	return strings.Join(sentences, " ")
}

// firstFew shortens a list that is longer than the limit by more than one text, and says how many are missing.
func firstFew(texts []string, limit int) []string {
	if more := len(texts) - limit; more > 1 {
		return append(texts[:limit:limit], fmt.Sprintf("and %d more in the full report", more))
	}
	return texts
}
