package scenario

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

const withOperations = `version: 1
target: shop
workload:
  - place: {order: o1}
  - place: {order: o2, operation: import}
  - do: {operation: pay, order: o1}
segments:
  - pace: burst
    workload:
      - race: [{do: {operation: pay, order: o2}}, {do: {operation: cancel, order: o2}}]
        hold: commit
`

func TestOperationsRoundTrip(t *testing.T) {
	s, err := Parse([]byte(withOperations))
	if err != nil {
		t.Fatal(err)
	}
	text, err := Format(s)
	if err != nil {
		t.Fatal(err)
	}
	if again, err := Parse(text); err != nil || !reflect.DeepEqual(s, again) {
		t.Errorf("%v\n%s", err, text)
	}
	if got := s.Operations(); !slices.Equal(got, []string{"cancel", "import", "pay"}) || !s.Races() {
		t.Errorf("the operations are %q, and races is %t", got, s.Races())
	}
}

func TestAWrongOperationIsRefusedWithItsFix(t *testing.T) {
	for _, c := range []struct{ was, is, want string }{
		{"pay, order: o1", "pay, order: o9", "place it first"},
		{"pay, order: o1", "'p y', order: o1", "is not the name of an operation"},
		{"cancel, order: o2", "cancel, order: o1", "two steps on one order"},
		{"hold: commit", "hold: answer", "read, write or commit"},
		{"place: {order: o1}", "place: {order: o1, poison: true}", "use another order"},
		{"place: {order: o2,", "abort: {order: o2,", "only place can be rolled back"},
	} {
		if _, err := Parse([]byte(strings.Replace(withOperations, c.was, c.is, 1))); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.is, err, c.want)
		}
	}
}
