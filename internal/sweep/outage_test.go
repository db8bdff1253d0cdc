package sweep

import (
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/internal/trial"
)

func TestTheLongOutageCountsOnlyIfItWasLong(t *testing.T) {
	for lasted, want := range map[time.Duration]string{time.Minute: report.ReasonNoLongOutage, faults.MaxOutageForRetries: ""} {
		view := history.NewView([]history.Event{
			{At: time.Second, Fault: &history.Fault{What: history.FaultFired}}, {At: time.Second + lasted, Fault: &history.Fault{What: history.FaultHealed}},
		})
		if got := whyFaultWasAnother(plan.Cell{Fault: faults.Fault{Lasts: faults.TheRetries}}, view, 0); got != want {
			t.Errorf("after %v, the reason is %q, want %q", lasted, got, want)
		}
	}
}

func TestTheRealClockLeavesOutTheLongOutageAndSaysSo(t *testing.T) {
	for span, want := range map[faults.Span]report.Status{faults.TheRetries: report.NotApplicable, faults.TheFirstRetries: report.Exercised} {
		r, _ := newFakeRun(t, inOrder(answer{}))
		r.Servers.Clock = &trial.ClockChoice{}
		r.Servers.Clock.UseRealClock("the target is a Go program")
		cells := killCells(t, "commit")
		cells[0].Fault.Do, cells[0].Fault.Lasts = faults.Cut, span
		wantEqual(t, string(span), visit(t, r, cells), want)
		var text strings.Builder
		if err := report.Write(&text, r.Result(), false); err != nil {
			t.Fatal(err)
		}
		if second := strings.Split(text.String(), "\n")[1]; strings.Contains(second, "was not tested") != (want == report.NotApplicable) {
			t.Errorf("%s: the report's second line is %q", span, second)
		}
	}
}
