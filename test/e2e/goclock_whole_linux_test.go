//go:build whole

package e2e

import (
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func slowGoRelay(t *testing.T, file string) targets.Target {
	t.Helper()
	target, err := targets.Load("testdata/slowgo/" + file)
	if err != nil {
		t.Fatal(err)
	}
	return target
}

func TestAGoRelayFollowsTheClock(t *testing.T) {
	t.Parallel()
	const outage = `faults: [{at: 'relay.0/broker "publish" #1 before', do: cut, for: 6m}]`
	goRun, refusesLinkStep := slowGoRelay(t, "manifest.yaml"), slowGoRelay(t, "manifest.yaml")
	goRun.Build, goRun.Relay.Start = nil, []string{"go", "run", "."}
	refusesLinkStep.Build = []targets.Command{{Run: []string{"sh", "-c", "! go env GOFLAGS | grep -q toolexec && go build -o bin/plain ."}}}
	refusesLinkStep.Relay.Start = []string{"bin/plain"}
	for name, c := range map[string]struct {
		target          targets.Target
		faults, whyReal string
		violated        []string
	}{
		"it retries for ever":                {target: slowGoRelay(t, "manifest.yaml"), faults: outage},
		"it gives up":                        {target: slowGoRelay(t, "gives-up.yaml"), faults: outage, violated: []string{properties.NoLostEvent}},
		"it starts with go run":              {target: goRun, faults: outage},
		"its build fails with the link step": {target: refusesLinkStep, whyReal: "no build step has put on the clock"},
	} {
		t.Run(name, func(t *testing.T) {
			s := borrowSession(t)
			if err := serversOf(s).Build(t.Context(), c.target, nil); err != nil {
				t.Fatal(err)
			}
			r := prepareRun(t, s, c.target)
			v, err := r.try(t.Context(), 0, parseScenario(t, placeOneOrder+c.faults))
			wantViolated(t, v, err, c.violated...)
			if clock := r.Result().Clock; (clock.WhyReal == "") != (c.whyReal == "") || !strings.Contains(clock.WhyReal, c.whyReal) {
				t.Error(clock.Describe())
			}
		})
	}
}
