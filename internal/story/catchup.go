package story

import (
	"fmt"
	"math"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
)

// minBacklog is the least number of waiting events that gives a rate worth reporting.
const minBacklog = 20

// CatchUp says how fast the outbox published the events that had piled up during an outage, or before the relays
// started. The traffic passes the harness's proxies, so production may be faster.
type CatchUp struct {
	// Events is the number of orders whose events were waiting. Seconds is the time from the end of the outage, or from the
	// start of the relays, until the broker had the last of them.
	Events    int     `json:"events"`
	Seconds   float64 `json:"seconds"`
	PerSecond float64 `json:"per_second"`
}

// String returns a sentence for a report.
func (c CatchUp) String() string {
	return fmt.Sprintf("The outbox caught up on %d waiting events in %.1f s, at %.0f events a second.", c.Events, c.Seconds, c.PerSecond)
}

// CatchUpOf returns the catch-up on the largest backlog of a history. It returns nil if there was no backlog to speak
// of, or if the outbox did not catch up without the help of a probe.
func CatchUpOf(h []history.Event) (largest *CatchUp) {
	v := history.NewView(h)
	if len(v.Calls) < minBacklog || len(v.Probes) > 0 {
		return nil
	}
	storedAt := firstStoredTimes(v)
	for _, since := range resumptions(v) {
		events, last := 0, since
		for order, at := range storedAt {
			if call := v.Call(order); call != nil && call.At <= since && at > since {
				events, last = events+1, max(last, at)
			}
		}
		if events >= minBacklog && (largest == nil || events >= largest.Events) {
			seconds := (last - since).Seconds()
			largest = &CatchUp{Events: events, Seconds: math.Round(seconds*1000) / 1000, PerSecond: math.Round(float64(events)/seconds*10) / 10}
		}
	}
	return largest
}

// resumptions returns, in order, the times at which a fault ended, a publisher started, or held relays were released.
func resumptions(v *history.View) (times []time.Duration) {
	isHeld, lastAnswerAt := false, time.Duration(0)
	for _, e := range v.Events {
		switch {
		case e.Fault != nil && e.Fault.What == history.FaultHealed && faults.Kind(e.Fault.Do) != faults.Elapse,
			e.Process != nil && e.Process.What == history.ProcessStarted && history.RoleOf(e.Process.Instance) == v.Publisher():
			times = append(times, e.At)
		case e.Kind == history.KindRelaysHeld:
			isHeld = true
		case e.Answer != nil:
			lastAnswerAt = e.At
		case isHeld && e.Wire != nil && label.Of(e.Wire.Label) == label.Publish:
			isHeld, times = false, append(times, lastAnswerAt)
		}
	}
	return times
}

// firstStoredTimes returns, for each order whose event is in the broker's log, when it was first published without an error.
func firstStoredTimes(v *history.View) map[string]time.Duration {
	isInLog, storedAt := map[string]bool{}, map[string]time.Duration{}
	for _, m := range v.LatestReading(history.LedgerLog).Log {
		isInLog[m.Order] = true
	}
	for _, x := range v.Exchanges() {
		if label.Of(x.Label) != label.Publish || x.OneWay == nil && !x.Succeeded() || !x.ArrivedFrom(v.Publisher()) {
			continue
		}
		for _, event := range x.Arrival().Wire.Carried() {
			if _, isKnown := storedAt[event.Order]; isInLog[event.Order] && !isKnown {
				storedAt[event.Order] = x.Arrival().At
			}
		}
	}
	return storedAt
}
