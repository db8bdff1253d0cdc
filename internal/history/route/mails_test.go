package route

import (
	"slices"
	"testing"
)

func TestSubjectsLeaveOutWhatIsNewInEachTrial(t *testing.T) {
	r := Route{Outputs: []Output{{envelopes: []envelope{{subject: "481516 is your code"}, {subject: "234200 is your code"}, {subject: "Welcome, Ann"}, {}}}, {}}}
	if got, want := r.Subjects(), []string{"… is your code", "Welcome, Ann"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
