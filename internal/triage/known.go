package triage

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/plan"
	"github.com/outboxtest/outboxtest/internal/report"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// lookedInto is how many violations of a property, by faults on the same role, are
// replayed and shrunk. They are one bug as a rule, which shows at dozens of points, and
// a loss takes ten times the promise to prove each time.
const lookedInto = 5

// beyond is a violation that was seen and not looked into.
type beyond struct {
	kind string // of the point, without its occurrence
	told report.More
}

// Convicted reports whether a replay has reproduced a violation of a claimed
// property at the same kind of point, or one was seen there that is not looked into: a
// loss takes its time to be proven, and proving it once more shows nothing new.
func (f *Findings) Convicted(s scenario.Scenario) bool {
	kind := kindOfPoint(s)
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, x := range f.list {
		if f.claimed[x.property] && x.kind == kind && x.violation.Reproduced.Failed > 0 {
			return true
		}
	}
	for property, more := range f.more {
		if f.claimed[property] && slices.ContainsFunc(more, func(b beyond) bool { return b.kind == kind }) {
			return true
		}
	}
	return false
}

// kindOfPoint names a scenario's faults without their occurrence: the same
// statement of another order shows the same bug.
func kindOfPoint(s scenario.Scenario) string {
	all := s.AllFaults()
	if len(all) == 0 {
		return noFault
	}
	var kinds []string
	for _, f := range all {
		if f.Do == faults.Silence { // a client that lacks one timeout lacks most, and each proof takes over a minute
			kinds = append(kinds, fmt.Sprintf("%s %s/%s", f.Do, f.Target().Role, f.Target().Server))
			continue
		}
		f.Drop = nil
		kinds = append(kinds, plan.AtFirst(f).String())
	}
	return strings.Join(kinds, " and ")
}

// explains finds a violation of the property whose only fault, which brings it
// back every time, is among those of a random scenario.
func (f *Findings) explains(property string, s scenario.Scenario) *report.Violation {
	for _, fault := range s.AllFaults() {
		cause := causeOf(fault)
		for _, x := range f.list {
			if x.property == property && x.always() && cause != "" && x.cause == cause {
				return x.violation
			}
		}
	}
	return nil
}

// TryNew executes a scenario that was not executed yet. What it violates is proven, but
// where only properties are violated whose violations by such faults are not looked into
// any more: five proofs stand for them, and a loss is then taken for one much sooner.
func (q *Inquiry) TryNew(ctx context.Context, s scenario.Scenario, random bool) (Visit, error) {
	f := q.Findings
	expected := false
	f.lock(func() {
		expected = slices.ContainsFunc(f.order, func(property string) bool { return f.enough(property, s, random) })
	})
	if expected {
		v, err := q.Execute(ctx, s, trial.Manner{Again: true})
		known := len(Violated(v.Judgement)) > 0 || v.Judgement.Verdict == properties.Pass
		f.lock(func() {
			for _, p := range v.Judgement.Results {
				known = known && (len(p.Violations) == 0 || f.enough(p.Property, s, random))
			}
		})
		if err != nil || v.Trouble == nil && known {
			return v, err
		}
	}
	return q.Execute(ctx, s, trial.Manner{Suspect: expected})
}

// enough reports whether as many violations of the property as are looked into came back
// every time, of those that faults on the same role brought about: of the sweep's for a
// cell, and of the random scenarios' for one of them. What was enough stays so.
func (f *Findings) enough(property string, s scenario.Scenario, random bool) bool {
	return slices.ContainsFunc(struckRoles(s), func(role string) bool {
		n := 0
		for _, x := range f.list {
			if x.property == property && x.random == random && x.refined && x.always() && slices.Contains(x.struck, role) {
				n++
			}
		}
		return n >= lookedInto
	})
}

// beyond notes a violation that is not looked into, once for each kind of point.
func (f *Findings) beyond(property string, s scenario.Scenario, command string) {
	kind := kindOfPoint(s)
	if !slices.ContainsFunc(f.more[property], func(b beyond) bool { return b.kind == kind }) {
		f.more[property] = append(f.more[property], beyond{kind, report.More{Fault: faults.FormatFaults(s.AllFaults()), Command: command}})
	}
}

// struckRoles names the roles that the faults of a scenario strike, and the relay where there
// are segments: it is killed before one that places its orders in a batch.
func struckRoles(s scenario.Scenario) (list []string) {
	if len(s.Segments) > 0 {
		list = append(list, targets.RoleRelay)
	}
	for _, f := range s.AllFaults() {
		if f.Do != faults.Hold {
			list = append(list, f.Target().Role)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// causeOf names a fault without its occurrence, its replica and its restart;
// empty for one at a time on the clock.
func causeOf(f faults.Fault) string {
	if f.At == nil || f.Until != nil {
		return ""
	}
	return fmt.Sprintf("%s at %s/%s %q %s", f.Do, f.At.Link.Role, f.At.Link.Server, f.At.Label, f.At.Moment)
}

// Explain reports whether the first violation of each property in a chain was seen before at such a fault.
// That the property has failed is not enough: another bug may be the one that a list of known failures accepts.
func (f *Findings) Explain(chain Visit) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !slices.ContainsFunc(chain.Judgement.Results, func(p properties.Result) bool {
		if len(p.Violations) == 0 {
			return false
		}
		first := report.Sight(chain.faultsNear(p.Violations[0].Order), "")
		return !slices.ContainsFunc(f.seen[p.Property], func(s report.Seen) bool { return s.Fault == first.Fault })
	})
}
