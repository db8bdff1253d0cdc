package progress

import (
	"testing"

	"github.com/outboxtest/outboxtest/harness"
)

func TestAGroupIsShownAsOneTotal(t *testing.T) {
	var shown harness.Progress
	c := NewGroup(func(p harness.Progress) { shown = p }, 3)
	c.CallbackForTarget(0)(harness.Progress{Phase: "recording", Done: 1, Total: 6, Trials: 1})
	c.CallbackForTarget(2)(harness.Progress{Phase: "sweep", Done: 9, Total: 400, Trials: 15, Violations: 1, Undecided: 2})
	c.CallbackForTarget(0)(harness.Progress{Phase: "recording", Done: 2, Total: 6, Trials: 4, Violations: 1})
	if want := (harness.Progress{Phase: "tested", Total: 3, Trials: 19, Violations: 2, Undecided: 2}); shown != want {
		t.Errorf("got  %+v\nwant %+v", shown, want)
	}
	c.CountFinishedTarget()
	if want := (harness.Progress{Phase: "tested", Done: 1, Total: 3, Trials: 19, Violations: 2, Undecided: 2}); shown != want {
		t.Errorf("after one is tested: got  %+v\nwant %+v", shown, want)
	}
}
