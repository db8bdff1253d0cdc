package report

import "testing"

// A sweep in which no fault fired is no pass. A shard may have had no cell, and a budget says
// for itself that it was spent.
func TestIdle(t *testing.T) {
	all := Points{Total: 7, NotApplicable: 7}
	for name, c := range map[string]struct {
		result Result
		want   bool
	}{
		"nothing applied":      {Result{Points: all}, true},
		"something did":        {Result{Points: Points{Total: 7, NotApplicable: 6, Exercised: 1}}, false},
		"no sweep":             {Result{}, false},
		"a shard":              {Result{Points: all, Shard: &Shard{Index: 1, Of: 9}}, false},
		"no random fault":      {Result{Explored: &Explored{Trials: 2, Faults: 3}}, true},
		"a random fault":       {Result{Explored: &Explored{Trials: 2, Faults: 3, Struck: 1}}, false},
		"fault-free scenarios": {Result{Explored: &Explored{Trials: 2}}, false},
		"cells besides":        {Result{Explored: &Explored{Trials: 2, Faults: 3}, Points: Points{Total: 7, Exercised: 7}}, false},
		"a budget was over":    {Result{Points: all, NotTried: []LeftOut{{Reason: ReasonBudget, Cells: 1}}}, false},
	} {
		if got := c.result.Idle(); got != c.want {
			t.Errorf("%s: %v", name, got)
		}
	}
}
