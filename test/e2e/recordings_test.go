package e2e

import (
	"encoding/json"
	"slices"
	"sync"
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// sharedRecordings maps a target, its broker and its workloads to a function that records them once.
var sharedRecordings sync.Map

// recordUntil gives r the fault-free runs up to the last of the named ones. It reuses the recordings of another test.
func recordUntil(t *testing.T, r *run, names ...string) {
	t.Helper()
	runs := plan.Runs(sweep.TargetShape(r.Target, r.Options.Orders))
	for !slices.Contains(names, runs[len(runs)-1].Name) {
		runs = runs[:len(runs)-1]
	}
	key, err := json.Marshal([]any{r.Target.Manifest, r.Servers.BrokerVersion, runs})
	if err != nil {
		t.Fatal(err)
	}
	record, _ := sharedRecordings.LoadOrStore(string(key), sync.OnceValues(func() ([]plan.Recording, error) {
		err := r.Recorder.RecordFirstRuns(t.Context(), len(runs))
		return r.Recorder.Recordings, err
	}))
	if r.Recorder.Recordings, err = record.(func() ([]plan.Recording, error))(); err != nil {
		t.Fatal(err)
	}
	for _, rec := range r.Recorder.Recordings {
		recorded := triage.Trial{Outcome: trial.Outcome{History: rec.History}, Scenario: rec.Run.Scenario, Judgement: properties.Judge(rec.History)}
		if recorded.Judgement.Verdict != properties.Pass {
			t.Fatalf("the fault-free %s run does not pass:\n%s", rec.Run.Name, judgementText(recorded))
		}
		r.Baselines.AddFaultFreeTrial(recorded)
	}
}
