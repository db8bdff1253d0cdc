package report

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/shellwords"
	"github.com/outboxtest/outboxtest/properties"
)

// Headline summarizes a result in one line: the target, the verdict with its outcomes and warnings, the coverage
// and the duration.
func Headline(r Result) string {
	verdict := string(r.Verdict)
	if lines := r.gapLines(ReasonBudget); r.Verdict == properties.UnknownResult && len(lines) > 0 && slices.Equal(lines, UnknownReasons(r)) {
		verdict += " because the budget ran out"
	}
	return firstLine(r, replaceControlChars(r.Target), verdict)
}

// firstLine joins the formatted target and verdict with the details and the coverage of a result.
func firstLine(r Result, target, verdict string) string {
	details, separator := r.verdictDetails(), ","
	if details.Remarks != "" {
		separator = ";"
	}
	return fmt.Sprintf("%s: %s%s%s %s", target, verdict, details, separator, coverageText(r))
}

// coverageText formats the number of cells, the number of trials and the duration of a run.
func coverageText(r Result) string {
	return fmt.Sprintf("%s, %s in %.1f s", exercisedCellsText(r), lists.Count(r.Trials, "trial"), r.Seconds)
}

// exercisedCellsText says how many of the planned cells were exercised. Cells that are not applicable or belong to another
// shard do not count as planned, and those off the path have a line of their own.
func exercisedCellsText(r Result) string {
	planned := r.Points.Total - r.Points.NotApplicable
	scope := ""
	if r.Shard != nil {
		others := cellsWithReason(r.NotTried, ReasonShard)
		planned -= others.Cells - others.Recovery
		scope = fmt.Sprintf(" in shard %s", r.Shard)
	}
	if r.Quick != nil {
		preposition := " in"
		if r.Shard != nil {
			preposition = " of"
		}
		scope += preposition + " a quick run"
	}
	if r.OnlyRoute != "" {
		scope += ", all of " + r.OnlyRoute
	}
	if r.Only != "" {
		scope += ", all at points with " + shellwords.Join(r.Only)
	}
	if len(r.Incidents) > 0 {
		return fmt.Sprintf("%d of %s judged%s", r.Points.Exercised, lists.Count(planned, "variant"), scope)
	}
	offPath := offPathCells(r)
	if planned -= offPath.Total - offPath.NotApplicable; planned == 0 {
		return "no cells swept" + scope
	}
	return fmt.Sprintf("%d of %s exercised%s", r.Points.Exercised-offPath.Exercised, lists.Count(planned, "cell"), scope)
}

// ViolationDetails returns the lines that are printed below a violation's summary, indented by two columns. The
// lines show the places, the explanation, the replay command, the fault, the evidence and the number of failed replays.
func ViolationDetails(v Violation) []string {
	lines := slices.Concat(PlaceLines("  ", v.Places), violationExplanationLines("  ", v.Story, replayCommandLines(v)...), Wrap("  ", "fault: "+faultText(v)))
	if len(v.Evidence) > 0 {
		lines = append(lines, "  evidence:")
		lines = append(lines, wrapEach("    ", v.Evidence...)...)
	}
	return append(lines, violationFooterLines(v)...)
}

// violationFooterLines returns the last lines of a violation's report. These lines are printed even when the
// report is shortened.
func violationFooterLines(v Violation) []string {
	lines := append(Wrap("  ", replayCountsText(v)), wrapLeavingRoomForIndent("  ", describeShrinking(v)...)...)
	if v.Hop != "" {
		lines = append(Wrap("  ", "hop: "+v.Hop), lines...)
	}
	if v.Unkept != "" {
		lines = append(lines, Wrap("  ", "not saved: "+v.Unkept)...)
	}
	if v.History != "" {
		lines = append(lines, "  judge this history again: outboxtest check "+shellwords.Join(v.History))
	}
	if v.Logs != "" {
		lines = append(lines, "  logs of the processes: "+shellwords.Join(v.Logs))
	}
	return lines
}

func replayCommandLines(v Violation) []string {
	if line := ReplayLine(v); line != "" {
		return []string{"  replay it: " + line}
	}
	return nil
}

// ReplayLine returns the shell command that replays a violation, or "" if there is none. For a flaky violation,
// the command runs ten replays. A single replay could pass by chance, and the bug would seem fixed.
func ReplayLine(v Violation) string {
	line := replaceControlChars(v.Command)
	if v.Scenario != "" {
		line = ShellCommand(append([]string{"replay", v.Scenario}, v.ReplayFlags...)...)
	}
	if line != "" && v.Reproduced.Failed < v.Reproduced.Runs {
		line += " --times 10"
	}
	return line
}

// ShellCommand returns the shell command that runs outboxtest with these arguments.
func ShellCommand(words ...string) string {
	return shellwords.Join(append([]string{"outboxtest"}, words...)...)
}

func (v Violation) shownFault() string {
	if v.Route == "" {
		return v.Fault
	}
	return withoutInstanceNumbers(v.Fault)
}

// faultText describes a violation's fault and where it was injected, or says that the violation occurred without a
// fault.
func faultText(v Violation) string {
	if incident := v.Incident; incident != "" {
		v.Incident = ""
		return fmt.Sprintf("%s (incident %s)", faultText(v), incident)
	}
	text, noun := v.shownFault(), "order"
	if v.Route != "" {
		noun = "request"
	}
	switch {
	case text == "" && v.Others == 0:
		return "none was needed"
	case text == "":
		text = "none for this " + noun
	case v.Point != "" && !strings.Contains(v.Fault, v.Point):
		text += " at " + v.Point
	}
	if v.Others > 0 {
		text += fmt.Sprintf("; the scenario also has %s for other %ss", lists.Count(v.Others, "fault"), noun)
	}
	return text
}

func replayCountsText(v Violation) string {
	text := fmt.Sprintf("reproduced in %d of %s", v.Reproduced.Failed, lists.Count(v.Reproduced.Runs, "replay"))
	if v.Reproduced.Runs == 0 {
		text = "not replayed yet"
	} else if v.SharesProof && v.Reproduced.Runs == 1 {
		text = "not replayed, because another route has proven it at the same lines"
	} else if v.Reproduced.Failed == 0 {
		text += ": the ledgers prove the violation, but it is intermittent"
	}
	if v.Cells > 1 && v.Fault == "" && v.Others == 0 {
		text += fmt.Sprintf("; seen in %d trials", v.Cells)
	} else if v.Cells > 1 {
		text += fmt.Sprintf("; seen in %d cells", v.Cells)
	}
	return text
}

// describeShrinking describes how the scenario that first failed was reduced to the smaller, saved scenario.
func describeShrinking(v Violation) (texts []string) {
	if h := v.Holds; h != nil {
		text := "the violation depends on timing, and the scenario's holds reproduce it every time"
		if !h.Found {
			text = "the violation depends on timing, and no holds were found that reproduce it every time"
		}
		texts = append(texts, fmt.Sprintf("%s (tried %s)", text, lists.Count(h.Tried, "scenario")))
	}
	if s := v.Shrunk; s != nil {
		text := fmt.Sprintf("shrunk from %s to %s (tried %s)", s.From, s.To, lists.Count(s.Calls, "scenario"))
		switch {
		case s.To.Faults > s.From.Faults:
			text = fmt.Sprintf("with the holds that keep the timing, the scenario went from %s to %s (tried %s)", s.From, s.To, lists.Count(s.Calls, "scenario"))
		case s.From == s.To:
			text = fmt.Sprintf("no scenario with fewer orders or faults was found (tried %s)", lists.Count(s.Calls, "scenario"))
		}
		if !s.Complete {
			text += "; the search was incomplete, so a smaller one may fail as well"
		}
		texts = append(texts, text)
	}
	if v.Unshrunk != "" {
		fix := "run it again"
		switch v.Unshrunk {
		case ReasonStopped:
			fix += " without --stop-at-first"
		case ReasonQuick:
			fix = "replay it with --shrink"
		case ReasonBudget:
			fix += " with a larger --budget, or without one,"
		}
		texts = append(texts, fmt.Sprintf("not shrunk, a smaller scenario may fail as well: %s; %s to shrink it", v.Unshrunk, fix))
	}
	return texts
}

// maxListedUnreachedCells is the largest number of unreached cells that the text report lists. The JSON result
// lists all of them.
const maxListedUnreachedCells = 10

// UnknownReasons explains why a result's verdict is unknown, with one reason in each line. The first lines name
// the cells whose fault did not fire, and what was not tried or not recorded. The next lines give the reasons for
// each claimed property. The last lines give the reasons for the run as a whole.
func UnknownReasons(r Result) []string {
	if w := r.Wrong; w != nil { // a failed step of doctor is the cause of all other reasons, so report only that step
		lines := []string{replaceControlChars("the step " + w.Step + " is wrong: " + w.What), replaceControlChars("fix: " + w.Mend)}
		for _, e := range w.Evidence {
			lines = append(lines, replaceControlChars(e))
		}
		return lines
	}
	var lines []string
	for i, u := range r.Unreached {
		if i == maxListedUnreachedCells {
			lines = append(lines, fmt.Sprintf("not reached: %d more", len(r.Unreached)-i))
			break
		}
		lines = append(lines, replaceControlChars("not reached: "+u.reportLine()))
	}
	for _, g := range r.gaps() {
		if r.skipReasonMakesResultIncomplete(g.reason) {
			lines = append(lines, g.line)
		}
	}
	for _, p := range r.Properties {
		if p.Claimed && p.Verdict == properties.UnknownResult {
			for _, why := range p.unknownVerdictReasons() {
				lines = append(lines, replaceControlChars(p.Name+": "+why))
			}
		}
	}
	for _, why := range r.Why {
		lines = append(lines, replaceControlChars(why))
	}
	return lines
}

// unknownVerdictReasons returns why the property is unknown. The list is never empty.
func (p Property) unknownVerdictReasons() []string {
	if len(p.Why) == 0 {
		return []string{"no reason was given"}
	}
	return p.Why
}

func appendReason(text, why string) string {
	if why == "" {
		return text
	}
	return text + ": " + why
}

// DisplayPath returns a path for display: relative to the working directory, unless the absolute path is shorter.
func DisplayPath(path string) string {
	wd, err := os.Getwd()
	if err != nil {
		return path
	}
	abs, err := filepath.Abs(path)
	if err != nil {
		return path
	}
	rel, err := filepath.Rel(wd, abs)
	if err != nil || len(abs) < len(rel) {
		return abs
	}
	return rel
}
