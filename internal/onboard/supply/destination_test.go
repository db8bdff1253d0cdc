package supply

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestTheKindOfDestination(t *testing.T) {
	refusedHTTP, usedHTTP := isolate.Attempt{Host: "hooks", Port: 80, Protocol: isolate.ProtocolHTTP}, isolate.Attempt{Protocol: isolate.ProtocolHTTP, LedTo: isolate.LedToBroker}
	refusedKafka, usedNATS := isolate.Attempt{Protocol: "kafka"}, isolate.Attempt{Protocol: "nats", LedTo: isolate.LedToBroker}
	effects := infer.Keys{Handlers: mailForEachOrder()}
	failed := func(step string, keys infer.Keys, attempts ...isolate.Attempt) *watch.Findings {
		return &watch.Findings{Failure: &diagnosis.Failure{Step: step}, HasReachedDatabase: true, Keys: keys, Attempts: attempts}
	}
	for name, c := range map[string]struct {
		starts []*watch.Findings
		want   string
	}{
		"no event, and a refused call":    {[]*watch.Findings{failed(diagnosis.Event, effects, refusedHTTP)}, "http"},
		"a refused call beside a broker":  {[]*watch.Findings{failed(diagnosis.Event, effects, refusedHTTP, usedNATS)}, ""},
		"a refused call during the order": {[]*watch.Findings{failed(diagnosis.Order, infer.Keys{}, refusedHTTP)}, ""},
		"a refused call, and events":      {[]*watch.Findings{{Attempts: []isolate.Attempt{refusedHTTP}}}, ""},
		"telemetry, and then a broker":    {[]*watch.Findings{failed(diagnosis.Event, infer.Keys{}, refusedHTTP), {Attempts: []isolate.Attempt{usedHTTP, refusedKafka}}}, "kafka"},
		"only traces":                     {[]*watch.Findings{failed(diagnosis.Event, infer.Keys{}, isolate.Attempt{Port: 4318, Protocol: isolate.ProtocolHTTP})}, ""},
		"only effects":                    {[]*watch.Findings{failed(diagnosis.Event, effects)}, "none"},
		"telemetry and effects":           {[]*watch.Findings{failed(diagnosis.Event, effects, refusedHTTP), failed(diagnosis.Understood, effects, usedHTTP), failed(diagnosis.Event, effects, refusedHTTP)}, "none"},
	} {
		in := preparedInit(t, true, nil)
		for _, f := range c.starts {
			adapted(t, in, f)
		}
		if got := in.Draft.Manifest.Broker.Kind; got != c.want {
			t.Errorf("%s: the kind is %q, want %q", name, got, c.want)
		}
	}
}

func mailForEachOrder() infer.Effects {
	return infer.Effects{Footprint: manifest.Footprint{"place": {{Verb: manifest.Insert, Table: "mails", Times: 1}}}, Why: "Seen."}
}
