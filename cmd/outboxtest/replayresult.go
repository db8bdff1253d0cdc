package main

import (
	"strconv"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/story"
)

// result is a replay in the form of a run, for those who read results: its trials are the
// cells, and what the worst of them violates are the violations. The command replays it again.
func (r keptReplay) result(target, command string, sc scenario.Scenario, took time.Duration) report.Result {
	j := r.Judgement
	out := report.Result{
		Version: report.Version, Target: target, Verdict: j.Verdict, Seconds: took.Seconds(), Trials: r.Runs, Why: j.Why, Blame: j.Blame, Caveat: j.Caveat,
		Points: report.Points{Total: r.Runs, Exercised: r.Failed + r.Passed},
	}
	text, _ := scenario.Format(sc) // it was executed, so it is valid
	struck := faults.FormatFaults(sc.AllFaults())
	if r.WithoutFaults {
		struck = ""
	}
	for _, p := range j.Results {
		property := report.Property{Name: p.Property, Claimed: p.Claimed, Verdict: p.Verdict, Why: p.Why}
		for _, v := range p.Violations {
			property.Violations = append(property.Violations, report.Violation{
				Summary: v.Summary, Order: v.Order, Evidence: v.Evidence, Fault: struck, Command: command,
				Story: story.Tell(r.History, p.Property, v), ScenarioText: string(text),
				History: r.Judged, Logs: r.Logs, Reproduced: report.Reproduced{Failed: r.Failed, Runs: r.Runs}, Cells: 1,
			})
		}
		out.Properties = append(out.Properties, property)
	}
	return out
}

// command is the line that replays the same again.
func (f replayFlags) command(what string) string {
	words := []string{"replay", what}
	if f.target != "" {
		words = append(words, "--target", f.target)
	}
	if isLine(what) {
		words = append(words, "--run", f.run, "--orders", strconv.Itoa(f.orders))
	}
	return report.Command(words...)
}
