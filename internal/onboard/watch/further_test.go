package watch

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
)

func TestADroppedDestinationReturnsOnceTheEventsArrive(t *testing.T) {
	attempts := []isolate.Attempt{{Protocol: "nats", LedTo: isolate.LedToBroker}, {Role: "consumer", Host: "localhost", Port: 9000, Protocol: isolate.ProtocolHTTP}}
	silent := Findings{Attempts: attempts, HasReachedDatabase: true, Failure: &diagnosis.Failure{Step: diagnosis.Event}}
	working := Findings{Attempts: attempts, Keys: infer.Keys{OrdersWithEvent: 3}}
	crashed := Findings{Attempts: attempts, hasConsumerFailedAtWork: true, Failure: &diagnosis.Failure{Step: diagnosis.Applied}}
	for name, c := range map[string]struct {
		starts []Findings
		want   string
	}{
		"no events":                     {[]Findings{silent, silent, silent}, ""},
		"events":                        {[]Findings{silent, silent, working}, "localhost:9000"},
		"the consumer ends at its call": {[]Findings{silent, silent, crashed}, "localhost:9000"},
		"events only without it":        {[]Findings{silent, silent, working, silent, working}, ""},
	} {
		in := preparedInit(t, true, nil)
		for _, f := range c.starts {
			adapted(t, in, &f)
		}
		if got := in.Draft.Manifest.Destinations["http"].Address; got != c.want {
			t.Errorf("%s: the further destination is %q, want %q", name, got, c.want)
		}
	}
}
