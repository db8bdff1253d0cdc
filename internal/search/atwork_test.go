package search

import (
	"slices"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/properties"
)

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
			`pause at relay.0/broker "publish" #1 before, for 7s`,
			`pause at relay.0/broker "publish" #1 unanswered, for 7s`,
			`silence at relay.0/postgres "select outbox" #1 unanswered`,
			`silence relay.0/postgres at app.0/postgres "commit" #2 before`,
			`silence at relay.0/postgres "update outbox" #1 unanswered`,
		},
		RunBatch: {`stop at relay.0/broker "publish" #1 before`, `stop at relay.0/broker "publish" #1 unanswered`},
	}
	for _, run := range Runs(Shape{Orders: 1, Aborts: true, Overlaps: true}) {
		var got []string
		for _, c := range AtWork(Recording{run, h.recording().History}, Options{PlayedApp: true, Leases: map[string]time.Duration{"relay": 5 * time.Second}}) {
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
