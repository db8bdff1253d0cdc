package ledger

import (
	"strings"
	"testing"
	"time"
)

func TestARowGoesToTheCallThatCanHaveWrittenIt(t *testing.T) {
	type call struct {
		order      string // an order that begins with x is rolled back
		begin, end time.Duration
		id         string
	}
	for name, c := range map[string]struct {
		calls     []call
		hasFaults bool
		at        time.Duration
		want      Owner
	}{
		"the answer names it":            {calls: []call{{"o1", 1, 2, ""}, {"o2", 3, 5, "7"}}, at: 4, want: Owner{Order: "o2"}},
		"one call has no id":             {calls: []call{{"o1", 1, 3, ""}, {"o2", 4, 5, "8"}}, at: 2, want: Owner{Order: "o1"}},
		"the commit follows the call":    {calls: []call{{"o1", 1, 2, ""}, {"o2", 3, 5, "8"}}, at: 4, want: Owner{Order: "o1"}},
		"a later call is no candidate":   {calls: []call{{"o1", 1, 3, ""}, {"o2", 4, 5, ""}}, at: 2, want: Owner{Order: "o1"}},
		"an earlier call is less likely": {calls: []call{{"o1", 1, 2, ""}, {"o2", 3, 5, ""}}, at: 4, want: Owner{"o2", true}},
		"a call that is still running":   {calls: []call{{"o1", 1, 9, ""}, {"o2", 2, 3, ""}}, at: 4, want: Owner{"o1", true}},
		"a rollback is less likely":      {calls: []call{{"o1", 1, 5, ""}, {"x1", 2, 5, ""}}, at: 4, want: Owner{"o1", true}},
		"a rollback that has committed":  {calls: []call{{"x1", 2, 5, ""}}, at: 4, want: Owner{Order: "x1"}},
		"a row from before all calls":    {calls: []call{{"o1", 2, 3, ""}}, hasFaults: true, at: 1},
		"a row that nobody explains":     {calls: []call{{"o1", 1, 3, "8"}}, at: 2},
		"a repeat after a fault":         {calls: []call{{"o1", 1, 3, "8"}}, hasFaults: true, at: 2, want: Owner{Order: "o1"}},
	} {
		r := newOwnerRegister(c.hasFaults)
		for _, one := range c.calls {
			if err := r.BeginCall(one.order, strings.HasPrefix(one.order, "x"), one.begin)(one.id, one.end); err != nil {
				t.Fatal(err)
			}
		}
		got := r.Attribute("7", c.at)
		r.BeginCall("o9", false, 10)
		if later := r.Attribute("7", 11); got != c.want || later != got {
			t.Errorf("%s: the owner is %+v and later %+v, want %+v", name, got, later, c.want)
		}
	}
}

func TestTwoRowsGoToTwoCalls(t *testing.T) {
	r := newOwnerRegister(true)
	r.BeginCall("o1", false, 1)
	r.BeginCall("o2", false, 2)
	if a, b := r.Attribute("7", 3), r.Attribute("8", 4); a.Order == b.Order || !a.IsGuess || !b.IsGuess {
		t.Errorf("the owners are %+v and %+v", a, b)
	}
}

func TestAnAnswerConfirmsOrContradictsAnOwner(t *testing.T) {
	const id = "0f8fad5b-d9cb-469f-a165-70867728950e"
	r := newOwnerRegister(false)
	end := r.BeginCall("o1", false, 1)
	r.Attribute(id, 2)
	if err := end(strings.ToUpper(id), 3); err != nil || len(r.Owners()) != 1 {
		t.Errorf("a row that was read before its answer: %v, %v", err, r.Owners())
	}
	if err := r.BeginCall("o2", false, 4)(id, 5); err == nil || !strings.Contains(err.Error(), "already belongs to o1") {
		t.Errorf("an id that is given twice: %v", err)
	}
}
