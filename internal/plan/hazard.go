package plan

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// Hazard derives the cells that turn a hazard into a loss. In the recording a relay gave an event up at
// Postgres before the broker had it, so for a while only its memory held the event: it dies then.
//
// In one cell the broker is away from the relay's first publish on, for longer than the whole recording
// took until the broker had the event. A timer that gave the event up runs out in that time, wherever it stands.
// In the other the recording's own faults strike again, and the publish that got through does not.
func Hazard(rec Recording, event string) (cells []Cell) {
	d := newDeriver(rec, Options{})
	ofEvent := func(e properties.Event) bool {
		return e.Wire != nil && e.Wire.Label == "publish" && slices.ContainsFunc(e.Wire.Carried(), func(c properties.Carried) bool { return c.EventID == event })
	}
	through := firstOf(d.all, func(e exchange) bool { return ofEvent(rec.History[e.sent]) && rec.History[e.done].Wire.Error == "" })
	if through == nil || len(rec.Run.Scenario.Segments) > 0 {
		return nil
	}
	add := func(before []faults.Fault, at *faults.Point, later time.Duration) {
		cells = append(cells, rec.cell(append(slices.Clone(before), faults.Fault{At: at, Do: faults.Kill, Later: later})...))
	}
	longer := func(than time.Duration) time.Duration {
		return min(than.Truncate(time.Second)+2*time.Second, faults.LaterMost-time.Second)
	}
	first := d.point(*through, faults.Before)
	first.N = 1
	away := longer(rec.History[through.done].At)
	add([]faults.Fault{{At: first, Do: faults.Cut, For: away + time.Second}}, first, away)
	if own := rec.Run.Scenario.Faults; len(own) > 0 {
		add(own, d.point(*through, faults.Before), longer(rec.History[through.done].At-rec.History[through.sent].At))
	}
	return cells
}
