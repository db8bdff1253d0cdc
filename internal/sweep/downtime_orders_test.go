package sweep

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// The caller stops waiting soon during a failover, and the app may still take such an order.
func TestAnUnansweredOrderIsNotReportedAsRefused(t *testing.T) {
	for outcome, wantUnknown := range map[history.Outcome]int{history.Unknown: 1, history.Failed: 0} {
		trial := triage.Trial{Scenario: scenario.Scenario{Faults: []faults.Fault{{Do: faults.Cut, Lasts: faults.TheWorkload}}}}
		for order, outcome := range map[string]history.Outcome{"o1": history.OK, "o2": outcome} {
			trial.Scenario.Workload = append(trial.Scenario.Workload, scenario.Step{Place: &scenario.Order{Order: order}})
			trial.History = append(trial.History,
				history.Event{Kind: history.KindCall, Call: &history.Call{Order: order}},
				history.Event{Kind: history.KindAnswer, Answer: &history.Answer{Order: order, Outcome: outcome}})
		}
		count := ordersDuringDowntime(trial)
		if want := (report.OrdersTaken{Sent: 2, Taken: 1, Unknown: wantUnknown}); count == nil || *count != want {
			t.Fatalf("%s: got %+v, want %+v", outcome, count, want)
		}
		result := report.Result{Incidents: []report.Incident{{Name: "outage", Variants: []report.Variant{{Name: "outage", Orders: count}}}}}
		if text := strings.Join(report.IncidentLines(result, false), "\n"); strings.Contains(text, "refusal") != (wantUnknown > 0) {
			t.Errorf("%s: the report says %q", outcome, text)
		}
	}
}
