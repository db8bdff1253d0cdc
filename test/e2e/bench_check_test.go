package e2e

import (
	"bytes"
	"fmt"
	"runtime"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/builtin"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// BenchmarkCheck measures how the time of `outboxtest check` grows with a history. It records real trials of 300 and of
// 3,000 orders. "of-300" is the CPU time for the larger history, divided by that for the smaller one. A value of 10
// means that the time is in proportion to the orders.
func BenchmarkCheck(b *testing.B) {
	s := benchSession(b)
	for _, pace := range []scenario.Pace{scenario.Batch, scenario.Stepwise} {
		b.Run(string(pace), func(b *testing.B) {
			small, large := recordOrders(b, s, pace, 300), recordOrders(b, s, pace, 3000)
			var smallSeconds, largeSeconds []float64
			for range benchRounds(b) {
				smallSeconds, largeSeconds = append(smallSeconds, checkSeconds(b, small)), append(largeSeconds, checkSeconds(b, large))
			}
			b.ReportMetric(0, "ns/op") // the check has its own units
			b.ReportMetric(slices.Min(smallSeconds), "s/300")
			b.ReportMetric(slices.Min(largeSeconds), "s/3000")
			b.ReportMetric(float64(len(large))/float64(len(small)), "bytes-of-300")
			b.ReportMetric(slices.Min(largeSeconds)/slices.Min(smallSeconds), "of-300")
		})
	}
}

// recordOrders returns the history file of a fault-free trial of the built-in target polling.
func recordOrders(b *testing.B, s *harness.Session, pace scenario.Pace, orders int) []byte {
	b.Helper()
	entry, known := builtin.Find("polling")
	if !known {
		b.Fatal("there is no built-in target polling")
	}
	sc := scenario.Scenario{Pace: pace}
	for i := range orders {
		sc.Workload = append(sc.Workload, scenario.Step{Place: &scenario.Order{Order: fmt.Sprint("o", i+1), Customer: "c1"}})
	}
	replayed, err := s.Replay(b.Context(), entry.Target, sc, 1, harness.Options{Out: b.TempDir()})
	if err != nil {
		b.Fatal(err)
	}
	var file bytes.Buffer
	if err := properties.Write(&file, replayed.History); err != nil {
		b.Fatal(err)
	}
	return file.Bytes()
}

// checkSeconds reads, judges and reports a history as `outboxtest check` does, and returns the CPU time.
func checkSeconds(b *testing.B, file []byte) float64 {
	b.Helper()
	runtime.GC()
	begin := userTime(b)
	h, err := properties.Read(bytes.NewReader(file))
	if err != nil {
		b.Fatal(err)
	}
	j := properties.Judge(h)
	if lines := report.JudgementLines(j, h, true); j.Verdict != properties.Pass {
		b.Fatalf("the verdict is %s: %q", j.Verdict, lines[:min(len(lines), 20)])
	}
	return (userTime(b) - begin).Seconds()
}

func userTime(b *testing.B) time.Duration {
	b.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano())
}
