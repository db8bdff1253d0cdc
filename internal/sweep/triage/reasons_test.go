package triage

import (
	"fmt"
	"slices"
	"testing"
)

func TestReasonsAreListedOnceAndCounted(t *testing.T) {
	var r Reasons
	if told := (*Reasons)(nil).Lines(); told != nil {
		t.Errorf("nothing was given, and it tells %q", told)
	}
	for _, run := range []string{"stepwise", "batch"} {
		for order := 1; order <= 3; order++ {
			r.Add(run+", no fault", fmt.Sprintf("o%d is missing", order))
		}
	}
	r.Add("", "the relay does not run")
	want := []string{
		"stepwise, no fault: o1 is missing (and 5 more like this, of other orders or trials)",
		"the relay does not run",
	}
	if got := r.Lines(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	for i := range 20 {
		r.Add("stepwise", "cause "+string(rune('a'+i)))
	}
	told := r.Lines()
	if len(told) != MaxReasons+1 || told[MaxReasons] != "and 12 more" {
		t.Errorf("%d reasons, the last is %q: what is cut must be counted", len(told), told[len(told)-1])
	}
}
