package routes

import (
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/internal/sweep"
)

// accountForChosen is [finder.addMissing] for a run with the option Route, which misses no other route. Only the requests can tell
// that a name is wrong, because a new route is not in the manifest yet.
func (f *finder) accountForChosen(name string) error {
	found := &f.found
	switch {
	case len(found.Judged)+len(found.Unjudged) > 0:
	case isTested(f.run.Target.Routes[name]), f.failureByName[name] != "" && len(f.lessons) == 0:
		found.Unjudged = []sweep.UnjudgedRoute{{Name: name, Why: f.whyMissing(name)}}
	case len(found.Notes) > 0:
		return sweep.InputErrorf("--route: %s", found.Notes[0])
	case slices.Contains(f.playedNames, name):
		return sweep.InputErrorf("--route: %s has led to no message, call or mail, so it has nothing to test", name)
	default:
		names := slices.AppendSeq(slices.Clone(f.playedNames), maps.Keys(f.run.Target.Routes))
		slices.Sort(names)
		return sweep.InputErrorf("--route: no request of the manifest has the route %q; %s", name, yamlfile.SuggestName(name, slices.Compact(names)))
	}
	found.Notes = append(found.Notes, f.notes...)
	return nil
}
