package known

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAnEarlierCauseStillAcceptsAJobThatGivesUp(t *testing.T) {
	for _, c := range []struct {
		listed, seen string
		want         bool
	}{
		{"no-outbox-row", "job-ends-without-event", true},
		{"marked-without-ack", "given-up-at-shutdown", true},
		{"no-outbox-row", "given-up-at-shutdown", false},
	} {
		e := Entry{Property: properties.NoLostEvent, Cause: c.listed, Faults: []string{cut}}
		if got := e.matchesViolation(e.Property, report.NewSighting(cut, c.seen), false); got != c.want {
			t.Errorf("%s accepts %s: %t", c.listed, c.seen, got)
		}
	}
}
