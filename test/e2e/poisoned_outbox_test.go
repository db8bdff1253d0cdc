package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/story"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestWhatARelayDoesWithPoison(t *testing.T) {
	t.Parallel()
	const workload = "workload: [{place: {order: o1, customer: c1}}, {bulk: {orders: 4, poison: true}}, {place: {order: o2, customer: c2}}]\n"
	for _, c := range []struct {
		target, cause string
		// fates are those that the first poison event may have. A busy machine may leave no time for a retry.
		fates []history.Fate
	}{
		{target: "polling", fates: []history.Fate{history.FateRetried, history.FateNotRetried}},
		{target: "cdc", fates: []history.Fate{history.FateSetAside}},
		{target: "relay-marks-what-fails", fates: []history.Fate{history.FateMarkedSent}},
		{target: "relay-deletes-what-fails", fates: []history.Fate{history.FateDeleted}},
		{target: "relay-skips-what-fails", cause: story.PoisonFillsThePoll},
		{target: "polling-in-order", cause: story.StopsAtFirstFailure},
	} {
		if leftToWhole(c.target, "polling", "relay-deletes-what-fails", "relay-skips-what-fails") {
			continue
		}
		t.Run(c.target, func(t *testing.T) {
			target := pairTarget(t, c.target)
			if c.cause != "" {
				v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, workload))
				wantViolated(t, v, err, properties.NoLostEvent)
				wantCauseOf(t, v, properties.NoLostEvent, c.cause)
				return
			}
			target.Drain.Seconds = 0.5
			v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, workload))
			wantViolated(t, v, err)
			if fates := history.NewView(v.History).PoisonFates(); len(fates) != 4 || !slices.Contains(c.fates, fates[0].Fate) || len(v.Judgement.Notes) == 0 {
				t.Errorf("the fates are %v, want %v; the notes are %v", fates, c.fates, v.Judgement.Notes)
			}
		})
	}
}
