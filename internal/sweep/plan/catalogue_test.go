package plan

import (
	"slices"
	"testing"
)

// cellsOfRows returns the cells that the named rows have in one recording.
func cellsOfRows(rec Recording, o Options, names ...string) []Cell {
	return Plan{Cells: New([]Recording{rec}, o).Runs[0].Cells}.CellsOfRows(names...)
}

func TestEachRowIsComplete(t *testing.T) {
	runs := Runs(TargetShape{Orders: 1, Relays: 2, CanRollBackOrders: true, CanRunTwoApps: true, TakesConcurrentOrders: true})
	names := map[string]bool{}
	for _, row := range Catalogue() {
		if names[row.Name] || row.Name == "" || row.Reason == "" || row.Mutant == "" || row.Twin == "" || row.Mutant == row.Twin {
			t.Errorf("%q needs a name of its own, a reason, a mutant and a twin", row.Name)
		}
		names[row.Name] = true
		if isRun := row.Workload != nil; isRun != (row.Anchor == "") || isRun != (len(row.Faults) == 0) || !isRun && row.Cells != "" {
			t.Errorf("%s needs either a workload, or an anchor and faults", row.Name)
		}
		for _, in := range row.Faults {
			if err := in.FaultKind.Validate(); err != nil || !slices.ContainsFunc(runs, func(r Run) bool { return r.Name == in.Run }) {
				t.Errorf("%s injects %q into the run %q, and one of the two does not exist", row.Name, in.FaultKind, in.Run)
			}
		}
	}
}
