package harness

import (
	"cmp"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
	"github.com/outboxtest/outboxtest/targets"
)

// OneLine builds a scenario from faults in the one-line format that reports print (see [faults.ParseFaults]). The
// scenario uses the workload of the recorded run with the given name. Options.Orders sets the number of orders. An
// empty name means the stepwise run.
func OneLine(target targets.Target, line, run string, o Options) (scenario.Scenario, error) {
	o, err := o.withDefaults()
	if err != nil {
		return scenario.Scenario{}, err
	}
	list, err := faults.ParseFaults(line)
	if err != nil {
		return scenario.Scenario{}, sweep.InputErrorf("%v", err)
	}
	var names []string
	for _, known := range plan.RunsWith(sweep.TargetShape(target.WithDefaults(), o.Orders), run) {
		if known.Name == cmp.Or(run, plan.RunStepwise) {
			known.Scenario.Faults = list
			return known.Scenario, nil
		}
		names = append(names, known.Name)
	}
	return scenario.Scenario{}, sweep.InputErrorf("%q is not a recorded run: use %s", run, strings.Join(names, ", "))
}
