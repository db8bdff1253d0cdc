package plan

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

var broadRows = []string{"lingering-session", "pause", "pause-one-relay", "stop", "silence"}

// A run of one order, and one that is rolled back, has cells at work and at rest, with orders to follow.
func TestCellsAtWork(t *testing.T) {
	h := newTape("app", "relay")
	h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: "o1", Instance: "app.0"}})
	h.exchange("app.0/postgres", 1, 1, "commit", 1, "commit", true)
	h.exchange("relay.0/postgres", 2, 1, "select outbox", 1, "", false)
	h.exchange("relay.0/broker", 3, 1, "publish", 1, "", true)
	h.exchange("relay.0/postgres", 2, 2, "update outbox", 1, "commit", true)
	h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "abort", Order: "x1", Instance: "app.0"}})
	h.add(properties.Event{Kind: properties.KindDrain, Drain: &properties.Drain{}})
	want := map[string][]string{
		RunStepwise: {
			`kill at relay.0/broker "publish" #1 before, restart while backends linger`,
			`pause at relay.0/broker "publish" #1 before, for 7s`,
			`pause at relay.0/broker "publish" #1 unanswered, for 7s`,
			`silence at relay.0/postgres "select outbox" #1 unanswered`,
			`silence relay.0/postgres at app.0/postgres "commit" #2 before`,
			`silence at relay.0/postgres "update outbox" #1 unanswered`,
		},
		RunBatch: {`stop at relay.0/broker "publish" #1 before`, `stop at relay.0/broker "publish" #1 unanswered`},
	}
	for _, run := range Runs(TargetShape{Orders: 1, CanRollBackOrders: true, CanRunTwoApps: true}) {
		var got []string
		for _, c := range cellsOfRows(Recording{run, h.recording().History}, Options{HarnessWritesOrders: true, LeaseByRole: map[string]time.Duration{"relay": 5 * time.Second}}, broadRows...) {
			got = append(got, c.Fault.String())
			if placed, _ := c.Scenario.Orders(); len(placed) != 3 || c.Scenario.Validate() != nil {
				t.Errorf("%s places %v: %v", c, placed, c.Scenario.Validate())
			}
		}
		if !slices.Equal(got, want[run.Name]) {
			t.Errorf("the %s run has %q", run.Name, got)
		}
	}
}

// Any call may be the one without a deadline: a commit behind savepoints, or a mark that is called as the claim is.
// The same call for a later order says nothing new.
func TestSilenceMeetsEachCallOfAnOrder(t *testing.T) {
	h := newTape("app", "relay")
	h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: "o1", Instance: "app.0"}})
	var want []string
	counts := map[string]int{}
	for i, label := range []string{"update outbox", "savepoint", "insert audit", "release", "update outbox", "delete leases", "commit"} {
		counts[label]++
		h.exchange("relay.0/postgres", 2, i+1, label, counts[label], "", true)
		want = append(want, fmt.Sprintf("silence at relay.0/postgres %q #%d unanswered", label, counts[label]))
	}
	h.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: "o2", Instance: "app.0"}})
	h.exchange("relay.0/postgres", 2, 8, "commit", 2, "commit", true)
	var got []string
	for _, c := range cellsOfRows(Recording{Runs(TargetShape{Orders: 2})[0], h.recording().History}, Options{HarnessWritesOrders: true}, broadRows...) {
		got = append(got, c.Fault.String())
	}
	if !slices.Equal(got, want) {
		t.Errorf("the cells are %q, want %q", got, want)
	}
}
