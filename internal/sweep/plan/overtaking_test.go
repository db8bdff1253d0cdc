package plan

import "testing"

func TestAnOperationThatNeedsAWaitingEventFollowsItsOrderAtOnce(t *testing.T) {
	for _, overtakes := range []bool{false, true} {
		s := TargetShape{CanRunTwoApps: true, Operations: []OperationShape{{Name: "stop", Before: []string{"place"}, Overtakes: overtakes}}}
		segments := operationRacesRun(s).Scenario.All()
		meetings := segments[len(segments)-2].Workload
		for i, step := range meetings {
			if follows := i > 0 && meetings[i-1].Subject() == step.Subject(); step.Place == nil && follows != overtakes {
				t.Errorf("overtakes is %v, and step %d follows its order: %v", overtakes, i, follows)
			}
		}
	}
}
