package plan_test

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

func TestAMachineThatCannotSilenceOmitsExactlyThoseCells(t *testing.T) {
	target := recordedTargets[0]
	recordings, o := target.recordings(t), target.options()
	silences := func(p plan.Plan) (planned, omitted []string) {
		for _, c := range p.Cells {
			if c.Fault.Do == faults.Silence {
				planned = append(planned, c.Fault.String())
			}
		}
		for _, run := range p.Runs {
			for _, c := range run.Omitted {
				if c.Reason == plan.ReasonCannotSilence {
					omitted = append(omitted, c.Fault.String())
				}
			}
		}
		return slices.Sorted(slices.Values(planned)), slices.Sorted(slices.Values(omitted))
	}
	all := plan.New(recordings, o)
	want, omitted := silences(all)
	if len(want) == 0 || len(omitted) > 0 {
		t.Fatalf("a machine that can silence plans %q and omits %q", want, omitted)
	}
	o.CannotSilence = true
	rest := plan.New(recordings, o)
	if planned, omitted := silences(rest); len(planned) > 0 || !slices.Equal(omitted, want) || len(rest.Cells) != len(all.Cells)-len(want) {
		t.Errorf("of %d cells %d are left, with the silences %q; %q are omitted, want %q", len(all.Cells), len(rest.Cells), planned, omitted, want)
	}
}
