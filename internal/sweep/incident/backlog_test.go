package incident

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

func caseWith(bulk scenario.Bulk) Case {
	return Case{Scenario: scenario.Scenario{Workload: []scenario.Step{{Bulk: &bulk}}}}
}

func TestABacklogIsSizedByThePace(t *testing.T) {
	for name, c := range map[string]struct {
		once, each, skipped, granted time.Duration
		samples                      []int
		want                         int
	}{
		"a fast target":              {0, time.Millisecond, time.Second, 0, []int{10}, 5000},
		"a slow poll":                {8 * time.Second, time.Millisecond, 0, 0, []int{10, 100, 1000}, 5000},
		"jobs of two seconds":        {0, 2 * time.Second, 0, 0, []int{10}, 60},
		"jobs that the clock skips":  {0, 200 * time.Millisecond, 800 * time.Millisecond, 0, []int{10, 100}, 120},
		"slow jobs with enough time": {0, 2 * time.Second, 0, 3 * time.Hour, []int{10}, 5000},
		"slow jobs with too little":  {0, 2 * time.Second, 0, 2 * time.Hour, []int{10}, 60},
		"jobs of a minute":           {0, time.Minute, 0, 0, []int{10}, 10},
	} {
		story, pace, samples := caseWith(scenario.Bulk{Orders: 5000, Customers: 100}), Pace{}, []int(nil)
		for s, isNeeded := story.NextSample(pace, c.granted); isNeeded; s, isNeeded = story.NextSample(pace, c.granted) {
			n := s.Workload[0].Bulk.Orders
			pace, samples = Pace{n, c.once + time.Duration(n)*c.each, time.Duration(n) * c.skipped}, append(samples, n)
		}
		sized, note := story.Sized(pace, c.granted)
		if got := (Case{Scenario: sized}).Backlog(); got != c.want || !slices.Equal(samples, c.samples) {
			t.Errorf("%s: %d orders after the samples %v, want %d after %v", name, got, samples, c.want, c.samples)
		}
		if strings.Contains(note, "from 5000 orders") != (c.want < 5000) || story.Backlog() != 5000 {
			t.Errorf("%s: the note is %q, and the story has %d orders", name, note, story.Backlog())
		}
	}
}

func TestAStoryKeepsTheOrdersThatItNeeds(t *testing.T) {
	late := caseWith(scenario.Bulk{Orders: 5000})
	late.Scenario.Faults = []faults.Fault{{Do: faults.Kill, At: &faults.Point{Link: faults.Relay.Instance(0).To(faults.Broker), Label: "publish", N: 3000, Moment: faults.Before}}}
	slow := Pace{Orders: 10, Took: 20 * time.Second}
	for _, c := range []Case{late, caseWith(scenario.Bulk{Orders: 5000, Poison: true})} {
		if _, note := c.Sized(slow, 0); note != "" {
			t.Error(note)
		}
	}
	late.Scenario.Faults[0].At.N = 3
	if _, note := late.Sized(slow, 0); note == "" {
		t.Error("an early fault keeps the whole backlog")
	}
}

func TestThePaceLeavesOutSkippedTime(t *testing.T) {
	got := PaceOf([]history.Event{
		{Seq: 1, Kind: history.KindTrial, Trial: &history.Trial{}},
		{Seq: 2, At: time.Second, Kind: history.KindCall, Call: &history.Call{Op: history.OpPlace, Order: "b1"}},
		{Seq: 3, At: time.Minute, Kind: history.KindClock, Clock: &history.ClockSkip{By: 58 * time.Second}},
		{Seq: 4, At: 61 * time.Second, Kind: history.KindDrain, Drain: &history.Drain{}},
	})
	if want := (Pace{1, 2 * time.Second, 58 * time.Second}); got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
