package report

import (
	"strings"
	"testing"
)

func TestAReportNamesItsOperations(t *testing.T) {
	first := Result{Operations: []Operation{{Name: "place", Events: []string{""}, Cells: 3}, {Name: "pay", IsUntested: true}, {Name: "note"}, {Name: "ship", IsUntested: true}}}
	second := Result{Operations: []Operation{{Name: "place", Events: []string{""}, Cells: 2}, {Name: "pay", Events: []string{"Paid", "Billed"}, Cells: 1}}}
	r := Result{Operations: mergeOperations([]Result{first, second})}
	if got, want := r.DescribeOperations(), "Tested 3 operations: place, pay (Paid, Billed), note (no event). Not tested: ship."; got != want || r.Operations[0].Cells != 5 {
		t.Errorf("got %q and %d cells of place, want %q and 5", got, r.Operations[0].Cells, want)
	}
	var xml strings.Builder
	if err := WriteJUnit(&xml, r); err != nil || !strings.Contains(xml.String(), "pay (Paid, Billed) was called") || strings.Count(xml.String(), "<skipped") != 1 {
		t.Errorf("%v:\n%s", err, xml.String())
	}
}
