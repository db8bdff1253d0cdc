package e2e

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

const threeNamedOrders = "workload:\n  - place: {order: o1, customer: c1}\n  - place: {order: o2, customer: c1}\n  - place: {order: o3, customer: c1}\n"

const afterSecondCommit, beforeSecondCommit = `"commit" #2 unanswered`, `"commit" #2 before`

func threeOrdersWithKillAt(point string) string {
	return withFaults(threeNamedOrders, killAt("app.0/postgres "+point, "immediately"))
}

// The app is killed before it answers, so no answer names the row or the event of o2.
func TestOrdersThatNoAnswerNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, target, at string
		isCommitted      bool
		violated         []string
	}{
		{"its event is no ghost", "named-by-answer", afterSecondCommit, true, nil},
		{"it needs its event", "named-by-answer-saves-then-sends", afterSecondCommit, true, []string{properties.NoLostEvent}},
		{"an event without a row is a ghost", "named-by-answer-sends-then-saves", beforeSecondCommit, false, []string{properties.NoGhostEvent}},
	} {
		if leftToWhole(c.name, "it needs its event") {
			continue
		}
		t.Run(c.name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), variation(t, c.target))
			// An id without a row is traced to its order only if the fault-free run has no such id.
			faultFree, err := r.try(t.Context(), 0, parseScenario(t, threeNamedOrders))
			wantViolated(t, faultFree, err)
			r.Baselines.AddFaultFreeTrial(faultFree)
			v, err := r.recheck(t.Context(), 0, parseScenario(t, threeOrdersWithKillAt(c.at)))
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

// wantUnansweredOrderIsFound kills the app between the commit of o2 and its answer, and expects a pass.
func wantUnansweredOrderIsFound(t *testing.T, target targets.Target) {
	t.Helper()
	v, err := prepareRun(t, borrowSession(t), target).try(t.Context(), 0, parseScenario(t, threeOrdersWithKillAt(afterSecondCommit)))
	wantViolated(t, v, err)
	for order, want := range map[string]properties.Outcome{"o1": properties.OK, "o2": properties.Unknown, "o3": properties.OK} {
		if a := answerOf(v, order); a == nil || a.Outcome != want || (a.ID != "") != (want == properties.OK) {
			t.Errorf("%s was answered %+v, want %s", order, a, want)
		}
	}
}

// The setup places an order too. Neither its row nor its event may be taken for those of a later call.
func TestOrdersByGRPCAfterASetup(t *testing.T) {
	create := targets.Request{GRPC: "shop.Orders/Create", Proto: filepath.Join(t.TempDir(), "orders.proto"), Body: `{"quantity": 2}`}
	if err := os.WriteFile(create.Proto, []byte(ordersProto), 0o600); err != nil {
		t.Fatal(err)
	}
	target := cloneTarget(variation(t, "named-by-grpc-answer"))
	target.Setup = []targets.SetupStep{{Request: create}}
	create.ID = "body:$.id"
	target.App.Place, target.App.AbortBy = []targets.Request{create}, nil
	wantUnansweredOrderIsFound(t, target)
}
