package properties

import (
	"strings"
	"testing"
)

func TestAnEventThatTheRulesMayHaveOverlookedIsNotLost(t *testing.T) {
	for named, want := range map[string]Verdict{"o2": UnknownResult, "o1": Fail} {
		b := begin("o1", "o2").toEndpoint().place("o1", "o2").relay("o1")
		b.reading(Ledger{Name: LedgerOverlooked, Overlooked: []Message{{Position: 1, Order: named, Unread: "set event.each"}}})
		j := Judge(b.drain(BasisPendingZero).end())
		if j.Verdict != want || strings.Contains(render(j), "event.each") != (want == UnknownResult) {
			t.Errorf("a message names %s: want %s:\n%s", named, want, render(j))
		}
	}
}
