//go:build whole

package harness

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/brokers"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// A reference survives every variant that needs no claim, and every variant has a verdict. The reference polling runs
// on every broker, and each of the others on its default broker.
func TestTheReferencesSurviveTheIncidents(t *testing.T) {
	if testing.Short() {
		t.Skip("needs PostgreSQL and the brokers")
	}
	for _, b := range builtin.All() {
		if b.ExpectedViolation != "" {
			continue
		}
		for _, broker := range brokers.All() {
			if kind := string(broker.Kind); b.Name == "polling" && b.SupportsBroker(kind) || kind == b.Target.Broker.Kind {
				t.Run(b.Name+" on "+kind, func(t *testing.T) { wantIncidentsSurvived(t, b.Name, kind) })
			}
		}
	}
}

func wantIncidentsSurvived(t *testing.T, reference, broker string) {
	t.Helper()
	// These relays always take the oldest rows first, so they block behind a poison event.
	blocksBehindPoison := slices.Contains([]string{"polling-in-order", "polling-transactions"}, reference)
	o := Options{Incidents: true, Broker: broker, Out: t.TempDir()}
	result, err := openUntilCleanup(t, o).Run(t.Context(), findBuiltin(t, reference).Target, o)
	var text strings.Builder
	if err != nil || report.Write(&text, result, false) != nil || result.Verdict != properties.Pass {
		t.Fatalf("%v\n%s", err, &text)
	}
	for _, in := range result.Incidents {
		want := VariantSurvived
		switch {
		case in.Name == "poison" && blocksBehindPoison:
			want = VariantWarning
		case in.Name == "broker-restart" && brokers.Of(broker).IsEmulatedInMemory:
			want = VariantNotApplicable
		}
		if in.Status != want {
			t.Errorf("%s is %s, want %s: %+v", in.Name, in.Status, want, in.Variants)
		}
		if v := in.Variants[0]; in.Name == "long-outage" && (v.Orders == nil || v.Orders.Taken != 1400) || in.Name == "poison" && len(v.Notes) == 0 {
			t.Errorf("%s does not say what became of its orders: %+v", in.Name, v)
		}
	}
}
