package main

import (
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// A replay reads like a run: the violation with the line that replays it again.
func TestAReplayIsAResult(t *testing.T) {
	const line = `kill at app.0/postgres "commit" #1 unanswered`
	for what, want := range map[string]string{
		"late commit.yaml": "outboxtest replay 'late commit.yaml' --target ./shop.yaml",
		line:               "outboxtest replay '" + line + "' --target ./shop.yaml --run batch --orders 2",
	} {
		kept := savedReplay{Replayed: harness.Replayed{Runs: 3, Failed: 1, Passed: 1, Unknown: 1, Judgement: properties.Judgement{
			Verdict: properties.Fail,
			Results: []properties.Result{
				{Property: "no-lost-event", Claimed: true, Verdict: properties.Fail, Violations: []properties.Violation{{Summary: "o1 was lost", Order: "o1"}}},
				{Property: "applied-once", Claimed: true, Verdict: properties.Pass},
			},
		}}}
		f := replayCommand{targetOverride: "./shop.yaml", runFlagValue: "batch", orderCount: 2}
		r := kept.toResult("./shop.yaml", f.commandLine(what), scenario.Scenario{}, time.Second)
		if r.Verdict != properties.Fail || r.Points != (report.Points{Total: 3, Exercised: 2}) || len(r.Properties) != 2 {
			t.Fatalf("%+v", r)
		}
		v := r.Properties[0].Violations[0]
		if got := report.ReplayLine(v); got != want+" --times 10" || v.Summary != "o1 was lost" || v.Reproduced != (report.Reproduced{Failed: 1, Runs: 3}) {
			t.Errorf("%s in %+v, want %s ten times", got, v, want)
		}
	}
}
