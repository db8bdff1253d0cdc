package report

import (
	"slices"
	"testing"
)

func TestAKnownFailureIgnoresTheMeaningOfItsPoint(t *testing.T) {
	got := NewSighting(`cut at app.0/postgres "commit" of "insert orders" for pay#2(o1) #3 before, for 8s`, "").Fault
	if want := `cut at app/postgres "commit" before, for 8s`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCellsOffThePathAreCountedApart(t *testing.T) {
	r := Result{Quick: &Quick{}, Matrix: []Row{{Cells: []Cell{
		{Status: Exercised}, {Status: Exercised}, {Status: Exercised, OffPath: true}, {Status: NotApplicable, OffPath: true},
	}}}}
	r.Count()
	got := append(furtherCellLines(r), exercisedCellsText(r))
	want := []string{
		"other traffic, off the event's path: 1 of 1 cell exercised, 1 left out; they are not in the total above",
		"2 of 2 cells exercised in a quick run",
	}
	if !slices.Equal(got, want) || r.Points.Exercised != 3 {
		t.Errorf("got %q and %+v", got, r.Points)
	}
}
