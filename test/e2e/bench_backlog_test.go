package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/properties"
)

// BenchmarkBacklog measures how a trial grows with its backlog. The growth is linear if both ratios stay near 10.
func BenchmarkBacklog(b *testing.B) {
	polling, _ := builtin.Find("polling")
	r := prepareRun(b, benchSession(b), polling.Target)
	drain := func(orders int) (seconds, processorSeconds float64) {
		begin, used := time.Now(), userTime(b)
		v, err := r.try(b.Context(), 0, scenario.Scenario{Pace: scenario.Batch, Workload: []scenario.Step{{Bulk: &scenario.Bulk{Orders: orders}}}})
		if err != nil || v.Judgement.Verdict != properties.Pass {
			b.Fatalf("%d orders: %v\n%s", orders, err, judgementText(v))
		}
		seconds, processorSeconds = time.Since(begin).Seconds(), (userTime(b) - used).Seconds()
		fmt.Printf("%5d orders %8.2f s %8.2f processor seconds\n", orders, seconds, processorSeconds)
		return seconds, processorSeconds
	}
	var times, processorTimes []float64
	for range benchRounds(b) {
		small, smallProcessor := drain(500)
		large, largeProcessor := drain(5000)
		times, processorTimes = append(times, large/small), append(processorTimes, largeProcessor/smallProcessor)
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(medianOf(times), "time-ratio")
	b.ReportMetric(medianOf(processorTimes), "processor-ratio")
}
