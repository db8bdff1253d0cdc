package ledger

import "testing"

func TestARowNamesOneOfSeveralConsumers(t *testing.T) {
	both := []string{"billing", "kitchen"}
	for row, want := range map[string]string{
		`consumer[text]:'kitchen' event[text]:'e1'`:    "kitchen",
		`consumer[text]:'kitchenette'`:                 "",
		`kitchen[text]:'e1'`:                           "",
		`sender[text]:'billing' taker[text]:'kitchen'`: "",
	} {
		if got, alone := consumerNameInRow(row, both), consumerNameInRow(row, both[1:]); got != want || alone != "" {
			t.Errorf("%s names %q, want %q; and %q where there is one consumer", row, got, want, alone)
		}
	}
}
