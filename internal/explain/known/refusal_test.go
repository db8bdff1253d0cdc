package known

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

const refusal = `refuse at relay/broker "publish" before, with nack`

func TestAnEntryForAnIgnoredErrorAcceptsARefusal(t *testing.T) {
	for cause, want := range map[string]bool{"marked-without-ack": true, "claim-never-ends": false} {
		e := Entry{Property: properties.NoLostEvent, Cause: cause, Faults: []string{cut}}
		if got := e.matchesViolation(properties.NoLostEvent, report.NewSighting(refusal, "gave-up-after-error"), false); got != want {
			t.Errorf("%s accepts the refusal: %t", cause, got)
		}
	}
}

func TestASweepCallsNoEntryOfAnIncidentGone(t *testing.T) {
	r := swept()
	r.Matrix[0].Cells = append(r.Matrix[0].Cells, report.Cell{Fault: "refuse, with nack", Status: report.Exercised})
	for fault, want := range map[string]bool{
		refusal:                      true,
		kill + "; then " + refusal:   true,
		refusal + ", for 8s":         false,
		kill + ", for the workload":  false,
		kill + "; then elapse 10m0s": false,
		"restart broker at clock 0s": false,
		`refuse at relay/postgres "update outbox" before, with 25006`: false,
	} {
		if got := (Entry{Faults: []string{fault}}).wasFullyTestedBy(r); got != want {
			t.Errorf("the sweep has tested %s: %t", fault, got)
		}
	}
}
