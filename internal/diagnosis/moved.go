package diagnosis

import (
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/targets"
)

// PaceOf is the old form of [MeasurePace], which needs no manifest.
func PaceOf(histories [][]history.Event, _ targets.Manifest) Pace { return MeasurePace(histories) }
