package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/targets"
)

// restartScenario returns a scenario of three orders with a fault in the one-line form.
func restartScenario(t *testing.T, line string) scenario.Scenario {
	t.Helper()
	s := parseScenario(t, "replicas: 1\nworkload: [{place: {order: o1}}, {place: {order: o2}}, {place: {order: o3}}]")
	var err error
	if s.Faults, err = faults.ParseFaults(line); err != nil {
		t.Fatal(err)
	}
	return s
}

// tryRestart executes the scenario of a fault with the short waits of a replay.
func tryRestart(t *testing.T, s *harness.Session, target targets.Target, line string) (triage.Trial, error) {
	t.Helper()
	return prepareRun(t, s, target).recheck(t.Context(), 0, restartScenario(t, line))
}

// wantNotice checks that the relay got a shutdown notice with the prefix, or none if the prefix is empty.
func wantNotice(t *testing.T, v triage.Trial, prefix string) {
	t.Helper()
	got := ""
	for _, e := range v.History {
		if e.Wire != nil && e.Wire.Notice != "" && history.RoleOf(e.Wire.Link) == faults.Relay {
			got = e.Wire.Notice
		}
	}
	if !strings.HasPrefix(got, prefix) || prefix == "" && got != "" {
		t.Errorf("%v: the relay's notice is %q, want %q", v.Scenario.Faults, got, prefix)
	}
}

// wantCauseOfFirstViolation checks the cause of the trial's first violation, and that its story has the phrase.
func wantCauseOfFirstViolation(t *testing.T, v triage.Trial, name, phrase string) {
	t.Helper()
	for _, r := range v.Judgement.Results {
		if len(r.Violations) > 0 {
			told := story.ExplainViolation(v.History, r.Property, r.Violations[0])
			if told.Cause == nil || told.Cause.Name != name || !strings.Contains(fmt.Sprint(told.Sentences, told.Cause), phrase) {
				t.Errorf("the story is %q with the cause %v, want %s and %q", told.Sentences, told.Cause, name, phrase)
			}
			return
		}
	}
}
