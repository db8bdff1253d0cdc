package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/sweep/triage"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAWorkerWaitsOnlyForAProofOfAllThatItSuspects(t *testing.T) {
	suspects := func(causes ...string) (list []triage.Suspect) {
		for _, cause := range causes {
			list = append(list, triage.Suspect{Property: properties.NoLostEvent, Seen: report.Violation{Sighting: report.Sighting{Cause: cause}}})
		}
		return list
	}
	var p proofsUnderWay
	if p.beginUnlessTaken(0, suspects("claim-never-ends")) != nil {
		t.Fatal("the first worker has to wait")
	}
	ended := p.beginUnlessTaken(1, suspects("claim-never-ends"))
	if other := p.beginUnlessTaken(2, suspects("claim-never-ends", "late-commit-skipped")); ended == nil || other != nil {
		t.Fatalf("the same bug waits: %t; a further bug waits: %t", ended != nil, other != nil)
	}
	p.end(2)
	select {
	case <-ended:
		t.Error("the end of another proof has ended the wait")
	default:
	}
	p.end(0)
	if <-ended; p.beginUnlessTaken(1, suspects("claim-never-ends")) != nil {
		t.Error("a proof that has ended still holds a worker up")
	}
}
