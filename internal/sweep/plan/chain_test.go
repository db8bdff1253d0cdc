package plan

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

func twoSteps() Recording { return stepByStep(2) }

// stepByStep is a stepwise run of so many orders; the app connects with the first.
func stepByStep(orders int) Recording {
	t := newTape("app", "relay")
	call := func(order string) {
		t.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: order, Instance: "app.0"}})
	}
	relay := func(id, n int) {
		t.exchange("relay.0/postgres", 1, id, "begin", n, "", false)
		t.exchange("relay.0/postgres", 1, id+1, "select outbox", n, "", false)
		t.exchange("relay.0/broker", 2, id, "publish", n, "", true)
		t.exchange("relay.0/postgres", 1, id+2, "commit", n, "commit", false)
	}
	call("o1")
	t.exchange("app.0/postgres", 3, 1, "connect", 1, "", false)
	t.exchange("app.0/postgres", 3, 2, "insert outbox", 1, "commit", true)
	relay(1, 1)
	for n := 2; n <= orders; n++ {
		call(numberedOrder(n).Order)
		t.exchange("app.0/postgres", 3, n+1, "insert outbox", n, "commit", true)
		relay(10*(n-1), n)
	}
	return Recording{Run: Run{Name: "stepwise", Scenario: scenario.Scenario{Target: "t", Workload: basicWorkload(orders, false)}}, History: t.events}
}

func TestSegmentsCountFromTheirStep(t *testing.T) {
	cells, _ := ExchangeCells(twoSteps(), Options{})
	chainable := map[string]string{}
	for _, c := range cells {
		if c.Segment != nil {
			chainable[c.Fault.String()] = c.Segment.Faults[0].String()
			// The cells of the first order keep the order that follows.
			if got := c.Segment.Workload; len(got) != 3-c.Fault.At.N || got[len(got)-1].Place.Order != "o2" {
				t.Errorf("%s: the workload is %v", c, got)
			}
		}
	}
	for was, is := range map[string]string{
		`kill at relay.0/broker "publish" #2 unanswered`:        `kill at relay.0/broker "publish" #1 unanswered`,
		`cut at app.0/postgres "insert outbox" #2 before`:       `cut at app.0/postgres "insert outbox" #1 before`,
		`cut at relay.0/postgres "select outbox" #2 unanswered`: `cut at relay.0/postgres "select outbox" #1 unanswered`,
	} {
		if chainable[was] != is {
			t.Errorf("%s: the chain has %q, want %q", was, chainable[was], is)
		}
	}
	for was := range chainable {
		if strings.Contains(was, `"connect"`) {
			t.Errorf("%s is in a chain: what sets up is visited when everything is new", was)
		}
	}
}

func TestWhatIsUnderWayAtACallIsVisitedAlone(t *testing.T) {
	rec := twoSteps()
	at := slices.IndexFunc(rec.History, func(e properties.Event) bool { return e.Call != nil && e.Call.Order == "o2" })
	// The first order's publish gets its reply only after the second call.
	publish := slices.IndexFunc(rec.History, func(e properties.Event) bool {
		return e.Wire != nil && e.Wire.Label == "publish" && e.Wire.What == properties.WireReply
	})
	reply := rec.History[publish]
	rec.History = slices.Insert(slices.Delete(rec.History, publish, publish+1), at, reply)
	cells, _ := ExchangeCells(rec, Options{PointFilter: "publish"})
	for _, c := range cells {
		if c.Segment != nil {
			t.Errorf("%s is in a chain, and cannot be counted from its call", c)
		}
	}
}

func TestChainGivesEveryCellASegment(t *testing.T) {
	cells, _ := ExchangeCells(twoSteps(), Options{PointFilter: `#2`})
	cells = slices.DeleteFunc(cells, func(c Cell) bool { return c.Segment == nil })
	links := NewChain(cells)
	if err := links.Scenario.Validate(); err != nil {
		t.Fatal(err)
	}
	if len(links.CellIndexBySegment) != len(links.Scenario.Segments) {
		t.Fatalf("%d segments, told of %d", len(links.Scenario.Segments), len(links.CellIndexBySegment))
	}
	for i, s := range links.Scenario.Segments {
		cell := links.CellIndexBySegment[i]
		if cell < 0 {
			if len(s.Faults) > 0 {
				t.Errorf("segment %d should be fault-free and has %v", i+1, s.Faults)
			}
			continue
		}
		if s.Faults[0].String() != cells[cell].Segment.Faults[0].String() {
			t.Errorf("segment %d has %v, its cell is %s", i+1, s.Faults, cells[cell])
		}
		broken := cells[cell].Fault.Do != faults.Kill
		if broken && links.CellIndexBySegment[i+1] >= 0 {
			t.Errorf("%s: the client learns of it at the next order, which belongs to another cell", cells[cell])
		}
	}
	if links.CellIndexBySegment[len(links.CellIndexBySegment)-1] >= 0 {
		t.Error("no order comes after the last cell")
	}
	placed, _ := links.Scenario.Orders()
	for _, token := range placed {
		if was := links.OriginalByOrder[token]; was != "o1" && was != "o2" {
			t.Errorf("%s repeats %q", token, was)
		}
	}
	b := links.Baseline(&properties.Baseline{Events: map[string]int{"o1": 1, "o2": 2}, Subscriptions: 2, Delivery: 3})
	if b.Subscriptions != 2 || b.Delivery != 3 {
		t.Errorf("the chain's baseline lacks what the fault-free run has measured: %+v", b)
	}
	if len(b.Events) != len(placed) {
		t.Errorf("the baseline is of %d orders, the chain has %d", len(b.Events), len(placed))
	}
}

func TestWhereACellIsVisitedOnAStandingSystem(t *testing.T) {
	cells, left := ExchangeCells(stepByStep(3), Options{UsesChains: true})
	got := map[string]string{}
	for _, c := range cells {
		if got[c.Fault.String()] = "alone"; c.Segment != nil {
			got[c.Fault.String()] = "chained"
		}
	}
	for _, l := range left {
		got[l.Fault.String()] = l.Reason
	}
	for cell, want := range map[string]string{
		`cut at relay.0/broker "publish" #1 before`:            "alone",
		`cut at relay.0/broker "publish" #2 before`:            "chained",
		`cut at relay.0/broker "publish" #3 before`:            ReasonSameState,
		`kill at app.0/postgres "insert outbox" #1 unanswered`: "alone",
		`cut at app.0/postgres "connect" #1 before`:            ReasonFailedConnect,
		`cut at app.0/postgres "connect" #1 unanswered`:        "alone",
		// On empty tables each state of the servers has one kill and one cut.
		`cut at relay.0/broker "publish" #1 unanswered`:                                 "alone",
		`cut at relay.0/broker "publish" #1 after`:                                      "chained",
		`cut at relay.0/broker "publish" #2 after`:                                      ReasonSameState,
		`cut at relay.0/postgres "begin" #1 unanswered`:                                 "chained",
		`cut at relay.0/postgres "select outbox" #1 unanswered`:                         "alone",
		`kill at relay.0/broker "publish" #1 unanswered`:                                "alone",
		`kill at relay.0/broker "publish" #1 unanswered, restart while backends linger`: "chained",
	} {
		if got[cell] != want {
			t.Errorf("%s: %s, want %s", cell, got[cell], want)
		}
	}
}

func TestAMessageThatIsRepeatedAddsNoCells(t *testing.T) {
	for times, want := range map[int]int{3: 3, 1000: maxOccurrences + 1} {
		tape := newTape("relay")
		for n := 1; n <= times; n++ {
			tape.exchange("relay.0/broker", 1, n, "publish", n, "", true)
		}
		cells, _ := ExchangeCells(Recording{Run: Run{Name: RunStepwise}, History: tape.events}, Options{Faults: []faults.Kind{faults.Cut}})
		if len(cells) != 3*want || !slices.ContainsFunc(cells, func(c Cell) bool { return c.Fault.At.N == times }) {
			t.Errorf("%d publishes have %d cells, want those of %d, the last among them", times, len(cells), want)
		}
	}
}

// Empty tables matter in other runs than the stepwise, too: a standby relay takes over without a checkpoint,
// or an app caches the id of a row that its first transaction made and lost.
func TestNoRunChainsItsFirstOrder(t *testing.T) {
	for _, run := range []string{RunReplicas, RunOverlap} {
		rec := stepByStep(3)
		rec.Run.Name = run
		cells, _ := ExchangeCells(rec, Options{UsesChains: true})
		for cell, want := range map[string]bool{`cut at relay.0/broker "publish" #1 before`: false, `cut at relay.0/broker "publish" #2 before`: true} {
			if at := slices.Index(texts(cells), cell); at < 0 || (cells[at].Segment != nil) != want {
				t.Errorf("%s: %s is missing, or chained is not %t", run, cell, want)
			}
		}
	}
}

func TestOnePollBeforeTheFirstOrderGetsAFaultOnEmptyTables(t *testing.T) {
	idle := newTape("app", "relay")
	idle.exchange("relay.0/postgres", 4, 1, "select outbox idle", 1, "", false)
	idle.exchange("relay.0/postgres", 4, 2, "update leases idle", 1, "", false)
	rec := twoSteps()
	rec.History = append(idle.events, rec.History[1:]...)
	wantChained(t, rec, map[string]bool{
		`kill at relay.0/postgres "select outbox idle" #1 unanswered`: false,
		`cut at relay.0/postgres "select outbox idle" #1 unanswered`:  false,
		`kill at relay.0/postgres "update leases idle" #1 unanswered`: true,
		`cut at relay.0/postgres "update leases idle" #1 unanswered`:  true,
	})
}

// A relay without a checkpoint may send what it finds at its first start by other code, as a snapshot.
func TestTheFirstPublishOfABatchGetsAFaultOnEmptyTables(t *testing.T) {
	rec := twoSteps()
	rec.Run.Name, rec.Run.Scenario.Pace = RunBatch, scenario.Batch
	wantChained(t, rec, map[string]bool{
		`cut at relay.0/broker "publish" #1 before`:      false,
		`kill at relay.0/broker "publish" #1 unanswered`: false,
		`cut at relay.0/broker "publish" #1 unanswered`:  true,
		`cut at relay.0/broker "publish" #1 after`:       true,
		`cut at relay.0/broker "publish" #2 before`:      true,
		`cut at relay.0/postgres "commit" #1 before`:     true,
	})
}

// wantChained checks that the run has each of the cells, and whether a chain visits it.
func wantChained(t *testing.T, rec Recording, want map[string]bool) {
	t.Helper()
	cells, _ := ExchangeCells(rec, Options{UsesChains: true})
	for cell, chained := range want {
		if at := slices.Index(texts(cells), cell); at < 0 || (cells[at].Segment != nil) != chained {
			t.Errorf("%s is missing, or chained is not %t", cell, chained)
		}
	}
}
