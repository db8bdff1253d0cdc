package report

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/shellwords"
	"github.com/outboxtest/outboxtest/properties"
)

// Outcome says whether a target in a demo got the expected verdict.
type Outcome string

// These constants are the values of [Outcome]. Only [Passed] and [Caught] are expected outcomes.
const (
	Passed    Outcome = "pass"    // a reference passed
	Caught    Outcome = "caught"  // a mutant failed the expected property
	Missed    Outcome = "MISSED"  // a mutant passed
	Wrong     Outcome = "WRONG"   // a reference failed, or a mutant failed only other properties
	NoVerdict Outcome = "unknown" // the verdict is unknown
)

// CaughtBy lists the claimed properties that the target violated.
func CaughtBy(r Result) []string {
	names := []string{}
	for _, p := range r.Properties {
		if p.Claimed && len(p.Violations) > 0 {
			names = append(names, p.Name)
		}
	}
	return names
}

// OutcomeOf compares a target's verdict with the one that the demo expected.
func OutcomeOf(r Result) Outcome {
	switch {
	case r.Expected == properties.Fail && slices.Contains(CaughtBy(r), r.ExpectedProperty):
		return Caught
	case r.Verdict == properties.Fail:
		return Wrong
	case r.Verdict == properties.UnknownResult:
		return NoVerdict
	case r.Expected == properties.Fail:
		return Missed
	}
	return Passed
}

// The verdict method returns the verdict that an outcome contributes to the demo. The outcomes [Passed] and
// [Caught] give pass. The outcomes [Missed] and [Wrong] give fail.
func (o Outcome) verdict() properties.Verdict {
	switch o {
	case Missed, Wrong:
		return properties.Fail
	case NoVerdict:
		return properties.UnknownResult
	}
	return properties.Pass
}

// Judge sets the demo's verdict to the worst verdict of its outcomes.
func (d *Demo) Judge() {
	d.Verdict = properties.Pass
	for _, r := range d.Targets {
		d.Verdict = d.Verdict.Worse(OutcomeOf(r).verdict())
	}
}

// maxUnknownReasonsPerDemoTarget is the largest number of reasons that the demo prints for one target with an unknown verdict.
const maxUnknownReasonsPerDemoTarget = 3

// These constants are the column widths of the demo's table. The first column is wide enough for the longest name
// of a built-in target.
const (
	demoNameColumnWidth    = 34
	demoOutcomeColumnWidth = 8
)

// WriteDemoHeader writes the header of the demo's table.
func WriteDemoHeader(w io.Writer, color bool) error {
	line := fmt.Sprintf("%-*s %-*s %s", demoNameColumnWidth, "target", demoOutcomeColumnWidth, "verdict", "why")
	_, err := fmt.Fprintln(w, applyTerminalStyle(ansiBold, line, color))
	return err
}

// WriteDemoRow writes the outcome of one finished target. For a violation it adds the replay command and the time
// at which the demo found it.
func WriteDemoRow(w io.Writer, r Result, color bool) error {
	w = r.spelled(w)
	outcome := OutcomeOf(r)
	var b bytes.Buffer
	fmt.Fprintf(&b, "%-*s %s ", demoNameColumnWidth, replaceControlChars(r.Target), ColorByVerdict(outcome.verdict(), fmt.Sprintf("%-*s", demoOutcomeColumnWidth, outcome), color))
	var below []string
	switch outcome {
	case Caught, Wrong:
		name, v := violationForDemoRow(r)
		b.WriteString(replaceControlChars(name + faultPointText(v)))
		if outcome == Wrong && r.Expected == properties.Fail {
			below = append(below, "expected "+r.ExpectedProperty)
		}
		if v.Reproduced.Failed == 0 {
			below = append(below, replayCountsText(v))
		}
		if v.Unkept != "" {
			below = append(below, "not saved: "+v.Unkept)
		}
		if line := ReplayLine(v); line != "" {
			below = append(below, line)
		}
		if r.After > 0 {
			below = append(below, fmt.Sprintf("after %.1f s", r.After))
		}
	case Missed:
		b.WriteString("expected " + r.ExpectedProperty)
		below = append(below, coverageText(r))
	default:
		b.WriteString(coverageText(r))
	}
	b.WriteString("\n")
	if outcome == NoVerdict {
		reasons := UnknownReasons(r)
		below = append(below, reasons[:min(len(reasons), maxUnknownReasonsPerDemoTarget)]...)
		if more := len(reasons) - maxUnknownReasonsPerDemoTarget; more > 0 {
			below = append(below, fmt.Sprintf("%s more: outboxtest run %s lists them", lists.Count(more, "reason"), shellwords.Join(r.Target)))
		}
	}
	for _, line := range below {
		b.WriteString("    " + replaceControlChars(line) + "\n")
	}
	_, err := w.Write(b.Bytes())
	return err
}

// violationForDemoRow picks the violation that the demo shows for a target. The first preference is a violation of
// the expected property. The second preference is a violation that a replay reproduced.
func violationForDemoRow(r Result) (property string, shown Violation) {
	property, best := "a violation", -1
	for _, p := range r.Properties {
		for _, v := range p.Violations {
			rank := min(v.Reproduced.Failed, 1)
			if p.Name == r.ExpectedProperty {
				rank += 2
			}
			if p.Claimed && rank > best {
				property, shown, best = p.Name, v, rank
			}
		}
	}
	return property, shown
}

// faultPointText says where the fault of a violation fired. The demo prints this text after the name of the
// violated property.
func faultPointText(v Violation) string {
	if v.Fault == "" {
		return " without any fault"
	}
	return " at " + v.Point
}

// WriteDemoSummary writes the last line of a demo.
func WriteDemoSummary(w io.Writer, d Demo, color bool) error {
	count := map[Outcome]int{}
	trials := 0
	for _, r := range d.Targets {
		count[OutcomeOf(r)]++
		trials += r.Trials
	}
	line := fmt.Sprintf("%s: %d passed, %d caught", d.Verdict, count[Passed], count[Caught])
	for _, o := range []Outcome{Missed, Wrong, NoVerdict} {
		if n := count[o]; n > 0 {
			line += fmt.Sprintf(", %d %s", n, strings.ToLower(string(o)))
		}
	}
	_, err := fmt.Fprintf(w, "\n%s (%s in %.1f s)\n", ColorByVerdict(d.Verdict, line, color), lists.Count(trials, "trial"), d.Seconds)
	return err
}
