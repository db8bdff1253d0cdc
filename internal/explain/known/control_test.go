package known

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAnEntryStillAcceptsAStallThatWasBlamedOnItsFault(t *testing.T) {
	e := Entry{Property: properties.NoStall, Cause: "stopped-for-good", Faults: []string{cut}}
	for first, want := range map[report.Sighting]bool{report.NewSighting(cut, e.Cause): true, {}: false} {
		if got := e.accepts(e.Property, report.Seen{Sighting: report.NewSighting("", ""), FirstSeenAs: first}, false); got != want {
			t.Errorf("first seen as %+v: accepted: %t", first, got)
		}
	}
}
