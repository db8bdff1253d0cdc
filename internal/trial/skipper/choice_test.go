package skipper

import (
	"slices"
	"testing"
)

func TestTheFirstReasonForTheRealClockIsToldAtOnce(t *testing.T) {
	var told []string
	c := &Choice{Tell: func(text string) { told = append(told, text) }}
	if c.UseRealClock(""); told != nil {
		t.Errorf("a clock that skips has told %q", told)
	}
	c.UseRealClock("relay is a static binary")
	c.UseRealClock("a part of the target runs in a container")
	if want := []string{"the clock stays real, because relay is a static binary"}; !slices.Equal(told, want) {
		t.Errorf("told %q, want %q", told, want)
	}
}
