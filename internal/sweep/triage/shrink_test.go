package triage

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
)

// The table shows which scenarios are shrunk, and with how many calls. A cell keeps its holds.
func TestWhatIsWorthShrinking(t *testing.T) {
	tr := newTestTriager(t)
	kill := at(`relay.0/broker "publish" #1 unanswered`, "kill")
	cut := at(`relay.0/postgres "commit" #1 before`, "cut")
	hold := `{at: 'relay.0/postgres "commit" #2 before', do: hold, until: 'relay.1/postgres "commit" #2 after'}`
	for _, c := range []struct {
		name, text string
		random     bool
		most       int // calls; 0 for not at all
	}{
		{"a cell of few orders", faulted(twoOrders, kill), false, 0},
		{"no fault, few orders", twoOrders, false, 0},
		{"a cell of more orders", faulted(threeOrders, kill), false, maxCellShrinkAttempts},
		{"two faults", faulted(oneOrder, kill, cut), false, maxScenarioShrinkAttempts},
		{"a random scenario", faulted(oneOrder, kill), true, maxScenarioShrinkAttempts},
		{"a schedule of few orders", faulted(twoOrders, hold, kill), false, 0},
		{"a schedule of more orders", faulted(threeOrders, hold, kill), false, maxCellShrinkAttempts},
		{"segments", oneOrder + "segments: [{workload: [{place: {order: o2}}]}]\n", false, maxScenarioShrinkAttempts},
	} {
		k := tr.newShrinker("no-lost-event", Trial{Scenario: parse(t, c.text), IsRandom: c.random})
		most := 0
		if k != nil {
			most = k.maxAttempts
		}
		if most != c.most {
			t.Errorf("%s: %d calls, want %d", c.name, most, c.most)
		}
		if k != nil && (!k.isWorthTrying(parse(t, c.text)) || strings.Contains(c.text, "hold") && k.isWorthTrying(parse(t, faulted(oneOrder, kill)))) {
			t.Errorf("%s: what is worth a try is wrong", c.name)
		}
	}
}

// A pin is removed only after a full proof, because the race sometimes happens without it.
func TestRemovingAPinNeedsAProof(t *testing.T) {
	tr := newTestTriager(t)
	kill := at(`consumer.0/postgres "insert effects" #1 unanswered`, "kill")
	dropping := `{at: 'consumer.0/postgres "insert effects" #1 unanswered', do: kill, drop: ['consumer.0/postgres "insert effects" #2 before']}`
	hold := `{at: 'consumer.0/postgres "insert effects" #1 before', do: hold, until: 'consumer.0/postgres "commit" #2 after'}`
	k := tr.newShrinker("applied-once", Trial{Scenario: parse(t, faulted(twoOrders, dropping, hold)), IsRandom: true})
	for text, want := range map[string]int{
		faulted(oneOrder, dropping, hold): replaysWithSamePins,
		faulted(twoOrders, kill, hold):    replaysForReliability,
		faulted(twoOrders, dropping):      replaysForReliability,
		faulted(twoOrders, kill):          replaysForReliability,
	} {
		if s := parse(t, text); !k.isWorthTrying(s) || k.failuresNeeded(s) != want {
			t.Errorf("worth a try is %t, and it must fail %d times, want %d:\n%s", k.isWorthTrying(s), k.failuresNeeded(s), want, text)
		}
	}
	k = tr.newShrinker("applied-once", Trial{Scenario: parse(t, faulted(twoOrders, kill)), IsRandom: true})
	if n := k.failuresNeeded(parse(t, faulted(oneOrder, kill))); n != k.minFailuresToAccept {
		t.Errorf("what takes no schedule must fail %d times, want %d", n, k.minFailuresToAccept)
	}
}

func TestACellKeepsItsFault(t *testing.T) {
	of := parse(t, batchPace+faulted(threeOrders, killed(`relay.0/broker "publish" #2 unanswered`, "when backends are gone")))
	worth := differsOnlyInOrders(of)
	for text, want := range map[string]bool{
		batchPace + faulted(oneOrder, killed(`relay.0/broker "publish" #1 unanswered`, "when backends are gone")): true,
		faulted(oneOrder, killed(`relay.0/broker "publish" #1 unanswered`, "when backends are gone")):             false,
		batchPace + faulted(oneOrder, at(`relay.0/broker "publish" #1 unanswered`, "kill")):                       false,
		batchPace + oneOrder: false,
		"replicas: 1\n" + batchPace + faulted(oneOrder, killed(`relay.0/broker "publish" #1 unanswered`, "when backends are gone")): false,
	} {
		if worth(parse(t, text)) != want {
			t.Errorf("worth a try is %t for\n%s", !want, text)
		}
	}
}

func TestARandomScenarioIsExplainedByItsKnownFault(t *testing.T) {
	known := &finding{property: "no-lost-event", isReplayDone: true, reportEntry: &report.Violation{Reproduced: report.Reproduced{Failed: 1, Runs: 1}}}
	known.singleFaultKey = faultKey(parse(t, faulted(oneOrder, at(`relay.0/broker "publish" #1 unanswered`, "kill"))).Faults[0])
	f := NewFindings()
	f.allFindings = []*finding{known}
	random := parse(t, faulted(twoOrders, at(`relay.*/broker "publish" #2 unanswered`, "kill"), at(`app.0/postgres "commit" #1 before`, "cut")))
	if f.findViolationBySingleFault("no-lost-event", random) != known.reportEntry {
		t.Error("the kill is known")
	}
	if f.findViolationBySingleFault("applied-once", random) != nil {
		t.Error("another property was never violated by it")
	}
	if f.findViolationBySingleFault("no-lost-event", parse(t, faulted(twoOrders, at(`relay.0/broker "publish" #1 unanswered`, "cut")))) != nil {
		t.Error("a cut is no kill")
	}
	known.reportEntry.Reproduced.Runs = 2
	if f.findViolationBySingleFault("no-lost-event", random) != nil {
		t.Error("what does not come every time explains nothing")
	}
}

// Two random scenarios that shrink to the same scenario are one violation with one file.
func TestDuplicateFindingsAreMerged(t *testing.T) {
	dir := t.TempDir()
	small := parse(t, faulted(oneOrder, at(`relay.0/broker "publish" #1 unanswered`, "kill")))
	tr := newTestTriager(t)
	add := func(name, key string) *finding {
		t.Helper()
		x := &finding{property: "no-lost-event", basePath: filepath.Join(dir, name), reportEntry: &report.Violation{Cells: 1}}
		tr.Findings.allFindings = append(tr.Findings.allFindings, x)
		tr.Findings.violationBySignature["no-lost-event "+key] = x.reportEntry
		if err := scenario.Save(x.basePath+".yaml", small); err != nil {
			t.Fatal(err)
		}
		return x
	}
	first, second := add("first", "one kind"), add("second", "another kind")
	for _, x := range []*finding{first, second} {
		if err := tr.mergeDuplicate(x, small); err != nil {
			t.Fatal(err)
		}
	}
	if !slices.Equal(tr.Findings.allFindings, []*finding{first}) || first.reportEntry.Cells != 2 {
		t.Errorf("%d findings, the first with %d cells", len(tr.Findings.allFindings), first.reportEntry.Cells)
	}
	if tr.Findings.violationBySignature["no-lost-event another kind"] != first.reportEntry {
		t.Error("what comes once more of the other kind is not counted to the one that is left")
	}
	if left, err := filepath.Glob(filepath.Join(dir, "*")); err != nil || !slices.Equal(left, []string{first.basePath + ".yaml"}) {
		t.Errorf("%v was left, %v", left, err)
	}
}
