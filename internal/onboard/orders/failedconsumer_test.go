package orders

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/service"
	"github.com/outboxtest/outboxtest/internal/onboard/supply"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

func watchProcfile(t *testing.T, procfile string, start supply.Starter) (manifest.Manifest, *watch.Findings) {
	t.Helper()
	in := initIn(t, map[string]string{"Procfile": procfile})
	in.Tell = func(string, string) {}
	if err := in.Set(service.Request, "curl localhost:8080/orders -d a=b"); err != nil {
		t.Fatal(err)
	}
	in.Propose()
	in.Prepare(true)
	f, err := in.watchWith(t.Context(), start)
	if err != nil {
		t.Fatal(err)
	}
	return in.Draft.Manifest, f
}

func TestARelayThatHasPublishedIsNotSwapped(t *testing.T) {
	for hasPublished, want := range map[bool]string{true: "./die", false: "./send"} {
		m, f := watchProcfile(t, "web: ./take\nrelay: ./die\nworker: ./send", func(ctx context.Context, o watch.Options) (*watch.Findings, error) {
			if !slices.Contains(o.Target.Relay.Start, "./die") {
				return startFake(ctx, o)
			}
			return &watch.Findings{FailedProgram: manifest.RoleRelay, Failure: &diagnosis.Failure{Step: diagnosis.Relay}, HasRelayPublished: hasPublished}, nil
		})
		if m.Relay.Start[0] != want || (f.Failure != nil) != hasPublished {
			t.Errorf("the relay is %v with the failure %v, want %s", m.Relay.Start, f.Failure, want)
		}
	}
}

func TestAConsumerThatFailsOnTheEventsIsNotDropped(t *testing.T) {
	for name, c := range map[string]struct{ hasMessage, isAlive, calls, isKept bool }{
		"a crash on a message": {hasMessage: true, isKept: true},
		"a crash at the start": {},
		"calls in vain":        {hasMessage: true, isAlive: true, calls: true, isKept: true},
		"no effect":            {hasMessage: true, isAlive: true},
	} {
		m, f := watchProcfile(t, "web: ./both\nbilling: ./bill", func(ctx context.Context, o watch.Options) (*watch.Findings, error) {
			key := o.TriedConsumer
			if key == "" {
				return startFake(ctx, o)
			}
			f := &watch.Findings{FailedProgram: key, Failure: &diagnosis.Failure{Step: diagnosis.Applied}, HasConsumerFailedAtWork: c.hasMessage, IsComplete: c.isAlive}
			if c.calls {
				f.EffectsByProgram = map[string]infer.Effects{key: {AreCallsInVain: true}}
				f.Attempts = []isolate.Attempt{{Protocol: "nats", LedTo: isolate.LedToBroker}, {Role: key, Host: "bank", Port: 8400, Protocol: isolate.ProtocolHTTP}}
			}
			return f, nil
		})
		if _, isKept := m.Consumers["billing"]; isKept != c.isKept || (f.Failure != nil) != isKept {
			t.Errorf("%s: the consumers are %v, and the failure is %v", name, m.Consumers, f.Failure)
		} else if isKept && strings.Contains(f.Failure.Fix, "--service '8400=") != c.calls {
			t.Errorf("%s: the fix is %q", name, f.Failure.Fix)
		}
	}
}
