package report

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
)

func TestOneTrialPassesOnlyWhatItHasTested(t *testing.T) {
	for _, c := range []struct {
		property, consumer string
		fault              faults.Kind
		want               string
	}{
		{properties.WritesSurviveBrokerOutages, "billing", faults.Kill, "not tested"},
		{properties.WritesSurviveBrokerOutages, "billing", faults.Cut, "pass"},
		{properties.AppliedOnce, history.BuiltinConsumerName, faults.Kill, "not tested"},
		{properties.AppliedOnce, "billing", faults.Kill, "pass"},
	} {
		h := []properties.Event{{Trial: &history.Trial{Consumers: []string{c.consumer}}}, {Fault: &history.Fault{What: history.FaultFired, Do: string(c.fault)}}}
		j := properties.Judgement{Verdict: properties.Pass, Results: []properties.Result{{Property: c.property, Claimed: true, Verdict: properties.Pass}}}
		if line := JudgementLines(j, h, true)[0]; !strings.Contains(line, c.want) {
			t.Errorf("%+v: the report says %q", c, line)
		}
	}
}
