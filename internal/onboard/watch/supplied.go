package watch

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/brokerkey"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// These labels of [Init.Tell] are about one start of the service. All other lines stay true when it is started again.
const (
	LabelStep    = "watch"
	LabelFailure = "failed"
	LabelRetry   = "again"
)

// Supplied lists what the starts have shown the service to run with.
func (in *Init) Supplied() (lines []Proposed) {
	m := in.Draft.Manifest
	add := func(isSupplied bool, label, text string) {
		if isSupplied && text != "" {
			lines = append(lines, Proposed{Label: label, Text: text})
		}
	}
	add(in.hasSeenDatabase, "server", in.Database().DisplayName)
	add(!in.proposedSchema.Schema.ByApp && in.proposedSchema.Source != "", "tables", "created by "+describeCreator(in.proposedSchema))
	add(!in.isGiven[Schema.Key()] && m.Schema.ByApp, "tables", "created by the service")
	for _, c := range manifest.ConsumersOf(m) {
		add(c.Database != nil && !in.isGiven[databaseKey(c.Key)], "tables", c.Key+" has a database of its own")
	}
	add(true, "variables", strings.Join(slices.Sorted(maps.Keys(in.foundEnv)), ", "))
	own := in.programsWithOwnDotenv()
	add(len(own) > 0, "settings", ".env is not exported to what reads it by itself: "+strings.Join(own, ", "))
	add(m.Broker.Kind != "", "broker", strings.TrimPrefix(brokerkey.Line(m.Broker), "broker: "))
	add(m.TLS, "tls", "true")
	add(m.App.Port != 0 && m.App.Port != in.appPort(), "app.port", strconv.Itoa(m.App.Port))
	add(true, "relay.start", in.proposedRelay.Text)
	add(m.Relay.Every > 0, "scheduled", "outboxtest runs the relay as a scheduler would")
	for _, p := range in.startedSweepers() {
		add(true, "beside", p.Text)
	}
	for _, a := range in.caches {
		add(m.Services[sideServiceName(a)].Start != nil, "services", describeSideService(a))
	}
	return lines
}
