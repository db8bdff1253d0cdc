package plan

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

func point(t *testing.T, text string) *faults.Point {
	t.Helper()
	p, err := faults.ParsePoint(text)
	if err != nil {
		t.Fatal(err)
	}
	return &p
}

// fired adds the event in which a trial's first fault fired.
func (t *tape) fired(f faults.Fault, on string) {
	t.add(properties.Event{Kind: properties.KindFault, Fault: &properties.Fault{What: "fired", On: on, Do: string(f.Do), Text: f.String()}})
}

func after(h *tape, f faults.Fault) Recording {
	rec := h.recording()
	rec.Run.Scenario.Faults = []faults.Fault{f}
	return rec
}

func TestRecoveryInjectsAfterTheFirstFault(t *testing.T) {
	h := relay("")
	f := faults.Fault{At: point(t, `relay.0/broker "publish" #1 before`), Do: faults.Cut}
	h.fired(f, "relay.0/broker")
	h.exchange("relay.0/postgres", 1, 12, "begin", 2, "", false)
	h.exchange("relay.0/postgres", 1, 13, "update outbox", 2, "", true)
	h.exchange("relay.0/postgres", 1, 14, "commit", 2, "commit", false)
	rec := after(h, f)
	cells := RecoveryCells(rec, 10)
	if got := texts(cells); !slices.Equal(got, []string{`kill at relay.0/postgres "update outbox" #2 unanswered`, `kill at relay.0/postgres "commit" #2 unanswered`}) {
		t.Errorf("second faults: %v", got)
	}
	for _, c := range cells {
		if len(c.Scenario.Faults) != 2 || c.Scenario.Faults[0].Do != faults.Cut {
			t.Errorf("%s does not keep the first fault", c)
		}
	}
	if got := RecoveryCells(rec, 1); len(got) != 1 {
		t.Errorf("the bound of 1 gives %d cells", len(got))
	}
}

// The write that puts a row off and the claim for its retry have one name, and another order may pass between them. What comes behind the retry is the usual work.
func TestEveryWriteBeforeTheRetryGetsAFault(t *testing.T) {
	h := relay("")
	publish := func(what string, n int, order string) {
		h.add(properties.Event{Kind: properties.KindWire, Wire: &properties.Wire{Link: "relay.0/broker", Conn: 5, Exchange: uint64(n), What: what, Label: "publish", N: n, Order: order}})
	}
	f := faults.Fault{At: point(t, `relay.0/broker "publish" #2 before`), Do: faults.Kill}
	publish(properties.WireHeld, 2, "o1")
	h.fired(f, "relay.0")
	h.exchange("relay.0/postgres", 1, 12, "update outbox", 2, "commit", true)
	publish(properties.WireOneWay, 3, "o2")
	h.exchange("relay.0/postgres", 1, 13, "update outbox", 3, "commit", true)
	publish(properties.WireOneWay, 4, "o1")
	h.exchange("relay.0/postgres", 1, 14, "update outbox", 4, "commit", true)
	want := []string{
		`kill at relay.0/postgres "update outbox" #2 unanswered`,
		`kill at relay.0/broker "publish" #3 after`,
		`kill at relay.0/postgres "update outbox" #3 unanswered`,
	}
	if got := texts(RecoveryCells(after(h, f), 10)); !slices.Equal(got, want) {
		t.Errorf("second faults: %v", got)
	}
}

// How many messages a batch has may be the schedule's choice, and only its last one is answered.
func TestARunShowsAPointOnlyWithItsMoment(t *testing.T) {
	h := newTape("relay")
	h.add(properties.Event{Kind: properties.KindWire, Wire: &properties.Wire{Link: "relay.0/broker", Conn: 1, Exchange: 1, What: properties.WireOneWay, Label: "publish", N: 1}})
	h.exchange("relay.0/broker", 1, 2, "publish", 2, "", true)
	for at, want := range map[string]bool{"#1 before": true, "#1 unanswered": false, "#2 unanswered": true, "#3 before": false} {
		if got := h.recording().HasPointsOf(faults.Fault{At: point(t, `relay.0/broker "publish" `+at), Do: faults.Cut}); got != want {
			t.Errorf("%s is shown: %t", at, got)
		}
	}
}

func TestABrokenConnectionIsBrokenAgain(t *testing.T) {
	for _, do := range []faults.Kind{faults.Cut, faults.Hang} {
		h := relay("")
		f := faults.Fault{At: point(t, `relay.0/broker "publish" #1 unanswered`), Do: do}
		h.fired(f, "relay.0/broker")
		h.exchange("relay.0/postgres", 1, 12, "rollback", 1, "rollback", false)
		h.exchange("relay.0/broker", 5, 1, "connect", 2, "", false)
		h.exchange("relay.0/broker", 5, 2, "publish", 2, "", true)
		h.exchange("relay.0/broker", 5, 3, "publish", 3, "", true)
		got := texts(RecoveryCells(after(h, f), 10))
		want := []string{
			string(do) + ` at relay.0/broker "connect" #2 unanswered`,
			string(do) + ` at relay.0/broker "publish" #2 unanswered`,
			`kill at relay.0/postgres "rollback" #1 unanswered`,
			`kill at relay.0/broker "publish" #2 unanswered`,
		}
		if !slices.Equal(got, want) {
			t.Errorf("after %s:\n%s\nwant:\n%s", f, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
		if got := RecoveryCells(after(h, f), 1); len(got) != 1 {
			t.Errorf("the bound of 1 gives %d cells", len(got))
		}
	}
}

// Later messages of the same recovery repeat what the first has shown. A commit is of the
// kind of what it commits.
func TestARecoveryGetsAFaultOnceAtEveryKindOfExchange(t *testing.T) {
	h := relay("")
	f := faults.Fault{At: point(t, `relay.0/broker "publish" #1 before`), Do: faults.Cut}
	h.fired(f, "relay.0/broker")
	for i := range 2 {
		h.exchange("relay.0/postgres", 1, 20+5*i, "update attempts", 1+i, "", true)
		h.exchange("relay.0/postgres", 1, 21+5*i, "commit", 2+2*i, "commit", false)
		h.exchange("relay.0/postgres", 1, 22+5*i, "update outbox", 2+i, "", true)
		h.exchange("relay.0/postgres", 1, 23+5*i, "commit", 3+2*i, "commit", false)
	}
	want := []string{
		`kill at relay.0/postgres "update attempts" #1 unanswered`,
		`kill at relay.0/postgres "commit" #2 unanswered`,
		`kill at relay.0/postgres "update outbox" #2 unanswered`,
		`kill at relay.0/postgres "commit" #3 unanswered`,
	}
	if got := texts(RecoveryCells(after(h, f), 16)); !slices.Equal(got, want) {
		t.Errorf("second faults:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestAKilledRelayIsKilledAgainWhicheverReplicaRecovers(t *testing.T) {
	h := relay("")
	h.events[0].Trial.Roles = []string{"app", "relay"}
	h.exchange("relay.1/postgres", 3, 1, "connect", 1, "", false)
	f := faults.Fault{At: point(t, `relay.*/broker "publish" #1 unanswered`), Do: faults.Kill}
	h.fired(f, "relay.0")
	h.exchange("relay.1/postgres", 3, 2, "begin", 1, "", false)
	h.exchange("relay.1/postgres", 3, 3, "select outbox", 1, "", false)
	h.exchange("relay.1/postgres", 3, 4, "update outbox", 1, "", true)
	h.exchange("app.0/postgres", 9, 4, "insert outbox", 1, "", true)
	cells := RecoveryCells(after(h, f), 10)
	want := []string{`kill at relay.*/postgres "select outbox" #2 unanswered`, `kill at relay.*/postgres "update outbox" #2 unanswered`}
	if got := texts(cells); !slices.Equal(got, want) {
		t.Errorf("second faults %v, want %v", got, want)
	}
	for _, c := range cells {
		if err := c.Scenario.Validate(); err != nil {
			t.Error(err)
		}
	}
}

func TestRecoveryOfNothing(t *testing.T) {
	if got := RecoveryCells(relay("").recording(), 10); len(got) > 0 {
		t.Errorf("no fault gives %v", texts(got))
	}
	f := faults.Fault{At: point(t, `relay.0/broker "publish" #1 unanswered`), Do: faults.Kill}
	if got := RecoveryCells(after(relay(""), f), 10); len(got) > 0 {
		t.Errorf("a fault that did not fire gives %v", texts(got))
	}
	h := relay("")
	h.fired(f, "relay.0")
	h.exchange("relay.0/broker", 2, 3, "publish", 2, "", true)
	if got := RecoveryCells(h.recording(), 10); len(got) > 0 {
		t.Errorf("a fault that the scenario does not have gives %v", texts(got))
	}
}

func TestFirstsAreOneOfEveryKind(t *testing.T) {
	batch := relay("").recording()
	batch.Run = Run{Name: RunBatch, Scenario: scenario.Scenario{Pace: scenario.Batch, Workload: batch.Run.Scenario.Workload}}
	h := relay("")
	h.exchange("relay.0/broker", 2, 3, "publish", 2, "", true)
	stepwise := h.recording()
	stepwise.Run.Name = RunStepwise
	some, _ := ExchangeCells(batch, Options{})
	more, _ := ExchangeCells(stepwise, Options{})
	cells := append(some, more...)
	SortByRank(cells)
	firsts := OneCellPerFirstFaultKind(cells)
	kinds := map[string]bool{}
	for _, c := range firsts {
		if c.Fault.At.N != 1 || c.RunName != RunStepwise || len(c.Fault.Drop) > 0 {
			t.Errorf("%s stands for its kind", c)
		}
		if kinds[c.Fault.String()] {
			t.Errorf("%s comes twice", c)
		}
		kinds[c.Fault.String()] = true
	}
	for _, c := range cells {
		f := c.Fault
		f.At = &faults.Point{Link: f.At.Link, Label: f.At.Label, N: 1, Moment: f.At.Moment}
		f.Drop = nil
		if !kinds[f.String()] {
			t.Errorf("no first fault stands for %s", c)
		}
	}
	for _, c := range DefaultFirstFaultCells(cells) {
		if !kinds[c.Fault.String()] {
			t.Errorf("%s is a first fault by default, and none with more of them", c)
		}
	}
	if !slices.IsSortedFunc(firsts, func(a, b Cell) int { return a.Rank - b.Rank }) {
		t.Errorf("the likeliest are not first: %v", texts(firsts))
	}
}

// A relay that puts a failed row off may lose its connection there too. Behind the retry it does not.
func TestWhatRecordsAFailedPublishLosesItsConnection(t *testing.T) {
	h := relay("")
	f := faults.Fault{At: point(t, `relay.0/broker "publish" #1 before`), Do: faults.Cut}
	h.fired(f, "relay.0/broker")
	h.exchange("relay.0/postgres", 1, 20, "update attempts", 1, "commit", true)
	h.exchange("relay.0/broker", 3, 2, "publish", 2, "", false)
	h.exchange("relay.0/postgres", 1, 21, "update outbox", 2, "commit", true)
	got := slices.DeleteFunc(texts(RecoveryCells(after(h, f), 16)), func(cell string) bool { return !strings.HasPrefix(cell, "cut at relay.0/postgres") })
	if want := []string{`cut at relay.0/postgres "update attempts" #1 unanswered`}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// repairedBy is a trial in which the app's publish fails, and the role then reads the table and publishes the event.
func repairedBy(t *testing.T, role, table string) Recording {
	h, f := newTape("app", "relay"), faults.Fault{At: point(t, `app.0/broker "publish" #1 before`), Do: faults.Cut}
	h.fired(f, "app.0/broker")
	h.exchange(role+".0/postgres", 1, 1, "select "+table, 1, "", false)
	h.exchange(role+".0/broker", 2, 1, "publish", map[string]int{"app": 2, "relay": 1}[role], "", true)
	return after(h, f)
}

func TestThePublishOfASweeperGetsSecondFaults(t *testing.T) {
	for role, want := range map[string][]string{
		"relay": {`cut at relay.0/broker "publish" #1 before`, `kill at relay.0/broker "publish" #1 before`},
		"app":   {`cut at app.0/broker "publish" #2 before`},
	} {
		if got := texts(QuickRecoveryCells(repairedBy(t, role, "reviews"))); !slices.Equal(got, want) {
			t.Errorf("after a repair by the %s, the second faults are %q", role, got)
		}
	}
}

func TestRecoveriesDifferByTheirStatements(t *testing.T) {
	reviews := DescribeRecovery(repairedBy(t, "relay", "reviews"))
	for table, isSame := range map[string]bool{"reviews": true, "translations": false} {
		if other := DescribeRecovery(repairedBy(t, "relay", table)); (other == reviews) != isSame {
			t.Errorf("%s is the same as %s: %t", other, reviews, !isSame)
		}
	}
}
