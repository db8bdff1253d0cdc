package triage

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/properties"
)

// signature says which violations of a property count as the same one. The variants of incidents are told apart by
// their names, because many of them differ in their workload and have no fault.
func (t Trial) signature() string {
	if t.Variant != "" {
		return report.FaultOfVariant(t.Variant)
	}
	return faultSignature(t.Scenario)
}

// reportedName returns the name under which the violations of a property are reported.
func (t Trial) reportedName(p properties.Result) string {
	if t.WarnsUnless != "" && p.Claimed {
		return t.WarnsUnless
	}
	return p.Property
}

// reportedJudgement returns the judgement as it counts for the run. If the trial depends on a claim that the target does
// not make, nothing in it changes the run's verdict, and its violations are one warning under the name of that claim.
func (t Trial) reportedJudgement() properties.Judgement {
	j := t.Judgement
	if t.WarnsUnless == "" {
		return j
	}
	results := slices.DeleteFunc(slices.Clone(j.Results), func(p properties.Result) bool { return p.Claimed })
	if j.Verdict == properties.Fail {
		results = append(results, properties.Result{Property: t.WarnsUnless, Verdict: properties.Fail, Warning: true})
	}
	return properties.Judgement{Verdict: properties.Pass, Results: results, Caveat: j.Caveat}
}

// FirstReasons returns the first few different reasons for a trial's unknown verdict, on one line. A trial with
// thousands of orders may have a reason for each of them.
func FirstReasons(t Trial) string {
	const shown = 3
	var reasons Reasons
	for _, p := range t.Judgement.Results {
		if p.Claimed {
			reasons.Add("", p.Why...)
		}
	}
	reasons.Add("", t.Judgement.Why...) // these come last, because an empty ledger only follows from the others
	lines := reasons.Lines()
	return strings.Join(lines[:min(shown, len(lines))], "; ")
}
