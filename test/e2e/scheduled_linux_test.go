package e2e

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// scheduledRelay returns the example in the form "command" or "request".
func scheduledRelay(t *testing.T, form, bug string) targets.Target {
	t.Helper()
	target, err := targets.Load("../../docs/examples/scheduled/" + form + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	if target.Relay.InApp {
		target.App.Env["BUG"] = bug
	} else {
		target.Relay.Env["BUG"] = bug
	}
	return target
}

func TestSmokeALaterRunSendsWhatAKilledRunHadClaimed(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		form, bug, instance string
		want                []string
	}{
		"a command whose claim ends":  {form: "command", instance: "relay.0"},
		"a request whose claim ends":  {form: "request", instance: "app.0"},
		"a command whose claim stays": {"command", "claim-for-ever", "relay.0", []string{properties.NoLostEvent}},
	} {
		t.Run(name, func(t *testing.T) {
			sc := parseScenario(t, placeOneOrder+`faults: [{at: '`+c.instance+`/broker "publish" #1 before', do: kill}]`)
			v, err := prepareRun(t, borrowSession(t), scheduledRelay(t, c.form, c.bug)).recheck(t.Context(), 0, sc)
			wantViolated(t, v, err, c.want...)
			if !slices.ContainsFunc(v.History, func(e history.Event) bool { return e.Run != nil && e.Run.What == history.RunKilled }) {
				t.Error("no run was killed")
			}
		})
	}
}
