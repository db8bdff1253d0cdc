package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

// An attempt that is repeated has cost its starts too. Only a kill that fired counts as a kill.
func TestTheResultCountsTheStartsOfEveryAttempt(t *testing.T) {
	first, second, third := answer{missedOverlap: true, notFired: true}, notFired(), answer{}
	for _, a := range []*answer{&first, &second, &third} {
		a.events = []properties.Event{
			{Kind: properties.KindTrial, Trial: &properties.Trial{Roles: []string{"relay"}}},
			{Kind: properties.KindProcess, Process: &properties.Process{Instance: "relay.0", What: history.ProcessStarted}},
		}
	}
	r, _ := newFakeRun(t, inOrder(first, second, third))
	visit(t, r, killCells(t, "a"))
	if got := r.Result().Starts; got.Total != 3 || got.Kills != 1 {
		t.Errorf("got %+v, want three starts and one kill", got)
	}
}
