package watch

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/watch/infer"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func TestTheKindOfDestination(t *testing.T) {
	refusedHTTP, usedHTTP := isolate.Attempt{Host: "hooks", Port: 80, Protocol: isolate.ProtocolHTTP}, isolate.Attempt{Protocol: isolate.ProtocolHTTP, LedTo: isolate.LedToBroker}
	refusedKafka, usedNATS := isolate.Attempt{Protocol: "kafka"}, isolate.Attempt{Protocol: "nats", LedTo: isolate.LedToBroker}
	effects := infer.Keys{Handlers: mailForEachOrder()}
	failed := func(step string, keys infer.Keys, attempts ...isolate.Attempt) *Findings {
		return &Findings{Failure: &diagnosis.Failure{Step: step}, HasReachedDatabase: true, Keys: keys, Attempts: attempts}
	}
	for name, c := range map[string]struct {
		starts []*Findings
		want   string
	}{
		"no event, and a refused call":    {[]*Findings{failed(diagnosis.Event, effects, refusedHTTP)}, "http"},
		"a refused call beside a broker":  {[]*Findings{failed(diagnosis.Event, effects, refusedHTTP, usedNATS)}, ""},
		"a refused call during the order": {[]*Findings{failed(diagnosis.Order, infer.Keys{}, refusedHTTP)}, ""},
		"a refused call, and events":      {[]*Findings{{Attempts: []isolate.Attempt{refusedHTTP}}}, ""},
		"telemetry, and then a broker":    {[]*Findings{failed(diagnosis.Event, infer.Keys{}, refusedHTTP), {Attempts: []isolate.Attempt{usedHTTP, refusedKafka}}}, "kafka"},
		"only traces":                     {[]*Findings{failed(diagnosis.Event, infer.Keys{}, isolate.Attempt{Port: 4318, Protocol: isolate.ProtocolHTTP})}, ""},
		"only effects":                    {[]*Findings{failed(diagnosis.Event, effects)}, "none"},
		"telemetry and effects":           {[]*Findings{failed(diagnosis.Event, effects, refusedHTTP), failed(diagnosis.Understood, effects, usedHTTP), failed(diagnosis.Event, effects, refusedHTTP)}, "none"},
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

func TestAManifestWithoutABrokerNeedsHandlersAndNoEvent(t *testing.T) {
	in := preparedInit(t, false, map[string]string{".env.example": exampleSettings})
	if err := in.Set(Broker, "none"); err != nil {
		t.Fatal(err)
	}
	if _, err := in.Target(); err != nil || len(in.RisksWithoutIsolation()) > 0 {
		t.Errorf("the service cannot be watched: %v, %v", err, in.RisksWithoutIsolation())
	}
	if missing := in.Finish(); !slices.Contains(missing, HandlersKey) || slices.Contains(missing, EventID.Key()) {
		t.Errorf("the missing keys are %v", missing)
	}
	in.take(&Findings{Keys: infer.Keys{Committed: infer.Key{Value: "SELECT 1", Why: "Seen."}, Handlers: mailForEachOrder()}})
	if missing, text := in.Finish(), string(in.Draft.Render("outbox.yaml")); len(missing) > 0 || !strings.Contains(text, "mails: insert mails") || strings.Contains(text, "event") {
		t.Errorf("the keys %v are missing in\n%s", missing, text)
	}
}

func mailForEachOrder() infer.Effects {
	return infer.Effects{Footprint: manifest.Footprint{"place": {{Verb: manifest.Insert, Table: "mails", Times: 1}}}, Why: "Seen."}
}
