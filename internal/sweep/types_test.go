package sweep

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAReplayNoticesAMisspelledTypeOfAConsumer(t *testing.T) {
	faultFree := []history.Event{{Ledger: &history.Ledger{Name: history.LedgerLog, Log: []history.Message{{Order: "o1", Type: "Placed"}}}}}
	for eventType, want := range map[string]int{"Placed": 0, "Paid": 0, "Placd": 1} {
		m := manifest.Manifest{
			Consumer:   &manifest.Consumer{EffectsByType: map[string][]string{eventType: {"insert invoices"}}},
			Operations: map[string]manifest.Operation{"pay": {Events: []string{"Paid"}}},
		}
		if got := unknownTypeReasons(m, faultFree); len(got) != want {
			t.Errorf("%s: the reasons are %q, want %d", eventType, got, want)
		}
	}
}
