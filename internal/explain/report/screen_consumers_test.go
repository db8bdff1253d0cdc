package report

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

func TestAPassAsksForAConsumerOnlyIfThereIsNone(t *testing.T) {
	for process, want := range map[faults.Role]bool{faults.Relay: true, faults.ConsumerNamed("billing"): false} {
		r := Result{Verdict: properties.Pass, Routes: []Route{{Owes: []string{"order.placed"}}}, Hops: []Hop{{Process: process}}}
		text := strings.Join(r.untestedLines(), " ")
		if strings.Contains(text, "--consumer") != want || !strings.Contains(text, "applied-once") {
			t.Errorf("with a hop of %s: %s", process, text)
		}
	}
}
