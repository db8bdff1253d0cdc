package report

import (
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/properties"
)

// faultsThatTest returns the kinds of fault without which a property cannot be violated, and a clause that says that none
// of them fired. Most properties can be violated in any trial, and have no such kinds.
func faultsThatTest(property string) (kinds []faults.Kind, noneFired string) {
	switch property {
	case properties.SurvivesSilentConnections:
		return []faults.Kind{faults.Silence}, "no connection went silent"
	case properties.WritesSurviveBrokerOutages:
		return faults.KindsWhere(func(t faults.Traits) bool { return t.ActsOn == faults.ALink && !t.OnlyReorders && !t.NeedsRefusal }), "no link was broken"
	}
	return nil, ""
}

// whyUntested returns the reason for [Property.Untested].
func whyUntested(property string) string {
	_, noneFired := faultsThatTest(property)
	return noneFired
}

// lacksItsFaults reports whether a property passed only because none of the faults that it is about was injected.
func (p Property) lacksItsFaults(wasInjected func(faults.Kind) bool) bool {
	kinds, _ := faultsThatTest(p.Name)
	return p.Verdict == properties.Pass && len(kinds) > 0 && !slices.ContainsFunc(kinds, wasInjected)
}

// mayHaveInjected reports whether a fault of this kind fired in a cell, or may have fired in a random scenario.
func (r Result) mayHaveInjected(kind faults.Kind) bool {
	if r.Explored != nil && r.Explored.Struck > 0 && kind.Traits().Random {
		return true
	}
	if slices.ContainsFunc(r.variants(), func(v Variant) bool {
		return v.cellStatus() == Exercised && strings.Contains("; then "+v.Fault, "; then "+string(kind)+" ")
	}) {
		return true
	}
	return slices.ContainsFunc(r.Matrix, func(row Row) bool {
		return slices.ContainsFunc(row.Cells, func(c Cell) bool {
			action, _, _ := strings.Cut(c.Fault, ",")
			return (c.Status == Exercised || c.Status == Violated) && strings.HasPrefix(action+" ", string(kind)+" ")
		})
	})
}
