package report

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/shellwords"
	"github.com/outboxtest/outboxtest/properties"
)

// testedLines says what a pass stands for.
func (r Result) testedLines() []string {
	if r.Verdict != properties.Pass {
		return nil
	}
	var held, operations, kinds []string
	for _, p := range r.Properties {
		if isTested := !p.Untested && r.whyPassIsEmpty(p) == ""; isTested && p.Claimed && p.Verdict == properties.Pass {
			held = append(held, p.Name)
		}
	}
	for _, o := range r.Operations {
		if !o.IsUntested {
			operations = append(operations, o.describe())
		}
	}
	r.Explored = nil // the kinds of random faults are not recorded
	for _, k := range faults.Kinds() {
		if r.mayHaveInjected(k.Kind) {
			kinds = append(kinds, string(k.Kind))
		}
	}
	if r.NoFaultInjected {
		kinds = []string{"none"}
	}
	return slices.Concat(labelled("held", strings.Join(held, ", ")), labelled("called", strings.Join(operations, ", ")), labelled("faults", strings.Join(kinds, ", ")))
}

// incidentStatusLines names the incidents of each status on one line. Those that did not apply count as not tested.
func (r Result) incidentStatusLines() (lines []string) {
	for _, status := range variantStatusesWorstFirst() {
		var names []string
		for _, in := range r.Incidents {
			if in.Status == status && status != VariantNotApplicable {
				names = append(names, in.Name)
			}
		}
		if len(names) > 0 {
			lines = append(lines, hangingLines("  "+status.shown().Word+": ", strings.Join(names, ", "))...)
		}
	}
	return lines
}

func (r Result) whyNoConsumerIsJudged() string {
	if !r.BuiltinConsumer && slices.ContainsFunc(r.Hops, func(h Hop) bool { return h.Process.Base() == faults.Consumer }) {
		return "because no route owes an effect of theirs"
	}
	return "which init --force --consumer COMMAND adds"
}

// untestedLines says what the run has left out. A pass lists it, because there it is all that the user has to weigh.
func (r Result) untestedLines() []string {
	parts := slices.Concat(r.untestedParts(), r.untestedFaults(), r.untestedIncidents())
	if r.Verdict != properties.Pass {
		if len(parts) == 0 {
			return nil
		}
		return Wrap("", "Not tested: "+strings.Join(parts, "; ")+".")
	}
	sendsNothing := len(r.Routes) > 0 && len(r.Operations) == 0 && !slices.ContainsFunc(r.Routes, func(x Route) bool { return len(x.Owes) > 0 })
	if r.lacksOwnConsumer() && !sendsNothing {
		parts = slices.Insert(parts, 0, "applied-once in your consumers, "+r.whyNoConsumerIsJudged())
	}
	if len(r.SilentRoutes) > 0 || slices.ContainsFunc(r.Routes, func(x Route) bool { return !x.Key.IsSent() && !x.IsTransaction }) {
		parts = append(parts, "the retry of a request without a key, which may do its work twice")
	}
	if r.Events > 1 {
		parts = append(parts, "the loss of one of an order's events, because their number varies (event.when checks one kind)")
	}
	lines := []string{"A pass is no proof. Not tested:"}
	for _, part := range append(parts, "requests that the manifest does not name") {
		lines = append(lines, hangingLines("  - ", part)...)
	}
	return lines
}

// untestedParts names the routes, operations, claims and services that the run has not tested.
func (r Result) untestedParts() (parts []string) {
	if r.OnlyRoute != "" {
		parts = append(parts, "all routes but "+r.OnlyRoute+", because of --route")
	}
	for _, o := range r.Operations {
		if o.IsUntested {
			parts = append(parts, "the operation "+o.Name)
		}
	}
	for _, p := range r.Properties {
		if p.Claimed && p.Untested {
			parts = append(parts, p.Name+", because "+whyUntested(p.Name))
		}
	}
	if len(r.Services) > 0 {
		parts = append(parts, "faults in the side services ("+strings.Join(r.Services, ", ")+")")
	}
	return parts
}

func (r Result) untestedFaults() (parts []string) {
	switch {
	case r.NoFaultInjected && slices.ContainsFunc(Bugs(r), func(b Bug) bool { return b.Property.Claimed && b.Fault == "" }):
		return []string{"any fault, because it fails without one"}
	case len(r.gapLines(ReasonStopped)) > 0:
		return []string{"the remaining faults, because " + ReasonStopped}
	}
	if LongOutageLine(r) != "" {
		parts = append(parts, "an outage of 40 minutes, because the clock could not skip")
	}
	if r.Quick != nil {
		parts = append(parts, "what --quick leaves out, such as silent connections, pauses and most outages")
	}
	if r.Only != "" {
		parts = append(parts, "faults at points without "+shellwords.Join(r.Only))
	}
	if r.shardOrDefault().Of > 1 {
		parts = append(parts, "the faults of the other shards")
	}
	return parts
}

func (r Result) untestedIncidents() (parts []string) {
	unjudged := 0
	for _, in := range r.Incidents {
		if in.Status == VariantNotApplicable && len(in.Variants) > 0 {
			parts = append(parts, "the incident "+in.Name+" ("+in.Variants[0].Reason+")")
			continue
		}
		for _, v := range in.Variants {
			if v.Status == VariantNotApplicable || v.Status == VariantUnknown {
				unjudged++
			} else if v.SmallerBacklog > 0 {
				parts = append(parts, "more than "+lists.Count(v.SmallerBacklog, "order")+" in "+v.Name+", because the target would need too long for them")
			}
		}
	}
	if unjudged > 0 {
		parts = append(parts, lists.Count(unjudged, "variant")+" that did not apply or had no verdict")
	}
	return parts
}
