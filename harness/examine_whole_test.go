//go:build whole

package harness

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/internal/diagnosis"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// The one relay that an examination kills may take its event with it.
func TestExaminationTellsOfAStrandedEvent(t *testing.T) {
	out, err := borrow(t).Examine(t.Context(), find(t, "mark-before-publish").Target, Options{Out: t.TempDir(), Orders: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if out.Verdict() != properties.Pass || !out.Pace.Stranded || out.Pace.Return != 0 {
		t.Errorf("the verdict is %s, and the pace %+v", out.Verdict(), *out.Pace)
	}
}

// RabbitMQ refuses what is published to an exchange that is not there: no event is lost, the
// manifest names another one.
func TestExaminationOfAnotherExchange(t *testing.T) {
	s := on(t, "rabbitmq")
	target := own(reference(t))
	target.Relay.Env = map[string]string{targets.EnvTopic: "orders"}
	out := examined(t, s, target)
	wrong := out.Wrong()
	if wrong == nil || wrong.Name != diagnosis.Event || !strings.Contains(wrong.What, "no such exchange") || !strings.Contains(wrong.Mend, `topics: ["orders"]`) {
		t.Fatal(stepsText(out.Steps))
	}
	agrees(t, s, target, *wrong)
}
