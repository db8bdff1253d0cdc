package properties

import (
	"slices"
	"testing"
)

func violatedBy(h []Event) (names []string) {
	for _, r := range Judge(h).Results {
		if len(r.Violations) > 0 {
			names = append(names, r.Property)
		}
	}
	return names
}

func TestAConsumerOwesNoEffectForAGhost(t *testing.T) {
	for end, want := range map[string]string{"rollback": NoGhostEvent, "commit": AppliedOnce} {
		b := begin("o1", "o2").place("o1").call("o2").sql(app, "begin", work).publish(broker, "o2").sql(app, end).answer("o2", Failed)
		if end == "commit" {
			b.row("o2")
		}
		h := b.relay("o1").apply("o1").deliver("o2").drain(BasisPromise).end()
		if got := violatedBy(h); !slices.Equal(got, []string{want}) {
			t.Errorf("after a %s: %q are violated, want %s", end, got, want)
		}
	}
}
