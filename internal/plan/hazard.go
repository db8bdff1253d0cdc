package plan

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/label"
	"github.com/outboxtest/outboxtest/internal/plan/traffic"
)

// HazardCells returns the cells that turn a hazard into a loss. In the recording, a relay released an
// event in Postgres before the broker had it, so for a while only the relay's memory held the event.
// The cells kill the relay in that state.
//
// In the first cell the broker is down from the relay's first publish on, for longer than the
// recording took to publish the event. Any timer that released the event expires in that time. In
// the second cell the recording's own faults fire again, and the publish that succeeded is lost.
func HazardCells(rec Recording, eventID string) []Cell {
	run := parse(rec)
	publish := run.exchanges.First(func(e traffic.Exchange) bool {
		request := run.traffic.Wire(e.Sent)
		hasEvent := slices.ContainsFunc(request.Carried(), func(c history.Carried) bool { return c.EventID == eventID })
		return label.Of(request.Label) == label.Publish && hasEvent && run.traffic.Wire(e.Done).Error == ""
	})
	if publish == nil || len(run.Scenario.Segments) > 0 {
		return nil
	}
	longerThan := func(d time.Duration) time.Duration {
		return min(d.Truncate(time.Second)+2*time.Second, faults.LaterMost-time.Second)
	}
	sent, done := rec.History[publish.Sent].At, rec.History[publish.Done].At
	first := run.point(*publish, faults.Before)
	first.N = 1
	cells := []Cell{run.cell(
		faults.Fault{At: first, Do: faults.Cut, For: longerThan(done) + time.Second},
		faults.Fault{At: first, Do: faults.Kill, Later: longerThan(done)},
	)}
	if own := run.Scenario.Faults; len(own) > 0 {
		kill := faults.Fault{At: run.point(*publish, faults.Before), Do: faults.Kill, Later: longerThan(done - sent)}
		cells = append(cells, run.cell(append(slices.Clone(own), kill)...))
	}
	return cells
}
