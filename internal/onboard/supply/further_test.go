package supply

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestADroppedDestinationReturnsOnceTheEventsArrive(t *testing.T) {
	attempts := []isolate.Attempt{{Protocol: "nats", LedTo: isolate.LedToBroker}, {Role: "consumer", Host: "localhost", Port: 9000, Protocol: isolate.ProtocolHTTP}}
	silent := watch.Findings{Attempts: attempts, HasReachedDatabase: true, Failure: &diagnosis.Failure{Step: diagnosis.Event}}
	working := watch.Findings{Attempts: attempts, Keys: infer.Keys{OrdersWithEvent: 3}}
	crashed := watch.Findings{Attempts: attempts, HasConsumerFailedAtWork: true, Failure: &diagnosis.Failure{Step: diagnosis.Applied}}
	for name, c := range map[string]struct {
		starts []watch.Findings
		want   string
	}{
		"no events":                     {[]watch.Findings{silent, silent, silent}, ""},
		"events":                        {[]watch.Findings{silent, silent, working}, "localhost:9000"},
		"the consumer ends at its call": {[]watch.Findings{silent, silent, crashed}, "localhost:9000"},
		"events only without it":        {[]watch.Findings{silent, silent, working, silent, working}, ""},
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
