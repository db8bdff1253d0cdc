package triage

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/properties"
)

func TestEachRouteGetsItsOwnFinding(t *testing.T) {
	for _, isQuick := range []bool{false, true} {
		tr := newTestTriager(t)
		f := tr.Findings
		f.IsQuick, f.TriagedPerRole = isQuick, 1
		for i, route := range []string{"POST /a", "POST /b", "POST /a"} {
			failed := lost(t, `app.0/postgres "commit" #1 after`)
			failed.Scenario.Route = route
			seen := explainedViolation{story: &story.Story{Cause: &story.Cause{Name: "no-outbox-row"}}}.seenIn(failed)
			if f.HasProven(route, report.IsDualWrite) != (i == 2) {
				t.Errorf("only the third violation follows a proof in its own route, and this is number %d", i+1)
			}
			entry := tr.reportEntryIfNewViolation(properties.NoLostEvent, seen, failed)
			if isNew := entry != nil; isNew != (i < 2) {
				t.Fatalf("quick %t: violation %d is new: %t", isQuick, i, isNew)
			}
			if entry != nil {
				entry.Sighting, entry.Reproduced = seen.Sighting, report.Reproduced{Failed: 1, Runs: 1}
				f.allFindings = append(f.allFindings, &finding{property: properties.NoLostEvent, faultedRoles: FaultedRoles(failed.Scenario), isReplayDone: true, isShrinkingDone: true, reportEntry: entry})
			}
		}
	}
}
