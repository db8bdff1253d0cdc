package harness

import (
	"context"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/search"
	"github.com/outboxtest/outboxtest/properties"
)

// hazardsMost is how many hazards a run strikes. A relay that shows one shows it in most trials.
const hazardsMost = 3

// hazard plans the cells that turn what a trial has shown into a loss: a slot's position has passed an
// event that was not out. They are second faults, and there are none once a loss is proven.
func (r *run) hazard(rec search.Recording, j properties.Judgement) (cells []search.Cell) {
	seen, ok := violationOf(j, properties.PositionNeverPassesDelivery, "")
	o := r.options
	if !ok || o.Depth == DepthSingle || o.Points != "" || o.Faults != nil && !slices.Contains(o.Faults, faults.Kill) {
		return nil
	}
	r.findings.lock(func() {
		if r.hazards == hazardsMost || r.findings.verdict[properties.NoLostEvent] == properties.Fail {
			return
		}
		for _, c := range search.Hazard(rec, seen.EventID) {
			if r.coverage.cells[c.String()] == nil {
				r.coverage.plan(c)
				cells = append(cells, c)
			}
		}
		r.hazards += min(1, len(cells))
	})
	return cells
}

// recordedHazards strikes the first hazard of the recorded runs.
func (r *run) recordedHazards(ctx context.Context) error {
	for _, rec := range r.recordings {
		if cells := r.hazard(rec, properties.Judge(rec.History)); len(cells) > 0 {
			return r.recoveries(ctx, cells)
		}
	}
	return nil
}

// strikeHazard strikes what the trial of a cell has shown, before the job visits any other.
func (r *run) strikeHazard(ctx context.Context, worker int, c search.Cell, v visit) error {
	cells := r.hazard(search.Recording{Run: search.Run{Name: c.Run, Scenario: c.Scenario}, History: v.history}, v.judgement)
	_, err := r.recoveryWalk(cells).each(ctx, worker, cells)
	return err
}
