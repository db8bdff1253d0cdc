package report

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/properties"
)

// SetUnjudgedProcesses notes in the result which of the target's processes its verdict leaves out.
func SetUnjudgedProcesses(r *Result, m manifest.Manifest, histories ...[]properties.Event) {
	r.NotStarted, r.UnjudgedSubscribers = m.NotStarted, nil
	for _, role := range []faults.Role{faults.App, faults.Relay} {
		// A route whose consumer in that process owes nothing says so itself.
		if getsEventIn(histories, role) && !getsEventIn(histories, manifest.GuestIn(role)) {
			r.UnjudgedSubscribers = append(r.UnjudgedSubscribers, string(role))
		}
	}
}

func getsEventIn(histories [][]properties.Event, role faults.Role) bool {
	isReceived := func(e properties.Event) bool { return deliversEventTo(e.Wire, role) }
	return slices.ContainsFunc(histories, func(h []properties.Event) bool { return slices.ContainsFunc(h, isReceived) })
}

func deliversEventTo(w *history.Wire, role faults.Role) bool {
	if w == nil || w.Order == "" {
		return false
	}
	kind := label.KindOf(w.Label)
	return kind.MayDeliver() && history.ProgramBehind(w) == role
}

// UnjudgedProcessLines returns a sentence for each process that was not started, or whose subscription was not judged.
func UnjudgedProcessLines(r Result) (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(r.NotStarted)) {
		if why := r.NotStarted[name]; why != "" {
			name += " (" + why + ")"
		}
		lines = append(lines, replaceControlChars("Not started: "+name+"."))
	}
	for _, role := range r.UnjudgedSubscribers {
		lines = append(lines, replaceControlChars("Not judged: what the "+role+" does with the events that it receives."))
	}
	return lines
}

// whyPassIsEmpty returns "" unless a property has passed with none of the user's code that could have broken it.
func (r Result) whyPassIsEmpty(p Property) string {
	hasKey := slices.ContainsFunc(r.Routes, func(x Route) bool { return x.Key == history.SureKey })
	hasRequest := slices.ContainsFunc(r.Routes, func(x Route) bool { return !x.IsTransaction && x.WhyUnjudged == "" })
	isAboutRequests := slices.Contains([]string{properties.OKMeansCommitted, properties.TakesOrders, properties.WritesSurviveBrokerOutages}, p.Name)
	switch {
	case p.Verdict != properties.Pass:
	case isAboutRequests && !hasRequest && slices.ContainsFunc(r.Routes, func(x Route) bool { return x.IsTransaction }):
		return "the service has got no request"
	case p.Name != properties.AppliedOnce, hasKey, !r.lacksOwnConsumer():
	case r.BuiltinConsumer:
		return "only outboxtest's own consumer has kept it"
	default:
		return "no route has an effect in a consumer"
	}
	return ""
}

// showVerdictOf is [Property.showVerdict] for one of the result's properties.
func (r Result) showVerdictOf(p Property, isPartial bool) shownVerdict {
	if why := r.whyPassIsEmpty(p); why != "" {
		return shownVerdict{"not tested", ": " + why, properties.UnknownResult}
	}
	return p.showVerdict(r.NoFaultInjected, isPartial)
}

func junitCasesForUnjudgedProcesses(r Result) (cases []junitCase) {
	for _, line := range UnjudgedProcessLines(r) {
		cases = append(cases, junitCase{Name: "every process", Skipped: newJUnitMessage("unknown", line)})
	}
	return cases
}

// lacksOwnConsumer reports whether no consumer of the user's could have broken applied-once.
func (r Result) lacksOwnConsumer() bool {
	isEffect := func(line string) bool {
		owed, _ := manifest.ParseOwed(line) // a run writes only valid lines
		_, isOfJob := manifest.EffectOfJob(line)
		return owed.Program != "" || isOfJob
	}
	hasOnlyRoutes := len(r.Routes) > 0 && len(r.Operations) == 0
	return r.BuiltinConsumer || hasOnlyRoutes && !slices.ContainsFunc(r.Routes, func(x Route) bool { return slices.ContainsFunc(x.Owes, isEffect) })
}
