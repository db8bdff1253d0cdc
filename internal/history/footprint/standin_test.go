package footprint

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
)

// recordsOfTwo reads steps like [recordOf]. Those that begin with "deputy" are the stand-in's.
func recordsOfTwo(text string) (own, standIn Record) {
	var ownSteps, otherSteps []string
	for step := range strings.SplitSeq(text, "; ") {
		step, isOfDeputy := strings.CutPrefix(step, "deputy ")
		seenByOther := "app " + step
		if strings.HasPrefix(step, "get ") {
			seenByOther = "ack"
		}
		if isOfDeputy {
			step, seenByOther = seenByOther, step
		}
		ownSteps, otherSteps = append(ownSteps, step), append(otherSteps, seenByOther)
	}
	return recordOf(ownSteps...), recordOf(otherSteps...)
}

func TestCountWithStandIns(t *testing.T) {
	const both = "insert notes ref=o1, insert bills ref=o1"
	f := footprintOf("insert notes", "insert bills")
	for _, c := range []struct{ name, steps, want string }{
		{"the same work", "deputy get 1; deputy " + both, "1"},
		{"other work", "deputy get 1; deputy insert others ref=o1", "0"},
		{"the rest of the work", "get 1; insert notes ref=o1; deputy get 1; deputy insert bills ref=o1", "1"},
		{"a duplicate that it ignores", "get 1; " + both + "; deputy get 1", "1"},
		{"a duplicate that it applies", "get 1; " + both + "; deputy get 1; deputy " + both, "2"},
		{"only a shared table", "get 1; " + both + "; deputy get 1; deputy insert notes ref=o1", "1"},
	} {
		own, standIn := recordsOfTwo(c.steps)
		if got := describe(Counter(Count).WithStandIns(own, map[faults.Role]Record{"deputy": standIn}, f)); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}

func TestAContestedCommitAccusesNoStandIn(t *testing.T) {
	for isContested, want := range map[bool]string{true: "1", false: "2"} {
		own, standIn := recordsOfTwo("get 1; insert notes ref=o1; deputy get 1; deputy insert notes ref=o1")
		own.Commits[1].IsContested = isContested
		if got := describe(Counter(CountAmongRivals).WithStandIns(own, map[faults.Role]Record{"deputy": standIn}, footprintOf("insert notes"))); got != want {
			t.Errorf("contested %v: got %s, want %s", isContested, got, want)
		}
	}
}
