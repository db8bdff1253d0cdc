package supply

import (
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestWhereAMockStands(t *testing.T) {
	nats, lookup := isolate.Attempt{Protocol: "nats", LedTo: isolate.LedToBroker}, isolate.Attempt{Port: 9000, LedTo: "port9000"}
	callBy := func(role string) isolate.Attempt {
		return isolate.Attempt{Host: "mock-of-" + role, Port: 9000, Protocol: isolate.ProtocolHTTP, LedTo: "port9000", Role: role}
	}
	worked := func(attempts ...isolate.Attempt) *watch.Findings { return &watch.Findings{Attempts: attempts} }
	failed := func(step string, attempts ...isolate.Attempt) *watch.Findings {
		return &watch.Findings{Failure: &diagnosis.Failure{Step: step}, HasReachedDatabase: true, Attempts: attempts}
	}
	called := worked(nats, callBy("app"), callBy("consumer"))
	for name, c := range map[string]struct {
		starts []*watch.Findings
		want   faults.Server
	}{
		"calls under two host names":    {[]*watch.Findings{called}, "destinations.http"},
		"only lookups":                  {[]*watch.Findings{worked(nats, lookup)}, ""},
		"a failure behind the proxy":    {[]*watch.Findings{called, failed(diagnosis.App, nats), called}, ""},
		"no event, and the relay calls": {[]*watch.Findings{failed(diagnosis.Event, callBy("relay"))}, faults.Broker},
		"no event, and the app calls":   {[]*watch.Findings{failed(diagnosis.Event, callBy("app"))}, ""},
	} {
		in := preparedInit(t, true, nil)
		if err := in.Set(service.SideService, "9000=./mock"); err != nil {
			t.Fatal(err)
		}
		for _, f := range c.starts {
			adapted(t, in, f)
		}
		_, err := in.Target()
		if got := manifest.DestinationOfMock(in.Draft.Manifest, "port9000"); got != c.want || err != nil {
			t.Errorf("%s: it answers for %q (%v), want %q", name, got, err, c.want)
		}
	}
}
