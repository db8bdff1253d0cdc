package known

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAnEntryAcceptsItsOutageOfAnyLength(t *testing.T) {
	const cut = `cut at relay/broker "publish" before`
	e := Entry{Property: properties.NoLostEvent, Faults: []string{cut + ", for 8s"}}
	for fault, want := range map[string]bool{cut + ", for 11s": true, cut + ", for the retries": true, cut: false} {
		if got := e.matchesViolation(properties.NoLostEvent, report.Sighting{Fault: fault}, false); got != want {
			t.Errorf("%s is accepted: %t", fault, got)
		}
	}
}

func TestAnEntryAcceptsAMoreExactCause(t *testing.T) {
	for cause, want := range map[string]bool{"gave-up-after-error": true, "repeat-applied": false} {
		e := Entry{Property: properties.AppliedOnce, Cause: cause}
		if got := e.matchesViolation(properties.AppliedOnce, report.Sighting{Cause: "dead-lettered"}, false); got != want {
			t.Errorf("an entry with %s accepts a dead letter: %t", cause, got)
		}
	}
}
