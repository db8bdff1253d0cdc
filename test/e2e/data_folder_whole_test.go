//go:build whole

package e2e

import (
	"testing"

	"github.com/outboxtest/outboxtest/targets"
)

// The commands are the checks: mkdir fails if an earlier trial's folder is still there.
func TestTheDataFolderLeadsFromTheSchemaThroughTheSetupToTheOrders(t *testing.T) {
	s, target := borrowSession(t), cloneTarget(variation(t, "named-by-answer"))
	target.Schema.Run = []string{"mkdir", "{{.Data}}/schema"}
	target.Setup = []targets.SetupStep{{Request: targets.Request{Run: []string{"mkdir", "{{.Data}}/schema/setup"}}}}
	const place = `test -d "$1/schema/setup" && curl --disable --silent --fail --noproxy '*' --data @- "http://127.0.0.1:$2/orders"`
	target.App.Place = []targets.Request{{Run: []string{"sh", "-c", place, "sh", "{{.Data}}", "{{.Port}}"}, Body: `{"quantity": 2}`, ID: "body:$.id"}}
	killed := withFaults(twoOrders, killAt(`app.0/postgres "insert orders" #1 unanswered`, "when backends are gone"))
	for _, text := range []string{oneOrder, killed} {
		for _, v := range runTrials(t, s, target, parseScenario(t, text), 2) {
			wantViolated(t, v, nil)
		}
	}

	target.Schema.Run = []string{"true"}
	_, err := prepareRun(t, s, target).try(t.Context(), 0, parseScenario(t, oneOrder))
	wantTargetError(t, err, "setup step 1 of 1 failed")
}
