package report

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// DoubtLines says briefly why a result has no verdict, or what a failed run could not decide.
func DoubtLines(r Result) (lines []string) {
	const maxReasons, maxReasonsBesideBugs = 4, 1
	if w := r.Wrong; w != nil { // it is the cause of all other reasons
		return slices.Concat(labelled("why", "the step "+w.Step+" is wrong: "+w.What), wrapEach(strings.Repeat(" ", labelWidth), w.Evidence...), labelled("fix", w.Mend))
	}
	r = r.inOwnWords()
	if r.Verdict != properties.UnknownResult {
		for _, reason := range firstFew(r.mainUnknownReasons(), maxReasonsBesideBugs) {
			lines = append(lines, Wrap("", "Not known: "+reason)...)
		}
		return lines
	}
	for _, reason := range firstFew(r.mainUnknownReasons(), maxReasons) {
		lines = append(lines, labelled("why", reason)...)
	}
	return lines
}

// mainUnknownReasons is [UnknownReasons] with one example for each property and for the faults that did not fire.
func (r Result) mainUnknownReasons() []string {
	reasons := slices.Clone(r.Why)
	for _, p := range r.Properties {
		if !p.Claimed || p.Verdict != properties.UnknownResult {
			continue
		}
		why := p.unknownVerdictReasons()[0]
		if !slices.ContainsFunc(reasons, func(told string) bool { return strings.HasSuffix(told, why) }) {
			reasons = append(reasons, p.Name+": "+why)
		}
	}
	if n := len(r.Unreached); n == 1 {
		reasons = append(reasons, "a fault did not fire: "+r.Unreached[0].reportLine())
	} else if n > 1 {
		reasons = append(reasons, lists.Count(n, "fault")+" did not fire, such as "+r.Unreached[0].reportLine())
	}
	for _, g := range r.gaps() {
		if r.skipReasonMakesResultIncomplete(g.reason) {
			reasons = append(reasons, g.line)
		}
	}
	return reasons
}

// nextStepLines tells the user of a run without a verdict how to get one.
func (r Result) nextStepLines() []string {
	if r.Verdict != properties.UnknownResult {
		return nil
	}
	advice, command := r.nextStep()
	return append(labelled("next", advice), labelledWhole("run", command)...)
}

func (r Result) nextStep() (advice, command string) {
	endedBy := func(reason string) bool { return len(r.gapLines(reason)) > 0 || slices.Contains(r.Why, reason) }
	undecided := slices.IndexFunc(r.variants(), func(v Variant) bool { return v.Scenario != "" && v.WarnsUnless == "" })
	const lookAtTrial = "Correct what the reasons name. This command repeats a trial that had no verdict."
	switch {
	case r.Wrong != nil:
		return "", r.Look
	case endedBy(ReasonInterrupted):
		return "Run it again, to its end.", ""
	case r.awaitsAcceptance():
		return "If the changes below are intended, accept them, and commit the manifest.", ""
	case r.Look != "":
		return lookAtTrial, r.Look
	case undecided >= 0:
		return lookAtTrial, ShellCommand("replay", r.variants()[undecided].Scenario)
	case r.Shard == nil && endedBy(ReasonShard):
		return "Merge all shards of one run, each of them once.", ""
	case endedBy(ReasonBudget):
		return "Give it a larger --budget, or split it with --shard.", ""
	case endedBy(ReasonBacklog):
		return r.adviceOnBacklogs(), ""
	case len(r.Unreached) > 0:
		return "Run it again with --jobs 1. A fault cannot fire if its message comes only in some runs.", ""
	case r.WhyNoIncidentWasJudged() != "":
		return "Choose incidents that apply to this target.", ShellCommand("incidents", "--list")
	case r.Shards > 0:
		return "Correct that, and merge all shards of one run, each of them once.", ""
	}
	return "If the reason names no fix, check the manifest step by step.", ShellCommand("doctor", r.Target)
}

// adviceOnBacklogs repeats the first note of each variant with a smaller backlog, which says how long the whole one takes.
func (r Result) adviceOnBacklogs() (advice string) {
	for _, v := range r.variants() {
		if v.Reason == ReasonBacklog && len(v.Notes) > 0 {
			advice += v.Name + ": " + v.Notes[0] + " "
		}
	}
	return advice + "Give the run a --budget that is long enough, or accept smaller backlogs with --partial-ok."
}
