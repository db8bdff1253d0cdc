//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/places"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// In place of a line, each exchange gets the kind of trial from which its line would come.
func TestABugLiesBetweenTwoSteps(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ mutant, fault, property, want string }{
		{"save-then-send", `kill at app.0/postgres "commit" #1 unanswered`, properties.NoLostEvent, "committed calm the app was killed here; published calm"},
		{"send-inside-transaction", `kill at app.0/postgres "commit" #1 before`, properties.NoGhostEvent, "published calm the app was killed here; committed calm"},
		{"mark-before-publish", `kill at relay.0/broker "publish" #1 before`, properties.NoLostEvent, "marked calm the relay was killed here; published calm"},
		{"dedupe-on-broker-id", `kill at relay.0/broker "publish" #1 unanswered`, properties.AppliedOnce, "applied calm"},
	} {
		t.Run(c.mutant, func(t *testing.T) {
			s, target := borrowSession(t), findBuiltin(t, c.mutant).Target
			target.Relay.Replicas = min(1, target.Relay.Replicas)
			failed := runTrials(t, s, target, oneOrderWithFault(t, c.fault), 1)[0]
			finder := places.Finder{Trace: func(sc scenario.Scenario, isEnough func([]history.Event) bool) places.Traced {
				lines := []report.SourceLine{{Text: "calm"}}
				if len(sc.Faults) > 0 {
					lines[0].Text = "faulty"
				}
				h := runTrials(t, s, target, sc, 1)[0].History
				if isEnough != nil && (!isEnough(h) || isEnough(h[:history.NewView(h).FiredFaults[0].Seq])) {
					t.Error("the replay would not end between its fault and its last event")
				}
				return places.Traced{View: history.NewView(h), Lines: func(*history.Exchange) []report.SourceLine { return lines }}
			}}
			violation, _ := triage.ViolationOf(failed.Judgement, c.property, "")
			if got := describePlaces(finder.Find(failed.Bug(c.property, violation))); got != c.want {
				t.Errorf("got %q, want %q\n%s", got, c.want, judgementText(failed))
			}
		})
	}
}
