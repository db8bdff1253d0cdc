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

// The trial inherits the first run, so its fault meets the same run as after a boot.
func TestAScheduledRelayRunsInTheStandingSystem(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		form, bug, fault string
		want             []string
	}{
		"a command":                   {form: "command", fault: faultAt(`relay.0/postgres "connect" #2 after`, "kill")},
		"a request":                   {form: "request", fault: faultAt(`app.0/broker "publish" #1 after`, "cut")},
		"a command whose claim stays": {"command", "claim-for-ever", faultAt(`relay.0/broker "publish" #1 before`, "kill"), []string{properties.NoLostEvent}},
	} {
		t.Run(name, func(t *testing.T) {
			r := prepareRun(t, borrowSession(t), scheduledRelay(t, c.form, c.bug))
			v := executeAfterAnotherCell(t, r, withFaults(oneOrder, c.fault))
			if wantViolated(t, v, nil, c.want...); v.IsFromStandingSystem != (c.want == nil) {
				t.Errorf("the trial that counts ran in the standing system: %t", v.IsFromStandingSystem)
			}
			if count := runsBeforeFault(v.History); count != 2 {
				t.Errorf("the fault came in run %d", count)
			}
		})
	}
}

// runsBeforeFault counts the runs of a scheduled relay that have begun before the first fault.
func runsBeforeFault(h []history.Event) (count int) {
	for _, e := range h[:slices.IndexFunc(h, func(e history.Event) bool { return e.Fault != nil })] {
		if e.Run != nil && e.Run.What == history.RunBegan {
			count++
		}
	}
	return count
}
