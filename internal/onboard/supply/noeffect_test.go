package supply

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/explain/diagnosis"
	"github.com/outboxtest/outboxtest/internal/onboard/infer"
	"github.com/outboxtest/outboxtest/internal/onboard/watch"
)

func TestWhenAConsumerWithoutAQuickEffectStartsAgain(t *testing.T) {
	failure, effects := &diagnosis.Failure{Step: diagnosis.Applied}, infer.Keys{EffectsByProgram: map[string]infer.Effects{"consumers.worker": mailForEachOrder()}}
	for name, c := range map[string]struct {
		mode  string
		found watch.Findings
		want  bool
	}{
		"no effect":             {"a", watch.Findings{HasSkippedForEffect: true, IsComplete: true, Failure: failure}, false},
		"an empty variable":     {"''", watch.Findings{IsComplete: true, Failure: failure}, true},
		"a crash after skips":   {"a", watch.Findings{HasSkippedForEffect: true, Failure: failure}, true},
		"an effect after skips": {"a", watch.Findings{HasSkippedForEffect: true, IsComplete: true, Keys: effects}, true},
		"an effect":             {"a", watch.Findings{IsComplete: true, Keys: effects}, false},
	} {
		in := preparedInit(t, true, map[string]string{
			".env.example": exampleSettings, "compose.yaml": "services: {worker: {build: ., command: work, environment: {MODE: " + c.mode + "}}}",
		})
		in.TriedConsumer = in.UseAsConsumer(in.Folder.Deployed[0])
		if why := adapted(t, in, &c.found); (why != "") != c.want {
			t.Errorf("%s: the reason for another start is %q", name, why)
		}
	}
}
