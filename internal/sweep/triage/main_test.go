package triage

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

const (
	oneOrder    = "workload:\n  - place: {order: o1, customer: c1}\n"
	twoOrders   = oneOrder + "  - place: {order: o2, customer: c1}\n"
	threeOrders = twoOrders + "  - place: {order: o3, customer: c2}\n"
	batchPace   = "pace: batch\n"
)

func faulted(workload string, faults ...string) string {
	return fmt.Sprintf("%sfaults: [%s]\n", workload, strings.Join(faults, ", "))
}

func at(point, do string) string { return "{at: '" + point + "', do: " + do + "}" }

func killed(point, restart string) string { return at(point, "kill, then: {restart: "+restart+"}") }

func parse(t *testing.T, text string) scenario.Scenario {
	t.Helper()
	s, err := scenario.Parse([]byte("version: 1\ntarget: shop\n" + text))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func loss() properties.Judgement {
	return properties.Judgement{Verdict: properties.Fail, Results: []properties.Result{
		{Property: properties.NoLostEvent, Claimed: true, Verdict: properties.Fail, Violations: []properties.Violation{{Summary: "lost", Order: "o1"}}},
	}}
}

// lost is a trial in which a kill lost the only event.
func lost(t *testing.T, point string) Trial {
	t.Helper()
	history := []properties.Event{{Seq: 1, Kind: properties.KindTrial, Trial: &properties.Trial{Version: properties.Version}}}
	return Trial{Outcome: trial.Outcome{History: history, LogsDir: t.TempDir()}, Scenario: parse(t, faulted(oneOrder, at(point, "kill"))), Judgement: loss()}
}

// alwaysLoses is an executor on which every fault loses an event. Package harness tests triage on real servers.
type alwaysLoses struct{}

func (alwaysLoses) Execute(_ context.Context, s scenario.Scenario, _ trial.Options) (Trial, error) {
	return Trial{Scenario: s, Judgement: loss()}, nil
}

func (j alwaysLoses) RunInParallel(ctx context.Context, n int, do func(context.Context, Executor) error) (err error) {
	for range n {
		err = errors.Join(err, do(ctx, j))
	}
	return err
}

func (alwaysLoses) JudgeBaseline(context.Context, scenario.Scenario) (properties.Judgement, error) {
	return properties.Judgement{Verdict: properties.Pass}, nil
}
func (alwaysLoses) SupportsScenario(scenario.Scenario) bool { return true }
func (alwaysLoses) ReplayCommand(scenario.Scenario) string  { return "" }
func (alwaysLoses) BudgetSpent() bool                       { return false }

func newTestTriager(t *testing.T) *Triager {
	t.Helper()
	return &Triager{Findings: NewFindings(), Executor: alwaysLoses{}, FilePrefix: "shop", OutputDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
}
