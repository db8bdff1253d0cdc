package story

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestADiagramCountsWhatItLeavesOut(t *testing.T) {
	const stepsOfOrder = 2
	for _, rounds := range []int{1, maxSteps} {
		s := newScript().place("o1")
		for range rounds {
			s.commit(relayDB, "", "update leader").commit(relayDB, "", "update leader").commit(relayDB, "", "insert beats")
		}
		got := s.tell(properties.NoLostEvent, "", history.Stuck)
		total := got.OmittedSteps
		for _, step := range got.Steps {
			total += 1 + step.Repeats
		}
		if total != stepsOfOrder+3*rounds || (got.OmittedSteps == 0) != (rounds == 1) {
			t.Errorf("%d rounds: %d steps in all, of which %d are left out", rounds, total, got.OmittedSteps)
		}
		if captions := got.Steps[2].Caption() + "; " + got.Steps[3].Caption(); captions != "relay.0 committed update leader (twice); relay.0 committed insert beats" {
			t.Errorf("%d rounds: %s", rounds, captions)
		}
	}
}

func TestTheLostEventOfSeveralIsNamed(t *testing.T) {
	tell := func(s *script) *Story { return s.tell(properties.NoLostEvent, "", history.Lost) }
	published := func() *script { return newScript().place("o1").publish("o1", "") }
	second := history.Wire{Label: "publish", Order: "o1", EventID: "second"}
	expect(t, "lost on the way", tell(published().send(relayBroker, history.WireHeld, second)), "", "holds only the event eo1; it lacks the event second")
	expect(t, "never published", tell(published()), "", "holds only the event eo1.")
	expect(t, "the only event", tell(newScript().place("o1")), "", "!holds only")
}
