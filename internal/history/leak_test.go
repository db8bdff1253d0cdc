package history

import "testing"

func TestAFaultThatHasLeakedHasMissed(t *testing.T) {
	fired := &Fault{What: FaultFired, Do: "cut", Text: "the cut"}
	events := []Event{{Fault: fired}, {Fault: &Fault{What: FaultHealed}}, {Fault: &Fault{What: FaultNotFired, Why: "it leaked"}}}
	if why := NewView(events[:2]).WhyFaultMissed(fired); why != "" {
		t.Errorf("a fault that held has missed: %s", why)
	}
	v := NewView(events)
	if why := v.WhyFaultMissed(fired); why != "the cut did not fire as named: it leaked" {
		t.Errorf("the reason is %q", why)
	}
	if len(v.FiredFaults) != 1 {
		t.Error("the rules would judge the trial as one that nothing has disturbed")
	}
}
