package triage

import (
	"fmt"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
)

// Visit is one trial and its judgement.
type Visit struct {
	trial.Outcome
	Scenario  scenario.Scenario
	Judgement properties.Judgement
	// Random: the scenario was drawn, and may hold more than matters.
	Random bool
	// Trouble is what kept the trial from being carried out; nil as a rule.
	Trouble error
	// Misbehaved: the target was not what it must be, which the judgement tells.
	Misbehaved bool
}

// Fired reports whether every planned fault struck, in a trial that was carried
// out.
func (v Visit) Fired() bool { return v.Trouble == nil && v.Struck() == len(v.Scenario.AllFaults()) }

// Struck counts the planned faults that struck.
func (v Visit) Struck() int { return len(v.firedFaults()) }

// firedFaults are the places of those in the scenario, its segments one after another.
func (v Visit) firedFaults() map[int]bool {
	fired := map[int]bool{}
	for _, e := range v.History {
		if e.Fault != nil && e.Fault.What == "fired" {
			fired[e.Fault.Index] = true
		}
	}
	return fired
}

// Released reports whether every hold that struck was ended by its point, or by a lock.
func (v Visit) Released() bool {
	held := 0
	for _, e := range v.History {
		switch {
		case e.Fault == nil || e.Fault.Do != string(faults.Hold):
		case e.Fault.What == "fired":
			held++
		case e.Fault.What == "released" && e.Fault.Why == "":
			held--
		}
	}
	return held == 0
}

// WhyUnfired says what was seen in place of the faults that did not fire.
func (v Visit) WhyUnfired() string {
	if v.Trouble != nil {
		return strings.Join(v.Judgement.Why, "; ")
	}
	var why []string
	for _, e := range v.History {
		if e.Fault != nil && e.Fault.What == "not fired" {
			why = append(why, e.Fault.Why)
		}
		if e.Kind == properties.KindProblem {
			why = append(why, e.Problem)
		}
	}
	return strings.Join(why, "; ")
}

// Reasons are all the reasons for an unknown judgement.
func (v Visit) Reasons() []string {
	why := append([]string(nil), v.Judgement.Why...)
	for _, p := range v.Judgement.Results {
		if p.Verdict == properties.UnknownResult {
			why = append(why, p.Why...)
		}
	}
	return why
}

// Whence names a trial: its run and its last fault.
func Whence(where string, v Visit) string {
	all := v.Scenario.AllFaults()
	if len(all) == 0 {
		return where + ", no fault"
	}
	return fmt.Sprintf("%s: %s", where, all[len(all)-1])
}

// Violates reports whether a judgement has a violation of the property.
func Violates(j properties.Judgement, property string) bool {
	_, violated := ViolationOf(j, property, "")
	return violated
}

// ViolationOf is the violation of a property in a judgement, that of the order
// if there is one.
func ViolationOf(j properties.Judgement, property, order string) (found properties.Violation, ok bool) {
	for _, p := range j.Results {
		if p.Property != property {
			continue
		}
		for _, v := range p.Violations {
			if !ok || v.Order == order && found.Order != order {
				found, ok = v, true
			}
		}
	}
	return found, ok
}

// Violated lists the properties that a judgement has violations of, also those that the target does not claim.
func Violated(j properties.Judgement) (names []string) {
	for _, p := range j.Results {
		if len(p.Violations) > 0 {
			names = append(names, p.Property)
		}
	}
	return names
}
