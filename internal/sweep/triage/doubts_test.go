package triage

import (
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestAPassWithoutFaultsEndsTheDoubtsAboutTheManifest(t *testing.T) {
	for other, wantReasons := range map[properties.Verdict]int{properties.Pass: 0, properties.Fail: 1} {
		f := NewFindings()
		f.addVerdicts(properties.Judgement{Verdict: properties.Fail, Why: []string{"the broker's log is empty"}}, "batch", true)
		f.addVerdicts(properties.Judgement{Verdict: other}, "stepwise", true)
		if why := f.Result("").Why; len(why) != wantReasons {
			t.Errorf("beside a trial with the verdict %s: %q", other, why)
		}
	}
}
