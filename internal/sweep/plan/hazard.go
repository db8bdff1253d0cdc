package plan

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// HazardCells returns cells that kill a relay while an event exists only in the relay's memory. In the recording,
// the relay told Postgres that it was done with the event before the broker had the event. The argument faultFree is
// the recorded run from which that trial was planned.
//
// All cells aim at the publish of that event. An earlier publish may belong to a snapshot, which no position covers.
// Each cell keeps the event from the broker for longer than the relay needed to confirm it in the recording. So if a
// timer makes the relay confirm the event, that timer expires before the kill.
//   - In the first cell, the broker is slow.
//   - In the second cell, the broker is unreachable, because a relay may confirm only after an error.
//   - In the third cell, the recording's own faults fire again, and the publish that succeeded there is lost.
func HazardCells(rec, faultFree Recording, eventID string) []Cell {
	run := parseRecording(rec)
	isAttempt := func(e *history.Exchange) bool {
		return slices.ContainsFunc(run.publishedEvents(e), func(c history.Carried) bool { return c.EventID == eventID })
	}
	attempt := run.traffic.All.First(isAttempt)
	if attempt == nil || len(run.Scenario.Segments) > 0 {
		return nil
	}
	longerThan := func(d time.Duration) time.Duration {
		return min(d.Truncate(time.Second)+2*time.Second, faults.LaterMost-time.Second)
	}
	at := parseRecording(faultFree).pointOfSamePublish(run, attempt)
	if at == nil {
		return nil
	}
	kill := faults.Fault{At: at, Do: faults.Kill, Later: longerThan(run.timeToConfirm(attempt))}
	workload := Run{faultFree.Run.Name, run.Scenario} // the trial may have more orders than the recorded run
	cells := []Cell{workload.cellWithFaults(kill), workload.cellWithFaults(faults.Fault{At: at, Do: faults.Cut, For: kill.Later + time.Second}, kill)}

	// A publish that took a probe of the harness does not happen again by itself.
	stored := run.exchanges.First(func(e *history.Exchange) bool {
		return isAttempt(e) && run.traffic.WireEventAt(e.DoneIndex).Error == ""
	})
	if own := run.Scenario.Faults; len(own) > 0 && stored != nil && len(run.traffic.View.Probes) == 0 {
		took := rec.History[stored.DoneIndex].At - rec.History[stored.SentIndex].At
		cells = append(cells, run.cellWithFaults(append(slices.Clone(own), faults.Fault{At: run.faultPoint(stored, faults.Before), Do: faults.Kill, Later: longerThan(took)})...))
	}
	for i := range cells {
		cells[i].FollowsHazard = true
	}
	return cells
}

// publishedEvents returns the events that an exchange publishes.
func (r *parsedRun) publishedEvents(e *history.Exchange) []history.Carried {
	if e.Kind != label.KindPublish {
		return nil
	}
	return r.traffic.WireEventAt(e.ReceivedIndex).Carried()
}

// publishesByOrder returns, for each order, the first publish of each of its events.
func (r *parsedRun) publishesByOrder() map[string]history.Exchanges {
	publishes, seen := map[string]history.Exchanges{}, map[history.Carried]bool{}
	for _, e := range r.traffic.All {
		for _, event := range r.publishedEvents(e) {
			if !seen[event] {
				seen[event], publishes[event.Order] = true, append(publishes[event.Order], e)
			}
		}
	}
	return publishes
}

// pointOfSamePublish returns the point before this run's publish that corresponds to a publish of another trial. The
// two may have different numbers, because a fault makes a relay repeat publishes. If this run has fewer orders, its
// last event stands in. The result is nil if this run publishes no event.
func (r *parsedRun) pointOfSamePublish(other *parsedRun, publish *history.Exchange) *faults.Point {
	order := other.publishedEvents(publish)[0].Order
	same := r.traffic.All.Last(func(e *history.Exchange) bool { return len(r.publishedEvents(e)) > 0 })
	if own := r.publishesByOrder()[order]; len(own) > 0 {
		same = own[min(max(0, slices.Index(other.publishesByOrder()[order], publish)), len(own)-1)]
	}
	if same == nil {
		return nil
	}
	return r.faultPoint(same, faults.Before)
}

// timeToConfirm returns how long the relay had streamed when it confirmed the orders of a publish. A timer may start
// with the stream, with the event or with the publish, and this time covers all three. If the history does not show
// the confirmation, the result is the time until the publish.
func (r *parsedRun) timeToConfirm(publish *history.Exchange) time.Duration {
	var streamStart time.Duration
	var commit uint64
	events, link := r.publishedEvents(publish), publish.Link.To(faults.Postgres).String()
	for _, e := range r.traffic.View.Events {
		switch w := e.Wire; {
		case w == nil || w.Link != link:
		case w.Slot != "" && commit == 0:
			streamStart = e.At
		case slices.ContainsFunc(events, func(c history.Carried) bool { return slices.Contains(w.Orders, c.Order) }):
			commit = w.Position
		case w.What == history.WireOneWay && commit != 0 && w.Position > commit:
			return e.At - streamStart
		}
	}
	return r.traffic.View.Events[publish.ReceivedIndex].At
}
