package triage

import (
	"context"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/trial"
)

func TestScenariosWithOtherTriggersAreNotSimilar(t *testing.T) {
	const commit = `relay.0/postgres "commit" #1 before`
	signatures, keys := map[string]bool{}, map[string]bool{}
	for _, text := range []string{
		oneOrder, "pooler: [relay]\n" + oneOrder, "pooler: [app]\n" + oneOrder, "sequences: 2147483645\n" + oneOrder,
		"workload: [{bulk: {orders: 9}}]\n", "workload: [{bulk: {orders: 9, poison: true}}]\n",
		faulted(oneOrder, at(commit, `refuse, with: "40001"`)), faulted(oneOrder, at(commit, "refuse, with: 40P01")),
		faulted(oneOrder, at(commit, "restart postgres")), faulted(oneOrder, at(commit, "restart broker")),
	} {
		s := parse(t, text)
		if signatures[faultSignature(s)] || len(s.Faults) > 0 && keys[faultKey(s.Faults[0])] {
			t.Errorf("this is taken for an earlier scenario:\n%s", text)
		}
		if signatures[faultSignature(s)] = true; len(s.Faults) > 0 {
			keys[faultKey(s.Faults[0])] = true
		}
	}
}

func TestASlowIncidentIsReplayedAndNotShrunk(t *testing.T) {
	for took, wantOrders := range map[time.Duration]int{time.Second: 1, time.Minute: 0} {
		tr, v := newTestTriager(t), lost(t, `relay.0/postgres "commit" #1 after`)
		v.Scenario.Workload, v.History[0].At = parse(t, "workload: [{bulk: {orders: 5000}}]\n").Workload, took
		tr.Executor = firesAndLoses{logsDir: t.TempDir()}
		if err := tr.AddTrial(t.Context(), v, "backlog"); err != nil {
			t.Fatal(err)
		}
		entry, orders := tr.Findings.allFindings[0].reportEntry, 0
		if entry.Shrunk != nil {
			orders = entry.Shrunk.To.Orders
		}
		if entry.Reproduced.Failed == 0 || orders != wantOrders {
			t.Errorf("after a trial of %v: replayed %+v, shrunk %+v", took, entry.Reproduced, entry.Shrunk)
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
