package history

import (
	"slices"
	"testing"
)

func TestEachDueEventNeedsAnEventOfItsOwn(t *testing.T) {
	for _, c := range []struct{ due, found, want []string }{
		{[]string{"Paid"}, []string{"Paid"}, nil},
		{[]string{"Paid"}, []string{"Placed"}, []string{"Paid"}},
		{[]string{"Line", "Line"}, []string{"Line"}, []string{"Line"}},
		{[]string{AnyType, "Paid"}, []string{"Paid"}, []string{AnyType}},
		{[]string{AnyType, "Paid"}, []string{"Paid", "Billed"}, nil},
		{nil, []string{"Paid"}, nil},
	} {
		if got := (&Operation{Events: c.due}).MissingEvents(c.found); !slices.Equal(got, c.want) {
			t.Errorf("due %q, found %q: missing %q, want %q", c.due, c.found, got, c.want)
		}
	}
}
