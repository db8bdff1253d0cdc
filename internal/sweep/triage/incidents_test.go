package triage

import (
	"context"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial"
)

func TestFaultsWithOtherErrorsOrServersAreNotSimilar(t *testing.T) {
	signatures, keys := map[string]bool{}, map[string]bool{}
	for _, do := range []string{`refuse, with: "40001"`, "refuse, with: 40P01", "restart postgres", "restart broker"} {
		s := parse(t, faulted(oneOrder, at(`relay.0/postgres "commit" #1 before`, do)))
		if signatures[faultSignature(s)] || keys[faultKey(s.Faults[0])] {
			t.Errorf("%s is taken for an earlier fault", do)
		}
		signatures[faultSignature(s)], keys[faultKey(s.Faults[0])] = true, true
	}
}

func TestAnIncidentIsReplayedAndNotShrunk(t *testing.T) {
	for variant, wantShrunk := range map[string]bool{"": true, "errors/mark": false} {
		tr, v := newTestTriager(t), lost(t, `relay.0/postgres "commit" #1 after`)
		v.Variant, v.Scenario.Workload = variant, parse(t, "workload: [{place: {order: o1}}, {place: {order: o2}}, {place: {order: o3}}]\n").Workload
		tr.Executor = firesAndLoses{logsDir: t.TempDir()}
		if err := tr.AddTrial(t.Context(), v, "stepwise"); err != nil {
			t.Fatal(err)
		}
		if entry := tr.Findings.allFindings[0].reportEntry; entry.Reproduced.Failed == 0 || (entry.Shrunk != nil) != wantShrunk {
			t.Errorf("the variant %q: replayed %+v, shrunk %+v", variant, entry.Reproduced, entry.Shrunk)
		}
	}
}

// firesAndLoses is an executor on which every fault fires, and loses an event.
type firesAndLoses struct {
	alwaysLoses
	logsDir string
}

func (e firesAndLoses) Execute(_ context.Context, s scenario.Scenario, _ trial.Options) (Trial, error) {
	h := []history.Event{{Seq: 1, Kind: history.KindTrial, Trial: &history.Trial{Version: history.Version}}}
	for i := range s.AllFaults() {
		h = append(h, history.Event{Seq: i + 2, Kind: history.KindFault, Fault: &history.Fault{Index: i, What: history.FaultFired}})
	}
	return Trial{Outcome: trial.Outcome{History: h, LogsDir: e.logsDir}, Scenario: s, Judgement: loss()}, nil
}
