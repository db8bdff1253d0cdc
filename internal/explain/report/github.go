package report

import (
	"bytes"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/properties"
)

// Annotations returns a GitHub Actions annotation for each bug and each warning, except for known failures. The function
// inRepository gives a file's path from the root of the repository, or "" if the file is not in it.
func Annotations(r Result, inRepository func(file string) string) (lines []string) {
	for _, b := range Bugs(r.inOwnWords()) {
		text := slices.Concat([]string{ViolationTitle(b.Violation)}, PlaceLines("", b.Places), []string{"fault: " + faultText(b.Violation)})
		if b.causeName() != "" {
			text = append(text, "cause: "+b.Story.Cause.What, "fix: "+b.Story.Cause.Mend)
		}
		if line := ReplayLine(b.Violation); line != "" {
			text = append(text, "replay it: "+line)
		}
		at, message := annotatedLine(b.Places, r.Target, inRepository), r.database().Spell(strings.Join(text, "\n"))
		if b.severity() == failsRun {
			lines = append(lines, workflowCommand("error", at, b.Property.Name, message))
		} else if b.severity() == onlyWarns {
			lines = append(lines, workflowCommand("warning", at, b.Property.Name, message+"\n"+howToClaim(b.Property.Name)))
		}
	}
	return lines
}

// annotatedLine returns the first line of the places that is in the repository, or else the first line of the manifest.
func annotatedLine(places []Place, manifest string, inRepository func(string) string) SourceLine {
	for _, p := range places {
		for _, l := range p.Lines {
			if l.File = inRepository(l.File); l.File != "" {
				return l
			}
		}
	}
	return SourceLine{File: inRepository(manifest), Number: 1}
}

// Annotation returns the workflow command that reports an error which belongs to no file.
func Annotation(title, text string) string {
	return workflowCommand("error", SourceLine{}, title, text)
}

func workflowCommand(name string, at SourceLine, title, text string) string {
	location := ""
	if at.File != "" {
		location = fmt.Sprintf("file=%s,line=%d,", escapeWorkflowCommandProperty(at.File), at.Number)
	}
	return fmt.Sprintf("::%s %stitle=%s::%s", name, location, escapeWorkflowCommandProperty("outboxtest: "+title), escapeWorkflowCommandText(text))
}

// escapeWorkflowCommandText escapes the message of a workflow command.
func escapeWorkflowCommandText(text string) string {
	return strings.NewReplacer("%", "%25", "\r", "%0D", "\n", "%0A").Replace(text)
}

// escapeWorkflowCommandProperty escapes the value of a workflow command's property.
func escapeWorkflowCommandProperty(text string) string {
	return strings.NewReplacer(":", "%3A", ",", "%2C").Replace(escapeWorkflowCommandText(text))
}

// WriteMarkdown writes a result as Markdown, for the summary of a CI job. It fails only if the write to w fails.
func WriteMarkdown(w io.Writer, r Result) error {
	w, r = r.spelled(w), r.inOwnWords()
	var b bytes.Buffer
	fmt.Fprintf(&b, "### %s: %s%s\n\n%s\n\n", r.commandName(), r.Verdict, r.verdictDetails(), markdownInlineCode(Headline(r)))
	if lines := BugLines(r, false); lines != nil {
		b.WriteString(markdownCodeBlock(strings.Join(lines[1:], "\n")+"\n") + "\n")
	}
	for _, lines := range [][]string{r.ChangeLines(), r.routeLines(), PathLines(r)} {
		if lines != nil {
			b.WriteString(markdownCodeBlock(strings.Join(lines, "\n")+"\n") + "\n")
		}
	}
	if lines := IncidentLines(r, false); lines != nil {
		b.WriteString(markdownCodeBlock(strings.Join(lines, "\n")) + "\n")
	}
	for _, p := range r.Properties {
		shown := r.showVerdictOf(p, isPartialRun(r) && p.Claimed)
		if p.Warning || p.Claimed && p.Verdict != properties.Pass {
			shown.Word = "**" + shown.Word + "**"
		}
		fmt.Fprintf(&b, "- %s: %s%s\n", markdownInlineCode(p.Name), shown.Word, shown.Remark)
	}
	if line := r.DescribeOperations(); line != "" {
		fmt.Fprintf(&b, "\n%s\n", markdownInlineCode(line))
	}
	for _, line := range []string{LongOutageLine(r), QuickLine(r)} {
		if line != "" {
			fmt.Fprintf(&b, "\n%s\n", line)
		}
	}
	for _, line := range LeftOutLines(r) {
		fmt.Fprintf(&b, "\n%s\n", markdownInlineCode(line))
	}
	b.WriteString(markdownEvidence(r))
	if reasons := UnknownReasons(r); len(reasons) > 0 {
		b.WriteString("\nWhat is not known, and why:\n\n" + markdownCodeBlock(strings.Join(wrapEach("", reasons...), "\n")+"\n"))
	}
	if len(r.Gone) > 0 || WithoutKnownFailures(r).Verdict != r.Verdict {
		b.WriteString("\n" + markdownCodeBlock(strings.Join(KnownFailureLines(r), "\n")+"\n"))
	}
	if notes := noteTexts(r.Notes); len(notes) > 0 {
		b.WriteString("\nWorth knowing, although it breaks no rule:\n\n" + markdownCodeBlock(strings.Join(wrapEach("", notes...), "\n")+"\n"))
	}
	b.WriteString("\n")
	_, err := w.Write(b.Bytes())
	return err
}

// markdownEvidence returns all violations in their long form, folded away.
func markdownEvidence(r Result) string {
	var blocks []string
	for _, p := range r.Properties {
		if len(p.Violations) > 0 {
			var lines bytes.Buffer
			writeProperty(&lines, r, p, 0, false)
			blocks = append(blocks, markdownCodeBlock(lines.String()))
		}
	}
	if blocks == nil {
		return ""
	}
	return "\n<details><summary>Timelines and evidence</summary>\n\n" + strings.Join(blocks, "\n") + "\n</details>\n"
}

// markdownInlineCode formats a text as inline code, so that Markdown interprets nothing in it.
func markdownInlineCode(text string) string {
	fence := backtickFenceFor(text, 1)
	return fence + " " + replaceControlChars(text) + " " + fence
}

// maxCodeBlockBytes is the size limit for one code block in a job's summary. GitHub rejects a summary of more than
// 1 MiB.
const maxCodeBlockBytes = 64 << 10

// markdownCodeBlock formats a text as a Markdown code block. The text must end with a newline.
func markdownCodeBlock(text string) string {
	if len(text) > maxCodeBlockBytes {
		end := strings.LastIndexByte(text[:maxCodeBlockBytes], '\n') + 1
		text = text[:end] + "... the HTML report has the rest\n"
	}
	fence := backtickFenceFor(text, 3)
	return fence + "text\n" + text + fence + "\n"
}

// backtickFenceFor returns a Markdown code fence of at least minLength backticks that does not occur in the text.
func backtickFenceFor(text string, minLength int) string {
	for _, run := range regexp.MustCompile("`+").FindAllString(text, -1) {
		minLength = max(minLength, len(run)+1)
	}
	return strings.Repeat("`", minLength)
}
