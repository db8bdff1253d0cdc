package triage

import (
	"cmp"
	"context"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// losesWithoutFaults is an executor whose fault-free trials lose an event with short waits, and with full waits too if isProven.
type losesWithoutFaults struct {
	alwaysLoses
	isProven bool
}

func (e losesWithoutFaults) Execute(ctx context.Context, s scenario.Scenario, o trial.Options) (Trial, error) {
	if len(s.AllFaults()) == 0 && !e.isProven {
		return Trial{Scenario: s, Judgement: properties.Judgement{Verdict: properties.Pass}}, nil
	}
	t, err := e.alwaysLoses.Execute(ctx, s, o)
	t.History = []properties.Event{{Seq: 1, Kind: properties.KindTrial, Trial: &properties.Trial{Version: properties.Version, Target: "the workload"}}}
	return t, err
}

func (losesWithoutFaults) JudgeBaseline(context.Context, scenario.Scenario) (properties.Judgement, error) {
	return loss(), nil
}

func blameTargetOrFault(h []properties.Event, _ string, _ properties.Violation) *story.Story {
	return &story.Story{Cause: &story.Cause{Name: cmp.Or(h[0].Trial.Target, "the fault")}}
}

func TestAFaultIsBlamedOnlyIfItsWorkloadPassesWithoutIt(t *testing.T) {
	for name, c := range map[string]struct {
		executor  Executor
		wantCause string
		wantCount int
	}{
		"the workload passes":       {alwaysLoses{}, "the fault", 2},
		"only short waits fail it":  {losesWithoutFaults{}, "the fault", 2},
		"the workload fails itself": {losesWithoutFaults{isProven: true}, "the workload", 1},
	} {
		tr := newTestTriager(t)
		tr.Executor, tr.SkipsShrinking = c.executor, true
		tr.findStory = blameTargetOrFault
		for _, point := range []string{`relay.0/broker "publish" #1 before`, `relay.0/postgres "commit" #1 before`} {
			failed := lost(t, point)
			failed.Scenario.Workload = parse(t, threeOrders).Workload
			if err := tr.AddTrial(t.Context(), failed, "stepwise"); err != nil {
				t.Fatal(err)
			}
		}
		p := tr.Findings.Result("").Properties[0]
		if len(p.Violations) != c.wantCount || len(p.Seen) != 1 || p.Seen[0].Cause != c.wantCause {
			t.Fatalf("%s: %d violations, seen as %+v", name, len(p.Violations), p.Seen)
		}
		if first := p.Seen[0].FirstSeenAs; (first.Cause == "the fault") != (c.wantCause == "the workload") {
			t.Errorf("%s: first seen as %+v", name, first)
		}
		if v := p.Violations[0]; v.Story.Cause.Name != c.wantCause || (v.Fault == "") != (c.wantCause == "the workload") {
			t.Errorf("%s: the fault is %q, and the cause %s", name, v.Fault, v.Story.Cause.Name)
		}
	}
}

func TestAnIncidentsFaultIsBlamedOnlyIfItsWorkloadPassesWithoutIt(t *testing.T) {
	for isProven, want := range map[bool]string{false: "the fault", true: "the workload"} {
		tr := newTestTriager(t)
		tr.Executor, tr.SkipsShrinking = losesWithoutFaults{isProven: isProven}, true
		tr.findStory = blameTargetOrFault
		failed := lost(t, `relay.0/broker "publish" #1 before`)
		failed.Variant, failed.Scenario.Workload = "outage/long", parse(t, threeOrders).Workload
		if err := tr.AddTrial(t.Context(), failed, "incident outage/long"); err != nil {
			t.Fatal(err)
		}
		if v := tr.Findings.Result("").Properties[0].Violations[0]; v.Story.Cause.Name != want {
			t.Errorf("the cause is %s, want %s", v.Story.Cause.Name, want)
		}
	}
}
