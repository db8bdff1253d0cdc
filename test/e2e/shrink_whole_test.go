//go:build whole

package e2e

import (
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
)

// A failing random scenario is shrunk to the fault and the orders that it needs, and saved with a history of the
// shrunk scenario.
func TestRandomScenariosAreShrunk(t *testing.T) {
	s := borrowSession(t)
	mutant := findBuiltin(t, "mark-before-publish")
	o := harness.Options{Out: t.TempDir(), Orders: 2, SkipSweep: true, ExploreTrials: 60, Seed: 3, StopAtFirst: true}
	result, err := s.Run(t.Context(), mutant.Target, o)
	if err != nil {
		t.Fatal(err)
	}
	v := reproducedViolation(t, result, mutant.ExpectedViolation)
	t.Logf("%s: %+v", v.Fault, v.Shrunk)
	if v.Shrunk == nil || v.Shrunk.Calls == 0 {
		t.Fatalf("the violation was not shrunk: %+v", v.Shrunk)
	}
	small := savedScenario(t, v)
	placed, aborted := small.Orders()
	if n := (report.Size{Orders: len(placed) + len(aborted), Faults: len(small.Faults)}); n.Faults > 1 || n.Orders > 2 || small.Replicas > 1 || n != v.Shrunk.To || n.Orders > v.Shrunk.From.Orders {
		t.Errorf("shrunk from %+v, %+v", v.Shrunk.From, small)
	}
	if v.Fault != faults.FormatFaults(small.Faults) {
		t.Errorf("the report has the fault %s, the file has %v", v.Fault, small.Faults)
	}
	wantHistoryFails(t, v, mutant.ExpectedViolation)
	for i, again := range runTrials(t, s, mutant.Target, small, replayCount(t, 3)) {
		if !slices.Contains(triage.ViolatedProperties(again.Judgement), mutant.ExpectedViolation) {
			t.Errorf("replay %d: %s", i+1, judgementText(again))
		}
	}
}

// After a race was seen once, triage finds and saves holds that reproduce it every time.
func TestARaceIsFoundAgainByHolds(t *testing.T) {
	s := borrowSession(t)
	target := variation(t, "relay-gives-up-on-what-another-tried")
	target.Relay.Replicas = 2
	target.SchemaSQL = append(slices.Clone(target.SchemaSQL), triesSchema)
	r := prepareRun(t, s, target)
	race := parseScenario(t, oneOrder)
	// The test cannot wait for the race. It forces the race with holds, and then hides those holds from triage.
	made := race
	for _, text := range []string{
		`hold at relay.0/postgres "insert attempts" #1 before until relay.1/postgres "update outbox" #1 after`,
		`hold at relay.1/postgres "insert attempts" #1 before until relay.0/postgres "update outbox" #1 after`,
	} {
		f, err := faults.ParseFault(text)
		if err != nil {
			t.Fatal(err)
		}
		made.Faults = append(made.Faults, f)
	}
	v, err := r.try(t.Context(), 0, made)
	if err != nil {
		t.Fatal(err)
	}
	if !triage.Violates(v.Judgement, "no-lost-event") {
		t.Fatalf("the race loses nothing: %s", judgementText(v))
	}
	v.Scenario, r.Pool.Jobs[0] = race, noRaceJob{r.Pool.Jobs[0]}
	if err := r.Worker(0).Triage(t.Context(), v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	x := violations(r)[0]
	reported := strings.Join(report.ViolationDetails(x), "\n")
	if x.Holds == nil || !x.Holds.Found || x.Reproduced.Failed != x.Reproduced.Runs || !strings.Contains(reported, "holds reproduce it every time") {
		t.Fatalf("the race was not found again:\n%s", reported)
	}
	small := savedScenario(t, x)
	if len(small.Faults) == 0 || slices.ContainsFunc(small.Faults, func(f faults.Fault) bool { return f.Do != faults.Hold }) {
		t.Errorf("want only holds in the scenario, and at least one: %+v", small)
	}
	t.Logf("%s: %+v, %+v", x.Fault, x.Holds, x.Shrunk)
	wantHistoryFails(t, x, "no-lost-event")
	// Either relay may start first, and the holds work in both cases.
	for i, again := range runTrials(t, s, target, small, replayCount(t, 5)) {
		if !slices.Contains(triage.ViolatedProperties(again.Judgement), "no-lost-event") {
			t.Errorf("replay %d is %s: %s", i+1, again.Judgement.Verdict, judgementText(again))
		}
	}
	if left, err := filepath.Glob(filepath.Join(r.Options.OutputDir, "failures", "*.yaml")); err != nil || len(left) != 1 {
		t.Errorf("%v was left, %v", left, err)
	}
}

func TestAReplayShrinksOnRequest(t *testing.T) {
	s := parseScenario(t, withFaults("workload: [{place: {order: o1}}, {place: {order: o2}}, {place: {order: o3}}]\n", faultAt(`app.0/postgres "commit" #3 unanswered`, "kill")))
	out, err := borrowSession(t).Replay(t.Context(), findBuiltin(t, "save-then-send").Target, s, 1, harness.Options{Out: t.TempDir(), Shrink: true})
	if err != nil || len(out.Shrunk) != 1 {
		t.Fatalf("the smaller scenarios are %q: %v", out.Shrunk, err)
	}
	if small, err := scenario.Load(out.Shrunk[0]); err != nil || len(small.Workload) >= len(s.Workload) {
		t.Errorf("the saved workload is %+v: %v", small.Workload, err)
	}
}

// Shrinking a sweep's cell removes orders and keeps the fault.
func TestCellsAreShrunkToTheirOrders(t *testing.T) {
	s := borrowSession(t)
	r := prepareRun(t, s, findBuiltin(t, "save-then-send").Target)
	text := withFaults(threeOrders, faultAt(`app.0/postgres "commit" #3 unanswered`, "kill"))
	v, err := r.try(t.Context(), 0, parseScenario(t, text))
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Worker(0).Triage(t.Context(), v, "stepwise"); err != nil {
		t.Fatal(err)
	}
	if len(violations(r)) != 1 {
		t.Fatalf("%d findings: %s", len(violations(r)), judgementText(v))
	}
	x := violations(r)[0]
	if x.Shrunk == nil || x.Shrunk.From != (report.Size{Orders: 3, Faults: 1}) {
		t.Fatalf("not shrunk: %+v", x.Shrunk)
	}
	small := savedScenario(t, x)
	want := parseScenario(t, withFaults("workload:\n  - place: {order: o3, customer: c2}\n", faultAt(`app.0/postgres "commit" of "insert orders" for o3 #1 unanswered`, "kill")))
	if !reflect.DeepEqual(small, want) || x.Order != "o3" {
		t.Errorf("%s of %+v, want %+v", x.Order, small, want)
	}
	if x.Reproduced.Failed != x.Reproduced.Runs || !r.Findings.HasViolationForSameFaults(v.Scenario) {
		t.Errorf("the finding is %+v with %+v", x, x.Reproduced)
	}
}
