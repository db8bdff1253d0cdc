package progress

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/outboxtest/outboxtest/harness"
)

// clocked is a meter whose clock the test moves.
func meterWithFakeClock(live bool) (m *Meter, printed *bytes.Buffer, advance func(time.Duration)) {
	now := time.Unix(0, 0)
	printed = &bytes.Buffer{}
	m = NewMeter(printed, live)
	m.now = func() time.Time { return now }
	m.lastPrintTime = now
	return m, printed, func(d time.Duration) { now = now.Add(d) }
}

func TestPlainLinesComeNowAndThen(t *testing.T) {
	m, printed, advance := meterWithFakeClock(false)
	show := m.CallbackForTarget("polling")
	for i := range 300 {
		show(harness.Progress{Phase: "sweep", Done: i, Total: 400, Trials: i + 5, Violations: i / 100, Slow: strings.Repeat("leases", i/100)})
		advance(100 * time.Millisecond)
	}
	m.ClearStatusLine()
	want := "polling: sweep 50/400, 10.0 trials/s\npolling: sweep 150/400, over 25 s left, 1 violation, 10.0 trials/s; leases\n"
	if printed.String() != want {
		t.Errorf("got:\n%swant:\n%s", printed, want)
	}
}

func TestTheStatusLineIsRewritten(t *testing.T) {
	m, printed, advance := meterWithFakeClock(true)
	m.ClearStatusLine()
	if printed.Len() > 0 {
		t.Errorf("there was nothing to clear: %q", printed)
	}
	show := m.CallbackForTarget("polling")
	advance(time.Second)
	show(harness.Progress{Phase: "explore", Done: 3, Violations: 2})
	advance(10 * time.Millisecond)
	show(harness.Progress{Phase: "explore", Done: 4}) // too soon
	advance(time.Second)
	m.CallbackForTarget(strings.Repeat("x", 200))(harness.Progress{Phase: "explore", Done: 5})
	m.ClearStatusLine()
	m.ClearStatusLine()
	const back = "\r\x1b[2K"
	want := back + "polling: explore 3, 2 violations" + back + strings.Repeat("x", maxStatusLineWidth) + back
	if printed.String() != want {
		t.Errorf("got  %q\nwant %q", printed, want)
	}
}

func TestTheRateIsOfThePhase(t *testing.T) {
	m, printed, advance := meterWithFakeClock(true)
	show := m.CallbackForTarget("polling")
	advance(time.Second)
	show(harness.Progress{Phase: "recording", Done: 1, Total: 3, Trials: 1})
	advance(10 * time.Second)
	show(harness.Progress{Phase: "sweep", Done: 0, Total: 9, Trials: 3})
	advance(2 * time.Second)
	show(harness.Progress{Phase: "sweep", Done: 8, Total: 9, Trials: 11})
	if !strings.HasSuffix(printed.String(), "polling: sweep 8/9, 4.0 trials/s") {
		t.Errorf("got %q", printed)
	}
	// Back from another phase: what was done before took none of this time.
	show(harness.Progress{Phase: "recovery", Done: 1, Total: 1, Trials: 12})
	show(harness.Progress{Phase: "sweep", Done: 8, Total: 9, Trials: 13})
	advance(2 * time.Second)
	show(harness.Progress{Phase: "sweep", Done: 8, Total: 9, Trials: 16})
	if !strings.HasSuffix(printed.String(), "polling: sweep 8/9, 1.5 trials/s") {
		t.Errorf("got %q", printed)
	}
}

// A run that earns nothing is seen before its end.
func TestTheMeterTellsWhatCameToNoVerdict(t *testing.T) {
	got := formatProgress("polling", harness.Progress{Phase: "sweep", Done: 9, Total: 400, Violations: 1, Undecided: 7}, 9, 0)
	if want := "polling: sweep 9/400, 1 violation, 7 without a verdict"; got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestAViolationIsShownAtOnceAndStays(t *testing.T) {
	m, printed, advance := meterWithFakeClock(true)
	show := m.CallbackForTarget("shop")
	advance(time.Second)
	show(harness.Progress{Phase: "sweep"})
	show(harness.Progress{Phase: "sweep", Found: "violation of no-lost-event: o1 has no event"})
	show(harness.Progress{Phase: "sweep", Found: "violation of no-lost-event: o2 has no event"})
	m.ClearStatusLine()
	if want := "\r\x1b[2Kshop: sweep 0\r\x1b[2Kshop: violation of no-lost-event: o1 has no event\n"; printed.String() != want {
		t.Errorf("got  %q\nwant %q", printed, want)
	}
}
