package sweep

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAReplayThatIsNotApplicableSaysWhy(t *testing.T) {
	r, job := newFakeRun(t, nil)
	job.notApplicable = "the server is given by its URL"
	got, err := r.Replay(t.Context(), scenario.Scenario{}, 3)
	if err != nil || got.Runs != 0 || got.Judgement.Verdict != properties.UnknownResult || !strings.Contains(strings.Join(got.Judgement.Why, ""), job.notApplicable) {
		t.Errorf("got %+v, %v", got, err)
	}
}
