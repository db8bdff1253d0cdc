package orders

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/service/servicetest"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestAManifestWithoutABrokerNeedsHandlersAndNoEvent(t *testing.T) {
	in := &Search{Supplier: supply.New(servicetest.Prepared(t, false, map[string]string{".env.example": "DATABASE_URL=postgres://db/shop\nNATS_URL=nats://localhost:4222"}))}
	if err := in.Set(service.Broker, "none"); err != nil {
		t.Fatal(err)
	}
	if _, err := in.Target(); err != nil || len(in.RisksWithoutIsolation()) > 0 {
		t.Errorf("the service cannot be watched: %v, %v", err, in.RisksWithoutIsolation())
	}
	if missing := in.Finish(); !slices.Contains(missing, service.HandlersKey) || slices.Contains(missing, service.EventID.Key()) {
		t.Errorf("the missing keys are %v", missing)
	}
	mails := infer.Effects{Footprint: manifest.Footprint{"place": {{Verb: manifest.Insert, Table: "mails", Times: 1}}}, Why: "Seen."}
	in.take(&watch.Findings{Keys: infer.Keys{Committed: infer.Key{Value: "SELECT 1", Why: "Seen."}, Handlers: mails}})
	if missing, text := in.Finish(), string(in.Draft.Render("outbox.yaml")); len(missing) > 0 || !strings.Contains(text, "mails: insert mails") || strings.Contains(text, "event") {
		t.Errorf("the keys %v are missing in\n%s", missing, text)
	}
}
