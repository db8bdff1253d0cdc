package report

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

func TestARefusedPoisonEventCountsAsAFault(t *testing.T) {
	j := properties.Judgement{Verdict: properties.Pass, Results: []properties.Result{{Property: properties.NoLostEvent, Claimed: true, Verdict: properties.Pass}}}
	for refusedWith, want := range map[string]string{"too-large": "pass", "": "held without faults"} {
		h := []properties.Event{{Kind: properties.KindWire, Wire: &properties.Wire{Label: "publish", RefusedWith: refusedWith}}}
		if got := JudgementLines(j, h, true)[0]; !strings.Contains(got, want) {
			t.Errorf("a publish that was refused with %q: the line is %q, want %q", refusedWith, got, want)
		}
	}
}
