package harness

import (
	"slices"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

func TestASilenceThatIsAskedForByNameIsClaimed(t *testing.T) {
	with := func(do faults.Kind) scenario.Scenario { return scenario.Scenario{Faults: []faults.Fault{{Do: do}}} }
	for name, c := range map[string]struct {
		options  Options
		scenario scenario.Scenario
		want     bool
	}{
		"a default sweep":               {},
		"a sweep of kills":              {options: Options{Faults: []faults.Kind{faults.Kill}}},
		"a sweep that lists silence":    {options: Options{Faults: []faults.Kind{faults.Kill, faults.Silence}}, want: true},
		"a replay of a cut":             {scenario: with(faults.Cut)},
		"a replay of a silence":         {scenario: with(faults.Silence), want: true},
		"a replay that allows warnings": {options: Options{AllowWarnings: true}, scenario: with(faults.Silence)},
	} {
		if claims := c.options.claimsFor(targets.Target{}, c.scenario); slices.Contains(claims, properties.SurvivesSilentConnections) != c.want {
			t.Errorf("%s is judged by the claims %v", name, claims)
		}
	}
}
