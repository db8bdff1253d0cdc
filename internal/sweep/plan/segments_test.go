package plan

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

// batchRun is a batch run of two orders. Its relay sends the given statements when it starts, and then polls.
func batchRun(atStart ...string) Recording {
	t := newTape("app", "relay")
	for n := 1; n <= 2; n++ {
		t.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: numberedOrder(n).Order, Instance: "app.0"}})
		t.exchange("app.0/postgres", 3, n, "insert outbox", n, "commit", true)
	}
	t.exchange("relay.0/postgres", 1, 1, "connect", 1, "", false)
	for i, statement := range atStart {
		t.exchange("relay.0/postgres", 1, 10+i, statement, 1, "", false)
	}
	t.exchange("relay.0/postgres", 1, 2, "select outbox", 1, "", false)
	for n := 1; n <= 2; n++ {
		t.exchange("relay.0/broker", 2, n, "publish", n, "", true)
	}
	t.exchange("relay.0/postgres", 1, 3, "update outbox", 1, "commit", true)
	t.exchange("relay.0/postgres", 1, 4, "select outbox idle", 1, "", false)
	return Recording{Run: Run{Name: RunBatch, Scenario: scenario.Scenario{Pace: scenario.Batch, Workload: basicWorkload(2, false)}}, History: t.events}
}

func TestABatchRestartsOnlyRelaysWhoseStartMatters(t *testing.T) {
	const ofRelay, ofApp, atConnect = `cut at relay.0/broker "publish" #2 before`, `cut at app.0/postgres "insert outbox" #2 before`, `cut at relay.0/postgres "connect" #1 unanswered`
	for _, c := range []struct {
		atStart []string
		want    scenario.Pace
	}{
		{nil, scenario.Held},
		{[]string{"set"}, scenario.Held},
		{[]string{"listen"}, scenario.Batch},
		{[]string{"select checkpoint"}, scenario.Batch},
		{[]string{"update claims idle"}, scenario.Batch},
	} {
		cells, _ := ExchangeCells(batchRun(c.atStart...), Options{UsesChains: true})
		for cell, want := range map[string]scenario.Pace{ofRelay: c.want, ofApp: scenario.Held, atConnect: scenario.Batch} {
			if got := segmentOfCell(t, cells, cell).Pace; got != want {
				t.Errorf("with %v at the relay's start, %s has the pace %s, want %s", c.atStart, cell, got, want)
			}
		}
	}
}

func segmentOfCell(t *testing.T, cells []Cell, fault string) *scenario.Segment {
	t.Helper()
	at := slices.Index(texts(cells), fault)
	if at < 0 || cells[at].Segment == nil {
		t.Fatalf("%s is missing, or has no segment", fault)
	}
	return cells[at].Segment
}

// The stepwise run tests the first order on empty tables. With several relays, only a takeover is new.
func TestTheReplicasRunNeedsEmptyTablesOnlyAtTheFirstPublish(t *testing.T) {
	for run, chained := range map[string]bool{RunStepwise: false, RunReplicas: true} {
		rec := twoSteps()
		rec.Run.Name = run
		wantChained(t, rec, map[string]bool{
			`kill at relay.0/broker "publish" #1 unanswered`:  false,
			`kill at relay.0/postgres "commit" #1 unanswered`: chained,
			`cut at relay.0/postgres "commit" #1 before`:      chained,
		})
	}
}

// twoFaults returns a cell of the run with two faults.
func twoFaults(t *testing.T, rec Recording, text string) Cell {
	t.Helper()
	list, err := faults.ParseFaults(text)
	if err != nil {
		t.Fatal(err)
	}
	rec.Run.Scenario.Faults = list
	return rec.Run.cellWithFaults(list...)
}

func TestSecondFaultsCountFromTheFirstOrder(t *testing.T) {
	start := newTape("app", "relay")
	start.exchange("relay.0/postgres", 4, 1, "update leases", 1, "commit", true)
	rec := twoSteps()
	rec.History = append(start.events, rec.History[1:]...)
	const cut = `cut at relay.0/broker "publish" #1 before; then `
	for cell, want := range map[string]string{
		cut + `kill at relay.0/broker "publish" #2 unanswered`:                                                                cut + `kill at relay.0/broker "publish" #2 unanswered`,
		cut + `kill at relay.0/postgres "update leases" #2 unanswered`:                                                        cut + `kill at relay.0/postgres "update leases" #1 unanswered`,
		cut + `cut at relay.0/broker "connect" #2 unanswered`:                                                                 "",
		`kill at relay.0/postgres "update leases" #1 unanswered; then kill at relay.0/postgres "update leases" #2 unanswered`: "",
	} {
		c, got := WithSegments([]Cell{twoFaults(t, rec, cell)}, rec)[0], ""
		if c.Segment != nil {
			got = faults.FormatFaults(c.Segment.Faults)
		}
		if got != want || faults.FormatFaults(c.Scenario.Faults) != cell || c.RecordedRun() != RunStepwise {
			t.Errorf("%s: the segment has %q, want %q; the cell of the run %s has %v", cell, got, want, c.RecordedRun(), c.Scenario.Faults)
		}
	}
}

// The kill of the next cell would restart a role that the cut has stalled, and so hide the stall.
func TestAFaultFreeOrderFollowsEachSegmentWithABrokenConnection(t *testing.T) {
	rec := twoSteps()
	const second = `; then kill at relay.0/broker "publish" #2 unanswered`
	kills := twoFaults(t, rec, `kill at relay.0/broker "publish" #1 unanswered`+second)
	cells := WithSegments([]Cell{twoFaults(t, rec, `cut at relay.0/broker "publish" #1 before`+second), kills, kills}, rec)
	if got, want := NewChain(cells).CellIndexBySegment, []int{0, -1, 1, 2, -1}; !slices.Equal(got, want) {
		t.Errorf("the segments test the cells %v, want %v", got, want)
	}
}

func TestACellOfAChainCountsOnlyWithAllItsFaults(t *testing.T) {
	rec := twoSteps()
	cell := twoFaults(t, rec, `kill at relay.0/broker "publish" #1 unanswered; then kill at relay.0/broker "publish" #2 unanswered`)
	chain := NewChain(WithSegments([]Cell{cell, cell, cell}, rec))
	played := chain.Scenario
	played.Segments = slices.Clone(played.Segments)
	played.Segments[0].Faults, played.Segments[1].Faults = played.Segments[0].Faults[:1], nil
	if cells, complete := chain.CellsOfSegments(played); !slices.Equal(cells, []int{0, -1, 2, -1}) || !slices.Equal(complete, []int{2}) {
		t.Errorf("the segments had faults of the cells %v, and all faults of %v", cells, complete)
	}
}

func TestAFurtherInstanceConnectsLikeTheFirst(t *testing.T) {
	tape := newTape("relay")
	for conn, link := range []string{"relay.0/postgres", "relay.1/postgres"} {
		tape.exchange(link, conn, 1, "connect", 1, "", false)
		tape.exchange(link, conn, 2, "update leases", 1, "commit", true)
	}
	const second = `cut at relay.*/postgres "connect" #2 unanswered`
	for _, c := range []struct {
		options Options
		cell    string
		isCell  bool
	}{
		{Options{UsesChains: true}, second, false},
		{Options{UsesChains: true}, `cut at relay.*/postgres "connect" #1 unanswered`, true},
		{Options{UsesChains: true}, `cut at relay.*/postgres "update leases" #2 unanswered`, true},
		{Options{UsesChains: true, PointFilter: "#2"}, second, true},
		{Options{}, second, true},
		{Options{}, `cut at relay.*/postgres "connect" #1 before`, true},
	} {
		if cells, _ := ExchangeCells(tape.recording(), c.options); slices.Contains(texts(cells), c.cell) != c.isCell {
			t.Errorf("with %+v, %s is a cell: %t", c.options, c.cell, !c.isCell)
		}
	}
}

func TestChainsBeginBeforeTheUnlikelySeparateTrials(t *testing.T) {
	segment := &scenario.Segment{}
	run := RunPlan{Cells: []Cell{{Rank: rankLingeringKill, Segment: segment}, {Rank: rankOtherKill}, {Rank: rankUnknownOutcome}}}
	for usesChains, want := range map[bool][]int{true: {rankUnknownOutcome, rankLingeringKill, rankOtherKill}, false: {rankUnknownOutcome, rankOtherKill, rankLingeringKill}} {
		var ranks []int
		for _, c := range Order([]RunPlan{run}, Options{UsesChains: usesChains}) {
			ranks = append(ranks, c.Rank)
		}
		if !slices.Equal(ranks, want) {
			t.Errorf("with chains %t the ranks are %v, want %v", usesChains, ranks, want)
		}
	}
}

// The second order is placed before the first event is out, so both publishes fall into the second step.
func TestALateFirstEventKeepsItsCellsReachable(t *testing.T) {
	tape := newTape("app", "relay")
	for n := 1; n <= 2; n++ {
		tape.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: numberedOrder(n).Order, Instance: "app.0"}})
		tape.exchange("app.0/postgres", 3, n, "insert outbox", n, "commit", true)
	}
	for n := 1; n <= 2; n++ {
		request := len(tape.events)
		tape.exchange("relay.0/broker", 2, n, "publish", n, "", true)
		tape.events[request].Wire.Order = numberedOrder(n).Order
	}
	rec := Recording{Run: Run{Name: RunStepwise, Scenario: scenario.Scenario{Workload: basicWorkload(2, false)}}, History: tape.events}
	wantChained(t, rec, map[string]bool{`kill at relay.0/broker "publish" #1 unanswered`: false})
	cells, _ := ExchangeCells(rec, Options{UsesChains: true})
	for cell, orders := range map[string]int{`cut at relay.0/broker "publish" #2 before`: 2, `cut at app.0/postgres "insert outbox" #2 before`: 1} {
		if s := segmentOfCell(t, cells, cell); len(s.Workload) != orders || s.Faults[0].At.N != orders {
			t.Errorf("%s has %d orders and the fault %s, want %d orders", cell, len(s.Workload), s.Faults[0], orders)
		}
	}
}
