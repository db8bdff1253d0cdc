package sweep

import (
	"slices"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

func TestWhenRelaysCompete(t *testing.T) {
	twoOwners := answer{judgement: properties.Judgement{Verdict: properties.Fail, Results: []properties.Result{
		{Property: properties.AppliedOnce, Claimed: true, Verdict: properties.Fail, Violations: []properties.Violation{{Order: "o2"}}},
		{Property: properties.OneOwner, Warning: true, Verdict: properties.Fail, Violations: []properties.Violation{{Order: "o2"}}},
	}}}
	for name, c := range map[string]struct {
		change          func(*Run)
		answer          answer
		relays          int // 0 if there is no contest
		verdict         properties.Verdict
		isNoted, isSeen bool
	}{
		"a whole sweep":            {relays: 3},
		"a quick run":              {change: func(r *Run) { r.Options.Quick = true }, relays: 2},
		"only some points":         {change: func(r *Run) { r.Options.PointFilter = "publish" }},
		"a quick run with a claim": {change: func(r *Run) { r.Options.Quick, r.Target.Claims = true, []string{properties.OneOwner} }, relays: 3},
		"a relay that is alone":    {change: func(r *Run) { r.Target.Limits.Replicas, r.Target.Relay.Replicas = 1, 1 }},
		"a third relay cannot run": {answer: answer{err: &trial.TargetError{What: "the port is in use"}}, relays: 3, isNoted: true},
		"a mere try finds bugs":    {answer: twoOwners, relays: 3, isSeen: true},
		"two are usual, and quick": {change: func(r *Run) { r.Options.Quick = true }, answer: twoOwners, relays: 2, verdict: properties.Fail, isSeen: true},
		"three relays are usual":   {change: func(r *Run) { r.Target.Relay.Replicas = 3 }, answer: twoOwners, relays: 3, verdict: properties.Fail, isSeen: true},
	} {
		t.Run(name, func(t *testing.T) {
			r, job := newThreeOrderRun(t, "polling", 2)
			r.Options.Faults = []faults.Kind{faults.Kill} // few cells are enough
			if c.change != nil {
				c.change(r)
			}
			relays, others := 0, job.answer
			job.answer = func(asked call) answer {
				if asked.scenario.Replicas < 2 {
					return others(asked)
				}
				relays = asked.scenario.Replicas
				return c.answer
			}
			result := execute(t, r)
			isNoted := slices.ContainsFunc(result.Notes, func(n properties.Note) bool { return strings.Contains(n.Text, "one-owner was not tested") })
			isSeen := false
			for _, p := range result.Properties {
				isSeen = isSeen || p.Name == properties.OneOwner && len(p.Violations) > 0
			}
			if relays != c.relays || (result.Verdict == properties.Fail) != (c.verdict == properties.Fail) || isNoted != c.isNoted || isSeen != c.isSeen {
				t.Errorf("%d relays competed, and the verdict is %s; a note: %t, a violation of one-owner: %t", relays, result.Verdict, isNoted, isSeen)
			}
		})
	}
}
