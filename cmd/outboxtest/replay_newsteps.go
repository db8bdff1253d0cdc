package main

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/cmd/outboxtest/internal/output"
	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/properties"
)

// testNewSteps takes the place of a saved failure whose fix has removed the step of its fault, as when a publish has moved into a relay.
// The bug may have moved with it, so the route gets a run of its own.
func (c *replayCommand) testNewSteps(ctx context.Context, s *harness.Session, in replayInput, o harness.Options, out output.Output) (finishedReplay, error) {
	var kinds []faults.Kind
	for _, f := range in.scenario.AllFaults() {
		kinds = lists.AppendNew(kinds, f.Do)
	}
	o.Route, o.Orders, o.KeepLogs, o.Out = in.scenario.Route, 0, "", replayOutputPath(o.Out, in.source, ".run")
	o.Quick = !slices.ContainsFunc(kinds, func(k faults.Kind) bool { return !slices.Contains(plan.QuickFaults(), k) })
	if !o.Quick {
		o.Faults = kinds
	}
	result, err := s.Run(ctx, in.targetOfServers(), o)
	c.app.progressMeter.ClearStatusLine()
	if err != nil {
		return finishedReplay{}, err
	}
	var b bytes.Buffer
	title := fmt.Sprintf("%s on %s: its step is gone, so %s got %s at its new steps",
		in.source, cmp.Or(c.targetOverride, in.scenario.Target), o.Route, lists.Count(result.Points.Exercised, "fault"))
	fmt.Fprintln(&b, report.VerdictLine(result.Verdict, title, out.Text.UseColor))
	output.PrintLines(&b, slices.Concat(report.BugLines(result, out.Text.UseColor), report.DoubtLines(result)))
	_, printErr := fmt.Fprint(out.Text, b.String())
	judgement := properties.Judgement{Verdict: result.Verdict, Why: report.UnknownReasons(result)}
	return finishedReplay{savedReplay{Replayed: harness.Replayed{IsStepGone: true, Judgement: judgement}}, result, printErr}, nil
}
