package routes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/isolate"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// accountForPass alone decides whether the routes cover all that the requests have shown. Each commit and each output needs an owner:
// a route with a lesson, idle time, or a waiver. Anything else keeps the run from passing.
func (f *finder) accountForPass() {
	found := &f.found
	for _, name := range slices.Sorted(maps.Keys(f.run.Target.Routes)) {
		isFound := slices.ContainsFunc(found.Judged, func(r *trial.Route) bool { return r.Name == name }) ||
			slices.ContainsFunc(found.Unjudged, func(u sweep.UnjudgedRoute) bool { return u.Name == name })
		// A branch that has been fixed may now be just like another.
		isMerged := slices.ContainsFunc(f.lessons, func(l *lesson) bool {
			return l.judged != nil && l.Name == baseName(name) && l.doesAllOf(f.run.Target.Routes[name])
		})
		isAccountedFor := isFound || isMerged || f.wasRenamed(name)
		if !isAccountedFor && isTested(manifest.EntryOfRoute(f.run.Target.Manifest, name)) {
			f.noteMissingRoute(name)
			found.Unjudged = append(found.Unjudged, sweep.UnjudgedRoute{Name: name, Why: f.whyMissing(name)})
		}
	}
	f.accountForTests()
	found.Doubts = append(found.Doubts, f.doubtsAboutPass()...)
	for _, name := range f.crowdedNames {
		found.Doubts = append(found.Doubts, describeCrowded(name))
	}
	for _, kind := range f.unexplained() {
		found.Doubts = append(found.Doubts, fmt.Sprintf("%q came during your requests, and from none of them when it was sent again alone, so it is not tested; "+
			"if it may get lost, list it under requests.waives", kind))
	}
	if len(found.Judged)+len(found.Unjudged) == 0 && manifest.HasOnlyRoutes(f.run.Target.Manifest) {
		found.Doubts = append(found.Doubts, "no request has led to a message, a call or a mail that can be judged")
		if why := f.tests.WhyUnusable(); why != "" && f.run.Target.Requests.Servers.AreOwn() {
			found.Doubts = append(found.Doubts, why)
		}
		for _, name := range slices.Sorted(maps.Keys(f.failureByName)) {
			found.Doubts = append(found.Doubts, name+" has failed"+f.failureByName[name])
		}
	}
}

// doubtsAboutPass returns the reasons for which the requests may not have shown all that any route does.
func (f *finder) doubtsAboutPass() (doubts []string) {
	if f.commandFailure != "" {
		doubts = append(doubts, "the tests may not have reached every route, because "+f.commandFailure)
	}
	for _, a := range f.attempts {
		if doubt := doubtAbout(a, f.run.Target.Manifest); doubt != "" {
			doubts = lists.AppendNew(doubts, fmt.Sprintf("%s; if it sends nothing that matters, list '%s' under requests.waives", doubt, a.Addr()))
		}
	}
	return doubts
}

// doubtAbout returns "" unless what follows from the connection is not tested.
func doubtAbout(a isolate.Attempt, m manifest.Manifest) string {
	// The recording of init may have got that destination after a refusal.
	isServed := slices.ContainsFunc(manifest.DestinationNames(m), func(name string) bool { return m.Destinations[name].Address == a.Addr() })
	isAtApp := a.Host == "localhost" && a.Port == cmp.Or(m.Requests.Port, m.App.Port)
	switch {
	case slices.Contains(m.Requests.Waives, a.Addr()):
	case isAtApp && a.Role == manifest.RoleRelay:
		return fmt.Sprintf("the relay calls the app at %s, where a stub answers it, so what the app does for those calls is not tested", a.Addr())
	case isolate.MayMissDestination(a) && !isolate.AsksAboutMachine(a) && !isServed:
		return fmt.Sprintf("%s dialed %s (%s) after your requests began, and the manifest has no server there, so what it sends is not tested; "+
			"add it under destinations, or run init again with --force", a.Role, a.Addr(), a.Protocol)
	}
	return ""
}

func describeCrowded(name string) string {
	return fmt.Sprintf("%s commits in more ways than the %d that are tested; give each part of your tests a manifest of its own", name, maxSamples)
}

// unexplained returns the messages and the effects of the pass that no lesson has shown, and that the manifest does not waive.
func (f *finder) unexplained() []string {
	var lessons []route.Activity
	for _, l := range f.lessons {
		lessons = append(lessons, l.Activity)
	}
	return slices.DeleteFunc(f.background.Unexplained(f.whole, lessons), f.isWaivedEverywhere)
}

func isTested(entry manifest.Route) bool {
	isJudged := func(line string) bool { return !entry.IsWaived(line) }
	isResent := slices.ContainsFunc(entry.Once, isJudged) && !entry.IsTurnedOff() && entry.Key != manifest.NoKey
	return slices.ContainsFunc(entry.Owes, isJudged) || isResent
}

func (f *finder) whyMissing(name string) string {
	if slices.Contains(f.found.Silent, name) {
		return "it no longer has a key, or any effect of its key once"
	}
	return "no such request has worked" + f.failureByName[baseName(name)]
}

// accountForChosen is [finder.accountForPass] for a run with the option Route, which misses no other route. Only the requests can tell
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
	found.Doubts = append(found.Doubts, f.doubtsAboutPass()...)
	if slices.Contains(f.crowdedNames, baseName(name)) {
		found.Doubts = append(found.Doubts, describeCrowded(baseName(name)))
	}
	return nil
}
