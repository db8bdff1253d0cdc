package plan

import (
	"slices"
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

// wantKept checks for each cell that the plan has it, or else that another order's cell stands in for it.
func wantKept(t *testing.T, rec Recording, want map[string]bool) {
	t.Helper()
	cells, omitted := ExchangeCells(rec, Options{OmitsAlikeCells: true})
	for cell, isKept := range want {
		isAlike := slices.ContainsFunc(omitted, func(o OmittedCell) bool { return o.Fault.String() == cell && o.Reason == ReasonSameState })
		if slices.Contains(texts(cells), cell) != isKept || isAlike == isKept {
			t.Errorf("%s run: %s should be kept: %t", rec.Run.Name, cell, isKept)
		}
	}
}

func TestTheSecondOrderStandsInForTheOthers(t *testing.T) {
	wantKept(t, stepByStep(3), map[string]bool{
		`cut at relay.0/broker "publish" #2 before`:                                     true,
		`cut at relay.0/broker "publish" #3 before`:                                     false,
		`cut at relay.0/broker "publish" #1 after`:                                      false,
		`cut at relay.0/broker "publish" #2 after`:                                      true,
		`cut at relay.0/postgres "begin" #1 unanswered`:                                 false,
		`kill at relay.0/broker "publish" #1 unanswered, restart while backends linger`: false,
		// On empty tables each state of the servers has one kill and one cut.
		`cut at relay.0/broker "publish" #1 before`:             true,
		`cut at relay.0/broker "publish" #1 unanswered`:         true,
		`kill at relay.0/broker "publish" #1 unanswered`:        true,
		`kill at app.0/postgres "insert outbox" #1 unanswered`:  true,
		`cut at app.0/postgres "connect" #1 unanswered`:         true,
		`cut at relay.0/postgres "select outbox" #1 unanswered`: true,
	})
}

// A client learns of a cut after a reply only at the next order.
func TestTheFirstOrderKeepsItsCellIfNoOrderFollowsTheSecond(t *testing.T) {
	wantKept(t, twoSteps(), map[string]bool{`cut at relay.0/broker "publish" #1 after`: true, `cut at relay.0/broker "publish" #2 after`: true})
}

// The stepwise run tests the first order on empty tables. With several relays, only a takeover is new.
func TestTheReplicasRunNeedsEmptyTablesOnlyAtTheFirstPublish(t *testing.T) {
	for run, isKept := range map[string]bool{RunStepwise: true, RunOverlap: true, RunReplicas: false} {
		rec := stepByStep(3)
		rec.Run.Name = run
		wantKept(t, rec, map[string]bool{
			`kill at relay.0/broker "publish" #1 unanswered`:  true,
			`kill at relay.0/postgres "commit" #1 unanswered`: isKept,
			`cut at relay.0/postgres "commit" #1 before`:      isKept,
		})
	}
}

// The third order is placed before the second event is out, so the numbers of its step are not its own.
func TestALateEventKeepsItsCells(t *testing.T) {
	tape := newTape("app", "relay")
	for n := 1; n <= 3; n++ {
		tape.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: numberedOrder(n).Order, Instance: "app.0"}})
		tape.exchange("app.0/postgres", 3, n, "insert outbox", n, "commit", true)
	}
	for n := 1; n <= 3; n++ {
		request := len(tape.events)
		tape.exchange("relay.0/broker", 2, n, "publish", n, "", true)
		tape.events[request].Wire.Order = numberedOrder(n).Order
	}
	rec := Recording{Run: Run{Name: RunStepwise, Scenario: scenario.Scenario{Workload: basicWorkload(3, false)}}, History: tape.events}
	wantKept(t, rec, map[string]bool{
		`cut at relay.0/broker "publish" #1 before`:       true,
		`cut at relay.0/broker "publish" #2 before`:       true,
		`cut at app.0/postgres "insert outbox" #3 before`: false,
	})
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
		{Options{OmitsAlikeCells: true}, second, false},
		{Options{OmitsAlikeCells: true}, `cut at relay.*/postgres "connect" #1 unanswered`, true},
		{Options{OmitsAlikeCells: true}, `cut at relay.*/postgres "update leases" #2 unanswered`, true},
		{Options{OmitsAlikeCells: true, PointFilter: "#2"}, second, true},
		{Options{}, second, true},
		{Options{}, `cut at relay.*/postgres "connect" #1 before`, true},
	} {
		if cells, _ := ExchangeCells(tape.recording(), c.options); slices.Contains(texts(cells), c.cell) != c.isCell {
			t.Errorf("with %+v, %s is a cell: %t", c.options, c.cell, !c.isCell)
		}
	}
}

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
	const (
		ofRelay, ofApp = `cut at relay.0/broker "publish" #2 before`, `cut at app.0/postgres "insert outbox" #2 before`
		// A relay without a checkpoint may send what it finds at its first start by other code, as a snapshot.
		atFirstPublish, atConnect = `cut at relay.0/broker "publish" #1 before`, `cut at relay.0/postgres "connect" #1 unanswered`
	)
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
		cells, _ := ExchangeCells(batchRun(c.atStart...), Options{OmitsAlikeCells: true})
		for cell, want := range map[string]scenario.Pace{ofRelay: c.want, ofApp: scenario.Held, atFirstPublish: scenario.Batch, atConnect: scenario.Batch} {
			if at := slices.Index(texts(cells), cell); at < 0 || cells[at].Scenario.Pace != want {
				t.Errorf("with %v at the relay's start, %s is missing, or its pace is not %s", c.atStart, cell, want)
			}
		}
	}
}
