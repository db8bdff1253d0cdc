package supply

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Supplied lists what the starts have shown the service to run with.
func (sup *Supplier) Supplied() (lines []service.Proposed) {
	m := sup.svc.Draft.Manifest
	add := func(isSupplied bool, label, text string) {
		if isSupplied && text != "" {
			lines = append(lines, service.Proposed{Label: label, Text: text})
		}
	}
	add(sup.hasSeenDatabase, "server", sup.svc.Database().DisplayName)
	add(!sup.svc.ProposedSchema.Schema.ByApp && sup.svc.ProposedSchema.Source != "", "tables", "created by "+service.DescribeCreator(sup.svc.ProposedSchema))
	add(!sup.svc.IsGiven(service.Schema.Key()) && m.Schema.ByApp, "tables", "created by the service")
	for _, c := range manifest.ConsumersOf(m) {
		add(c.Database != nil && !sup.svc.IsGiven(service.DatabaseKey(c.Key)), "tables", c.Key+" has a database of its own")
	}
	add(true, "variables", strings.Join(slices.Sorted(maps.Keys(sup.svc.FoundEnv)), ", "))
	own := sup.svc.ProgramsWithOwnDotenv()
	add(len(own) > 0, "settings", ".env is not exported to what reads it by itself: "+strings.Join(own, ", "))
	add(m.Broker.Kind != "", "broker", strings.TrimPrefix(brokerkey.Line(m.Broker), "broker: "))
	add(m.TLS, "tls", "true")
	add(m.App.Port != 0 && m.App.Port != sup.svc.AppPort(), "app.port", strconv.Itoa(m.App.Port))
	add(true, "relay.start", sup.svc.ProposedRelay.Text)
	add(m.Relay.Every > 0, "scheduled", "outboxtest runs the relay as a scheduler would")
	for _, p := range sup.svc.StartedSweepers() {
		add(true, "beside", p.Text)
	}
	for _, a := range sup.Caches {
		add(m.Services[SideServiceName(a)].Start != nil, "services", describeSideService(a))
	}
	return lines
}
