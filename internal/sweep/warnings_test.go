package sweep

import (
	"fmt"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// stall is a trial whose event went out only after a restart.
func stall(property, order string) answer {
	claimed := property == properties.NoStall
	j := properties.Judgement{Results: []properties.Result{{Property: property, Claimed: claimed, Warning: !claimed, Verdict: properties.Fail,
		Violations: []properties.Violation{{Summary: "stalled", Order: order, Outcome: properties.Stalled}}}}}
	if claimed {
		j.Verdict = properties.Fail
	}
	return answer{judgement: j}
}

func warning() answer { return stall(properties.SurvivesSilentConnections, "o1") }

// byLabel answers by the labels of a trial's faults. Any other trial passes.
func byLabel(answers map[string]answer) func(call) answer {
	return func(c call) answer { return answers[labelsOf(c.scenario)] }
}

// silenceCells returns one cell with three orders for each label.
func silenceCells(t *testing.T, server string, labels ...string) (cells []plan.Cell) {
	t.Helper()
	const more = "  - place: {order: o2, customer: c1}\n  - place: {order: o3, customer: c2}\n"
	for _, label := range labels {
		s := parse(t, fmt.Sprintf("%sfaults: [{at: 'relay.0/%s %q #1 before', do: silence}]\n", oneOrder+more, server, label))
		cells = append(cells, plan.Cell{RunName: plan.RunStepwise, Fault: s.Faults[0], Scenario: s})
	}
	return cells
}

func TestAWarningIsSavedAndReplayedOnce(t *testing.T) {
	r, job := newFakeRun(t, inOrder(warning()))
	cells := silenceCells(t, "postgres", "a")
	wantEqual(t, "statuses", visit(t, r, cells), report.Exercised)
	result := r.Result()
	p := result.Properties[0]
	if result.Verdict != properties.Pass || !p.Warning || !result.Matrix[0].Cells[0].Warning || describeCalls(job.calls) != "- short" {
		t.Fatalf("%s after the trials %q: %+v", result.Verdict, describeCalls(job.calls), p)
	}
	if v := p.Violations[0]; v.Scenario == "" || v.Reproduced != (report.Reproduced{Failed: 1, Runs: 1}) || v.Unshrunk != "" || v.Outcome != properties.Stalled || v.Sighting.Outcome != properties.Stalled {
		t.Errorf("%+v", v)
	}
}

func TestStopAtFirstGoesOnOnlyAfterAWarning(t *testing.T) {
	for property, want := range map[string]report.Status{properties.SurvivesSilentConnections: report.Violated, properties.NoStall: report.NotTried} {
		r, _ := newFakeRun(t, byLabel(map[string]answer{"a": stall(property, "o1"), "b": loss("o1")}))
		r.Options.StopAtFirst = true
		if got := visit(t, r, append(silenceCells(t, "postgres", "a"), killCells(t, "b")...)); got[1] != want {
			t.Errorf("after a violation of %s the cells are %v", property, got)
		}
	}
}

func TestSilencesOnAStalledLinkWaitLess(t *testing.T) {
	for name, c := range map[string]struct {
		server  string
		answers []answer
		trials  string
		status  report.Status
	}{
		"another stall":                    {"postgres", []answer{warning()}, "short", report.NotApplicable},
		"a pass":                           {"postgres", []answer{{}}, "short", report.Exercised},
		"a loss with short waits only":     {"postgres", []answer{loss("o1"), {}}, "short ackwait+overdue", report.Exercised},
		"a stall with the full waits":      {"postgres", []answer{unknown("so"), warning()}, "short ackwait+overdue", report.Exercised},
		"a stall on the role's other link": {"broker", []answer{warning()}, "- short", report.Exercised},
	} {
		r, job := newFakeRun(t, inOrder(append([]answer{warning(), warning()}, c.answers...)...))
		statuses := visit(t, r, append(silenceCells(t, "postgres", "a"), silenceCells(t, c.server, "b")...))
		if got := describeCalls(job.calls[2:]); got != c.trials || statuses[1] != c.status || r.Result().Verdict != properties.Pass {
			t.Errorf("%s: the trials are %q, the cell is %s, and the verdict is %s", name, got, statuses[1], r.Result().Verdict)
		}
	}
}

func TestStallsLeaveRoomForALoss(t *testing.T) {
	stalls := []string{"a", "b", "c", "d", "e", "f"}
	r, _ := newFakeRun(t, func(c call) answer {
		if slices.Contains(stalls, labelsOf(c.scenario)) {
			return stall(properties.NoStall, "o1")
		}
		return loss("o1")
	})
	visit(t, r, killCells(t, append(stalls, "g")...))
	if p := r.Result().Properties; len(p) != 2 || len(p[0].Violations) != 5 || len(p[0].More) != 1 || len(p[1].Violations) != 1 {
		t.Errorf("%+v", p)
	}
}

func TestAReplayReportsTheTrialWithTheWarning(t *testing.T) {
	r, _ := newFakeRun(t, inOrder(answer{}, answer{}, warning(), answer{})) // the first trial has no fault
	replayed, err := r.Replay(t.Context(), silenceCells(t, "postgres", "a")[0].Scenario, 3)
	if err != nil || replayed.Passed != 3 || replayed.Unclaimed != 1 || !triage.HasWarning(replayed.Judgement) {
		t.Errorf("%+v: %v", replayed, err)
	}
}
