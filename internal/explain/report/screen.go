package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// WriteScreen writes the short report of a run, which ends with the given lines. All that it leaves out is in the reports
// of [Write] and [WriteHTML]. It fails only if the write to w fails.
func WriteScreen(w io.Writer, r Result, color bool, lastLines ...string) error {
	r = r.inOwnWords()
	headline := VerdictLine(r.Verdict, fmt.Sprintf("%s %s (%s)", r.Target, r.describeBugCounts(), r.describeEffort()), color)
	lines := slices.Concat([]string{headline}, BugLines(r, color), paragraphs(
		slices.Concat(DoubtLines(r), r.nextStepLines()),
		r.ChangeLines(),
		slices.Concat(r.testedLines(), r.incidentStatusLines()),
		r.routeLines(),
		PathLines(r),
		slices.Concat(RemarkLines(r), r.untestedLines(), lastLines),
	))
	_, err := io.WriteString(r.spelled(w), strings.Join(lines, "\n")+"\n")
	return err
}

// VerdictLine returns the first line of a short report.
func VerdictLine(verdict properties.Verdict, text string, color bool) string {
	text = fitPaths(replaceControlChars(text), maxLineWidth-len(verdict+"  "))
	return ColorByVerdict(verdict, strings.ToUpper(string(verdict)), color) + "  " + applyTerminalStyle(ansiBold, text, color)
}

func (r Result) describeBugCounts() string {
	counts := map[severity]int{}
	for _, b := range Bugs(r) {
		counts[b.severity()]++
	}
	verb, parts := "has ", []string{}
	switch {
	case r.Verdict == properties.Pass:
		verb, parts = "showed ", append(parts, "no bug")
	case r.Verdict == properties.UnknownResult:
		parts = append(parts, "no verdict")
	case counts[failsRun] == 0 && WithoutKnownFailures(r).Verdict == properties.Fail:
		parts = append(parts, "a violation that was not replayed")
	}
	for s, noun := range []string{failsRun: "bug", knownFailure: "known bug", onlyWarns: "warning"} {
		if n := counts[severity(s)]; n > 0 {
			parts = append(parts, lists.Count(n, noun))
		}
	}
	return verb + strings.Join(parts, " and ") + r.describeRouteCount()
}

func (r Result) describeEffort() string {
	text := lists.Count(r.Points.Exercised, "fault")
	if len(r.Incidents) > 0 {
		text = lists.Count(r.Points.Exercised, "incident variant")
	}
	if x := r.Explored; x != nil {
		if text += " and "; r.Points.Exercised == 0 {
			text = ""
		}
		text += lists.Count(x.Trials, "random scenario")
	}
	text += fmt.Sprintf(" tried in %.0f s", r.Seconds)
	if r.Explored != nil && r.Seed != 0 {
		text += fmt.Sprintf(", seed %d", r.Seed)
	}
	if r.Shard != nil {
		text += ", shard " + r.Shard.String()
	}
	return text
}

// RemarkLines returns the first few things that a user should know, although they break no rule, and the processes that were left out.
func RemarkLines(r Result) (lines []string) {
	const maxNotes = 3
	r = r.inOwnWords()
	if r.Blame != "" {
		lines = Wrap("", "To blame: "+r.Blame)
	}
	texts := noteTexts(r.Notes)
	if r.Caveat != "" {
		texts = append([]string{r.Caveat}, texts...)
	}
	for _, p := range r.Properties {
		if !p.Claimed && !p.Warning && len(p.Violations) > 0 {
			texts = append(texts, fmt.Sprintf("%s (%s, which is not claimed)", ViolationTitle(p.Violations[0]), p.Name))
		}
	}
	for _, text := range firstFew(texts, maxNotes) {
		lines = append(lines, Wrap("", "Note: "+text)...)
	}
	return append(lines, wrapEach("", LeftOutLines(r)...)...)
}
