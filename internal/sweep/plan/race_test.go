package plan

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// overlapped is an overlap run: the harness itself plays the app, and lets the
// commit of app.0 pass when the relay has done with app.1's order.
func overlapped(lateCommits bool) Recording {
	t := newTape("relay")
	place := func(order, app string) {
		t.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: order, Instance: app}})
	}
	id := 0
	exchange := func(link string, conn int, label string, n int) {
		id++
		t.exchange(link, conn, id, label, n, "", true)
	}
	place("o1", "app.0")
	exchange("app.0/postgres", 1, "insert orders", 1)
	exchange("app.0/postgres", 1, "commit", 1)
	exchange("relay.0/postgres", 2, "update outbox", 1)
	place("o2", "app.0")
	exchange("app.0/postgres", 1, "insert orders", 2)
	if !lateCommits {
		exchange("relay.0/postgres", 2, "update outbox", 2)
		return overlapRecording(t)
	}
	place("o3", "app.1")
	exchange("app.1/postgres", 3, "commit", 1)
	exchange("relay.0/postgres", 2, "select outbox idle", 1)
	exchange("relay.0/postgres", 2, "begin", 2)
	exchange("relay.0/postgres", 2, "update outbox", 2)
	exchange("relay.0/broker", 4, "publish", 2)
	exchange("relay.0/postgres", 2, "commit", 2)
	exchange("app.0/postgres", 1, "commit", 2)
	exchange("relay.0/postgres", 2, "update outbox", 3)
	return overlapRecording(t)
}

func overlapRecording(t *tape) Recording { return recordingOf(t, RunOverlap) }

// recordingOf is the tape as the recording of one of the runs with one order.
func recordingOf(t *tape, name string) Recording {
	rec := t.recording()
	for _, run := range Runs(TargetShape{Orders: 1, CanRunTwoApps: true, TakesConcurrentOrders: true, Relays: 1}) {
		if run.Name == name {
			rec.Run = run
		}
	}
	return rec
}

func TestALateCommitLandsBeforeEachStatementOfTheRelay(t *testing.T) {
	hold := Options{Faults: []faults.Kind{faults.Hold}}
	cells, _ := ExchangeCells(overlapped(true), hold)
	want := []string{
		`overlap: hold at relay.0/postgres "update outbox" #2 before until app.0/postgres "commit" #2 after`,
		`overlap: hold at relay.0/postgres "commit" #2 before until app.0/postgres "commit" #2 after`,
	}
	got := make([]string, 0, len(cells))
	for _, c := range cells {
		got = append(got, c.String())
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("cells:\n%q\nwant:\n%q", got, want)
	}
	for _, c := range cells {
		if err := c.Scenario.Validate(); err != nil || !c.Scenario.Overlaps() {
			t.Errorf("%s: %v", c, err)
		}
	}
	if got := OneCellPerFirstFaultKind(cells); len(got) > 0 {
		t.Errorf("a hold leaves nothing to recover from, and is taken for a first fault: %v", got)
	}
	if cells, _ := ExchangeCells(overlapped(false), hold); len(cells) > 0 {
		t.Errorf("nothing commits late, and there is %v", cells)
	}
}

func TestATransactionIsOpenForLong(t *testing.T) {
	const want = `hold at app.0/postgres "commit" #2 before until app.1/postgres "commit" #1 after`
	for _, c := range []struct {
		name string
		rec  Recording
		o    Options
		want string
	}{
		{"an overlap", overlapped(true), Options{}, want},
		{"an app that ends no transaction", overlapped(false), Options{}, ""},
		{"another run", recordingOf(newTape("relay"), RunStepwise), Options{}, ""},
		{"no holds", overlapped(true), Options{Faults: []faults.Kind{faults.Kill}}, ""},
		{"some points", overlapped(true), Options{PointFilter: "commit"}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			cells := cellsOfRows(c.rec, c.o, "long-transaction")
			wantCells(t, cells, c.want)
			for _, cell := range cells {
				if open, recorded := cell.Scenario.Workload[1].Open, c.rec.Run.Scenario.Workload[1].Open; open != longerThanCommonTimeout || recorded != 0 {
					t.Errorf("open for %v, and %v in the recorded run", open, recorded)
				}
			}
		})
	}
}

// In the stepwise run it is the next order that commits while the relay is at the first.
func TestTheNextCommitLandsBetweenTwoStatementsOfTheRelay(t *testing.T) {
	for orders, want := range map[int]string{
		1: "", 3: `hold at relay.0/postgres "update outbox" #1 before until app.1/postgres "commit" #1 after`,
	} {
		rec := overlapped(true)
		rec.Run = Run{RunStepwise, scenario.Scenario{Workload: basicWorkload(orders, false)}}
		cells, _ := ExchangeCells(rec, Options{Faults: []faults.Kind{faults.Hold}})
		if got := strings.Join(texts(cells), "; "); got != want {
			t.Errorf("%d orders: %s, want %s", orders, got, want)
		}
	}
}

// A relay that takes rows away while it starts may have looked before the first order came.
func TestTheFirstCommitLandsWhileTheRelayStarts(t *testing.T) {
	h := newTape("relay")
	h.exchange("relay.0/postgres", 1, 1, "select outbox", 1, "", false)
	h.exchange("relay.0/postgres", 1, 2, "insert positions", 1, "", true)
	h.exchange("relay.0/postgres", 1, 3, "truncate outbox", 1, "", true)
	h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: "o1", Instance: "app.0"}})
	h.exchange("app.0/postgres", 2, 1, "commit", 1, "commit", true)
	h.exchange("relay.0/postgres", 1, 4, "update outbox", 1, "", true)
	for run, want := range map[string]string{
		RunStepwise: `hold at relay.0/postgres "truncate outbox" #1 before until app.0/postgres "commit" #1 after`, RunBatch: "",
	} {
		cells, _ := ExchangeCells(recordingOf(h, run), Options{Faults: []faults.Kind{faults.Hold}})
		if got := strings.Join(texts(cells), "; "); got != want {
			t.Errorf("%s: %s, want %s", run, got, want)
		}
		for _, cell := range cells {
			const look = `hold at app.0/postgres "commit" #1 before until relay.0/postgres "select outbox" #1 after; then `
			if got := faults.FormatFaults(cell.Scenario.Faults); got != look+want {
				t.Errorf("%s: %s, want the order to come behind the look", run, got)
			}
			if err := cell.Scenario.Validate(); err != nil {
				t.Error(err)
			}
		}
	}
}

// A relay inside the app may mark the early order while the late one is still open.
func TestAMarkIsNotTakenForTheLateCommit(t *testing.T) {
	for _, marker := range []string{"app.0", "app.1"} {
		h := newTape("app")
		var commits []history.Commit
		place := func(order, app string) {
			h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: order, Instance: app}})
		}
		commit := func(app, label string, n int, order string) {
			at := len(h.events)
			commits = append(commits, history.Commit{At: time.Duration(at), Rows: []history.Changed{{Table: "outbox", Orders: []string{order}}}})
			h.exchange(app+"/postgres", at, 1, label, n, "commit", true)
		}
		place("o1", "app.0")
		commit("app.0", "commit", 1, "o1")
		place("o2", "app.0")
		place("o3", "app.1")
		commit("app.1", "commit", 1, "o3")
		commit(marker, "update outbox", 1, "o3")
		commit("app.0", "commit", 2, "o2")
		h.add(properties.Event{Kind: properties.KindLedger, Ledger: &history.Ledger{Name: history.LedgerCommits, Final: true, Commits: commits}})
		for i := range h.events {
			h.events[i].At = time.Duration(i)
		}
		late, early := parseRecording(overlapRecording(h)).overlapCommits()
		if late.Before.String() != `app.0/postgres "commit" #2 before` || early.Before.String() != `app.1/postgres "commit" #1 before` {
			t.Errorf("%s marks: the late commit is %s, and the early one %s", marker, late.Before, early.Before)
		}
	}
}
