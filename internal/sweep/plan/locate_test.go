package plan

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// A later segment has no first order, so its points must be ones that every further order reaches.
func TestALaterSegmentCountsOnlyWhatEveryOrderDoes(t *testing.T) {
	for name, c := range map[string]struct{ writesAtStartAndForEachOrder, wantForFirstOrder []int }{
		"the start writes before the first order": {[]int{1, 2, 2}, []int{1, 2}},
		"the first order has one write more":      {[]int{0, 3, 2}, []int{1, 2, 2}},
		"there is no later order to compare with": {[]int{0, 3}, []int{1, 2, 3}},
	} {
		writes := c.writesAtStartAndForEachOrder
		run := parseRecording(recordWrites(writes))
		var got []int
		for _, e := range run.exchanges[writes[0]:][:writes[1]] {
			p, _ := Site{run, e, faults.Before}.Point("", false, true)
			got = append(got, p.N)
		}
		if !slices.Equal(got, c.wantForFirstOrder) {
			t.Errorf("%s: the numbers are %v, want %v", name, got, c.wantForFirstOrder)
		}
	}
}

// recordWrites returns a run whose relay writes counts[0] times at its start, and counts[i] times after the i-th order.
func recordWrites(counts []int) Recording {
	t, n := newTape("relay"), 0
	for i, count := range counts {
		if i > 0 {
			t.add(properties.Event{Kind: properties.KindCall, Call: &properties.Call{Op: "place", Order: numberedOrder(i).Order, Instance: "app.0"}})
		}
		for range count {
			n++
			t.exchange("relay.0/postgres", 1, n, "update cursor", n, "commit", true)
		}
	}
	return t.recording()
}
