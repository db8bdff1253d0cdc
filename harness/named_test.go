package harness

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
)

// The app is killed before it answers, so no answer names the row or the event of o2.
func TestOrdersThatNoAnswerNames(t *testing.T) {
	t.Parallel()
	const workload = "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n  - place: {order: o3, customer: c1}\n"
	const afterCommit, beforeCommit = `"commit" #2 after`, `"commit" #2 before`
	for _, c := range []struct {
		name, target, at string
		isCommitted      bool
		violated         []string
	}{
		{"its event is no ghost", "named-by-answer", afterCommit, true, nil},
		{"it needs its event", "named-by-answer-saves-then-sends", afterCommit, true, []string{properties.NoLostEvent}},
		{"an event without a row is a ghost", "named-by-answer-sends-then-saves", beforeCommit, false, []string{properties.NoGhostEvent}},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), variation(t, c.target))
			v, err := r.try(t.Context(), 0, parseScenario(t, workload+"faults:\n  - at: app.0/postgres "+c.at+"\n    do: kill\n    then: {restart: immediately}\n"))
			wantViolated(t, v, err, c.violated...)
			if a := answerOf(v, "o2"); a == nil || a.Outcome != properties.Unknown || a.ID != "" {
				t.Errorf("o2 was answered %+v, want unknown", a)
			}
			isCommitted := slices.ContainsFunc(v.History, func(e properties.Event) bool {
				return e.Ledger != nil && slices.Contains(e.Ledger.Committed, properties.Row{Order: "o2", ID: "3"})
			})
			if isCommitted != c.isCommitted {
				t.Errorf("the row 3 is read as that of o2: %v", isCommitted)
			}
		})
	}
}
