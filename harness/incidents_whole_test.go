//go:build whole

package harness

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/properties"
)

// A reference survives every variant that needs no claim, and every variant has a verdict.
func TestTheReferencesSurviveTheIncidents(t *testing.T) {
	if testing.Short() {
		t.Skip("needs PostgreSQL and the brokers")
	}
	for _, c := range []struct{ target, broker string }{{"polling", "nats"}, {"polling", "rabbitmq"}, {"polling", "kafka"}, {"polling", "sqs"}, {"cdc", "nats"}} {
		t.Run(c.target+" on "+c.broker, func(t *testing.T) {
			o := Options{Incidents: true, Broker: c.broker, Out: t.TempDir()}
			result, err := openUntilCleanup(t, o).Run(t.Context(), findBuiltin(t, c.target).Target, o)
			var text strings.Builder
			if err != nil || report.Write(&text, result, false) != nil || result.Verdict != properties.Pass {
				t.Fatalf("%v\n%s", err, &text)
			}
			for _, in := range result.Incidents {
				if in.Status != VariantSurvived {
					t.Errorf("%s is %s: %+v", in.Name, in.Status, in.Variants)
				}
				if v := in.Variants[0]; in.Name == "long-outage" && (v.Orders == nil || v.Orders.Taken != 1400) || in.Name == "poison" && len(v.Notes) == 0 {
					t.Errorf("%s does not say what became of its orders: %+v", in.Name, v)
				}
			}
		})
	}
}
