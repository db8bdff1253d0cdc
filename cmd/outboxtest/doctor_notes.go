package main

import (
	"fmt"
	"runtime"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// labeledLinePrinter prints the output lines of the subcommands doctor and init. Each line has a label and a text.
type labeledLinePrinter struct{ out output.Stream }

// These constants are the column widths of doctor's output, in characters.
const (
	labelColumnWidth = 11
	stateColumnWidth = 6
)

func (n labeledLinePrinter) printLabeledLine(label, format string, args ...any) {
	n.printWrapped(fmt.Sprintf("%-*s", labelColumnWidth, label), labelColumnWidth, fmt.Sprintf(format, args...))
}

// printLineToPaste prints a text that the user will copy, so it is never wrapped.
func (n labeledLinePrinter) printLineToPaste(label, text string) {
	fmt.Fprintf(n.out, "%-*s %s\n", labelColumnWidth, label, text)
}

// printStep prints one step of doctor, with its state ("ok" or "WRONG") in a separate column.
func (n labeledLinePrinter) printStep(s diagnosis.Step) {
	state, colored := "-", "-"
	switch s.State {
	case diagnosis.OK:
		state, colored = "ok", report.ColorByVerdict(properties.Pass, "ok", n.out.UseColor)
	case diagnosis.Wrong:
		state, colored = "WRONG", report.ColorByVerdict(properties.Fail, "WRONG", n.out.UseColor)
	}
	n.printWrapped(fmt.Sprintf("%-*s %s%*s", labelColumnWidth, s.Name, colored, stateColumnWidth-len(state), ""), labelColumnWidth+1+stateColumnWidth, s.What)
}

// printWrapped prints a text after its heading, and indents the following lines by the heading's width.
func (n labeledLinePrinter) printWrapped(heading string, headingWidth int, text string) {
	for i, line := range report.Wrap(strings.Repeat(" ", headingWidth+1), text) {
		if i == 0 {
			line = strings.TrimRight(heading+" "+strings.TrimSpace(line), " ")
		}
		fmt.Fprintln(n.out, line)
	}
}

// printSummary prints the last part of doctor's output, which says whether the target is ready for a sweep, and
// why.
func (n labeledLinePrinter) printSummary(target string, e harness.Examination) {
	for _, text := range e.Refused {
		n.printLabeledLine("refused", "%s", text)
	}
	for _, text := range e.MergedDatabases {
		n.printLabeledLine("database", "%s", text)
	}
	if wrong := e.Wrong(); wrong != nil {
		n.printFailedStep(target, *wrong)
		if e.Result != nil && e.Result.Verdict == properties.Fail {
			n.printVerdicts(*e.Result)
			n.printLabeledLine("not ready", "the bug is in the outbox: a trial without any fault violates a property")
		}
		return
	}
	if e.Result == nil {
		return
	}
	if t := e.Transaction; t != nil {
		n.printLabeledLine("transaction", "%s", t.What)
		for _, line := range t.Evidence {
			n.printLabeledLine("", "%s", line)
		}
	}
	if len(e.Result.Hops) > 0 {
		n.printLabeledLine("path", "an event takes these hops:")
		output.PrintLines(n.out, report.HopLines(*e.Result))
	}
	if e.Alarm != "" {
		n.printLabeledLine("paging", "add this line or your own alarm to the manifest, and test it with the incident alarm:")
		n.printLineToPaste("", e.Alarm)
	}
	if e.Result.Caveat != "" {
		n.printLabeledLine("note", "%s", e.Result.Caveat)
	}
	n.printVerdicts(*e.Result)
	n.printTimings(e)
	switch passed := e.Result.Verdict == properties.Pass; {
	case passed && e.Pace != nil && e.Pace.Stranded:
		n.printLabeledLine("ready", "for a verdict, which will be fail: the run shows how and where events are lost")
	case passed && e.Transaction != nil && e.Transaction.State == diagnosis.TwoTransactions:
		n.printLabeledLine("ready", "for a verdict, likely fail: the run shows what a crash between the two transactions does")
	case passed:
		n.printLabeledLine("ready", "the fault-free runs show everything that a verdict needs")
	case e.Result.Verdict == properties.Fail:
		n.printLabeledLine("not ready", "a property is violated without any fault: fix that first")
	default:
		n.printLabeledLine("not ready", "the fault-free runs show too little, so a pass would prove nothing")
	}
}

// printFailedStep prints how to fix a failed step of doctor, and the evidence for the failure.
func (n labeledLinePrinter) printFailedStep(target string, s diagnosis.Step) {
	if s.Mend != "" {
		n.printLabeledLine("fix", "%s", s.Mend)
	}
	for _, e := range s.Evidence {
		output.PrintLines(n.out, report.Wrap("  ", e))
	}
	n.printLabeledLine("not ready", "%s fails at the step %s; the later steps were not tried", target, s.Name)
}

// printVerdicts prints the verdict of each property in the fault-free runs. It also prints the reasons for an
// unknown verdict.
func (n labeledLinePrinter) printVerdicts(r harness.Result) {
	for _, p := range r.Properties {
		n.printLabeledLine("judged", "%s: %s", p.Name, report.VerdictText(r, p))
		for _, v := range p.Violations {
			output.PrintLines(n.out, append(report.Wrap("  ", report.ViolationTitle(v)), report.ViolationDetails(v)...))
		}
	}
	for _, reason := range report.UnknownReasons(r) {
		n.printLabeledLine("not known", "%s", reason)
	}
}

// printTimings prints how fast the target is, and how long a run will take.
func (n labeledLinePrinter) printTimings(e harness.Examination) {
	if e.Pace == nil {
		return
	}
	if processors := runtime.NumCPU(); e.Load > 1.5*float64(processors) {
		n.printLabeledLine("busy", "the load was %.0f on this machine's %d processors before doctor started, so the times below are longer than on an idle machine", e.Load, processors)
	}
	var starts []string
	for _, role := range faults.Roles() {
		if d := e.Pace.Starts[string(role)]; d > 0 {
			starts = append(starts, fmt.Sprintf("the %s %s", role, roundDurationForDisplay(d)))
		}
	}
	if len(starts) > 0 {
		n.printLabeledLine("start", "%s", strings.Join(starts, ", "))
	}
	if e.Pace.Poll > 0 {
		n.printLabeledLine("poll", "the relay polls every %s when it is idle", roundDurationForDisplay(e.Pace.Poll))
	}
	if e.Pace.Event > 0 {
		n.printLabeledLine("drain", "an event is published %s after its order, %s at the latest", roundDurationForDisplay(e.Pace.Event), roundDurationForDisplay(e.Pace.Slowest))
	}
	if e.Pace.Stranded {
		n.printLabeledLine("recovery", "if the relay is killed while it holds an event, the event is LOST: outboxtest run shows the details")
	} else if e.Pace.Delay != "" {
		n.printLabeledLine("recovery", "the relay was killed while it held an event. %s", e.Pace.Delay)
	} else if e.Pace.Return > 0 {
		n.printLabeledLine("recovery", "if the relay is killed while it holds an event, the event is published %s later, including the restart", roundDurationForDisplay(e.Pace.Return))
	}
	if e.QuickEstimate != nil && e.Estimate != nil {
		n.printLabeledLine("quick", "%s", describeEstimate(*e.QuickEstimate))
		n.printLabeledLine("sweep", "%s; a violation adds to both times", describeEstimate(*e.Estimate))
	}
	for _, text := range e.Advice {
		n.printLabeledLine("lower", "%s", text)
	}
	for _, jvm := range e.JVMs {
		n.printLabeledLine("jvm", "%s", jvm.What)
		if jvm.Line != "" {
			n.printLineToPaste("", jvm.Line)
		}
	}
}

// describeEstimate says how long a run will take on this machine, and where the time goes.
func describeEstimate(e harness.Estimate) string {
	return fmt.Sprintf("about %s: %d cells, and about %d second faults. They start %d processes and need %s of processor time; the longest trial takes %s",
		formatEstimatedDuration(e.Most), e.Cells, e.SecondFaults, e.Starts, formatEstimatedDuration(e.Processor), formatEstimatedDuration(e.Longest))
}

// formatEstimatedDuration formats an estimated duration. It rounds coarsely, so that the estimate does not look exact.
func formatEstimatedDuration(d time.Duration) string {
	switch {
	case d < 90*time.Second:
		return fmt.Sprintf("%.0f seconds", max(5, d.Round(5*time.Second).Seconds()))
	case d < 90*time.Minute:
		return fmt.Sprintf("%.0f minutes", d.Round(time.Minute).Minutes())
	}
	return fmt.Sprintf("%.1f hours", d.Hours())
}

func roundDurationForDisplay(d time.Duration) time.Duration {
	if d >= time.Second {
		return d.Round(100 * time.Millisecond)
	}
	return d.Round(time.Millisecond)
}
