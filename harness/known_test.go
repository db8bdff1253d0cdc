package harness

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// To see whether a loss comes back takes a fraction of the time that it takes to prove it, and
// finds the same.
func TestALossComesBackSoonerThanItIsProven(t *testing.T) {
	r := prepared(t, borrow(t), find(t, "save-then-send").Target)
	sc := parse(t, faulted(oneOrder, at(`app.0/postgres "commit" #1 unanswered`, "kill")))
	proven, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	again, err := r.tryAgain(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	for name, v := range map[string]triage.Trial{"the proof": proven, "the replay": again} {
		if !triage.Violates(v.Judgement, "no-lost-event") {
			t.Errorf("%s does not show the loss:\n%s", name, toldOf(v))
		}
	}
	promised := func(v triage.Trial) properties.Promise { return v.History[0].Trial.Promise }
	if proof, soon := promised(proven), promised(again); soon.Time*5 != proof.Time || soon.Polls != proof.Polls {
		t.Errorf("the replay measures by %+v, the proof by %+v", soon, proof)
	}
	calm, err := r.tryAgain(t.Context(), 0, sc.Calm())
	if err != nil || calm.Judgement.Verdict != properties.Pass {
		t.Errorf("without the fault it is %s: %v\n%s", calm.Judgement.Verdict, err, toldOf(calm))
	}
}
