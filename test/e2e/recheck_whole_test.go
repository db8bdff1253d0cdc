//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// A replay finds the same loss as the first proof, with a fifth of its delivery deadline.
func TestAReplayWaitsLessThanAProof(t *testing.T) {
	r := prepareRun(t, borrowSession(t), findBuiltin(t, "save-then-send").Target)
	sc := parseScenario(t, withFaults(oneOrder, faultAt(`app.0/postgres "commit" #1 unanswered`, "kill")))
	proven, err := r.try(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	again, err := r.recheck(t.Context(), 0, sc)
	if err != nil {
		t.Fatal(err)
	}
	for name, v := range map[string]triage.Trial{"the proof": proven, "the replay": again} {
		if !triage.Violates(v.Judgement, "no-lost-event") {
			t.Errorf("%s does not show the loss:\n%s", name, judgementText(v))
		}
	}
	deadline := func(v triage.Trial) properties.Promise { return v.History[0].Trial.Promise }
	if proof, soon := deadline(proven), deadline(again); soon.Time*5 != proof.Time || soon.Polls != proof.Polls {
		t.Errorf("the replay's delivery deadline is %+v, the proof's is %+v", soon, proof)
	}
	faultFree, err := r.recheck(t.Context(), 0, sc.Calm())
	if err != nil || faultFree.Judgement.Verdict != properties.Pass {
		t.Errorf("without the fault it is %s: %v\n%s", faultFree.Judgement.Verdict, err, judgementText(faultFree))
	}
}
