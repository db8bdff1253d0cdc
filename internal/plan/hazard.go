package plan

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// HazardCells returns cells that kill a relay while an event exists only in the relay's memory. In the recording,
// the relay told Postgres that it was done with the event before the broker had the event.
//
// In the first cell, the broker becomes unreachable at the relay's first publish. The outage lasts longer than the
// relay needed to publish the event in the recording. So if a timer makes the relay confirm the event to Postgres,
// that timer expires during the outage. In the second cell, the recording's own faults fire again, and the publish
// that succeeded in the recording is lost.
func HazardCells(rec Recording, eventID string) []Cell {
	run := parseRecording(rec)
	publish := run.exchanges.First(func(e traffic.Exchange) bool {
		request := run.traffic.WireEventAt(e.SentIndex)
		hasEvent := slices.ContainsFunc(request.Carried(), func(c history.Carried) bool { return c.EventID == eventID })
		return label.Of(request.Label) == label.Publish && hasEvent && run.traffic.WireEventAt(e.DoneIndex).Error == ""
	})
	if publish == nil || len(run.Scenario.Segments) > 0 {
		return nil
	}
	longerThan := func(d time.Duration) time.Duration {
		return min(d.Truncate(time.Second)+2*time.Second, faults.LaterMost-time.Second)
	}
	sent, done := rec.History[publish.SentIndex].At, rec.History[publish.DoneIndex].At
	first := run.faultPoint(*publish, faults.Before)
	first.N = 1
	cells := []Cell{run.cellWithFaults(
		faults.Fault{At: first, Do: faults.Cut, For: longerThan(done) + time.Second},
		faults.Fault{At: first, Do: faults.Kill, Later: longerThan(done)},
	)}
	if own := run.Scenario.Faults; len(own) > 0 {
		kill := faults.Fault{At: run.faultPoint(*publish, faults.Before), Do: faults.Kill, Later: longerThan(done - sent)}
		cells = append(cells, run.cellWithFaults(append(slices.Clone(own), kill)...))
	}
	return cells
}
