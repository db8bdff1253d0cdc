package harness

import (
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/triage"
	"github.com/outboxtest/outboxtest/properties"
)

// hazardsMost is how many hazards a run strikes. A relay that shows one shows it in most trials.
const hazardsMost = 3

// hazard plans the cells that turn what a trial has shown into a loss: a slot's position has passed an
// event that was not out. They are second faults, and there are none once a loss is proven.
func (r *run) hazard(rec plan.Recording, j properties.Judgement) (cells []plan.Cell) {
	seen, ok := triage.ViolationOf(j, properties.PositionNeverPassesDelivery, "")
	o := r.options
	if !ok || o.Depth == DepthSingle || o.Points != "" || o.Faults != nil && !slices.Contains(o.Faults, faults.Kill) {
		return nil
	}
	r.lock(func() {
		if r.hazards == hazardsMost || r.findings.Failed(properties.NoLostEvent) {
			return
		}
		for _, c := range plan.Hazard(rec, seen.EventID) {
			if r.coverage.cells[c.String()] == nil {
				r.coverage.plan(c)
				cells = append(cells, c)
			}
		}
		r.hazards += min(1, len(cells))
	})
	return cells
}

// strikeHazard has what a trial has shown struck before any other cell, and reports whether there is anything.
func (w *walk) strikeHazard(rec plan.Recording, j properties.Judgement) bool {
	cells := w.run.hazard(rec, j)
	w.run.lock(func() { w.addSeconds(0, cells) })
	return len(cells) > 0
}
