package places

import (
	"testing"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
)

func TestOnlyAFailedTraceIsRepeatedByALaterSearch(t *testing.T) {
	for hasFailed, want := range map[bool]int{false: 1, true: 2} {
		count := 0
		f := Finder{Trace: func(scenario.Scenario, func([]history.Event) bool) Traced {
			count++
			return Traced{HasFailed: hasFailed}
		}}
		for range 2 {
			f.traceOnce(scenario.Scenario{}, "", nil)
			f.traceOnce(scenario.Scenario{}, "", nil)
			f.ForgetFailedTrials()
		}
		if count != want {
			t.Errorf("failed: %t: %d trials, want %d", hasFailed, count, want)
		}
	}
}
