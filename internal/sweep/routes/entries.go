package routes

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/sweep/session"
)

// Learn finds the routes of a built target outside of a run. It leaves its first jobs standing, so that the next run may get them.
// If that run is a quick one, it may also get [sweep.Routes.LearnRest]. The function onProgress may be nil.
func Learn(ctx context.Context, s *session.Session, t manifest.Target, precedesQuickRun bool, onProgress func(sweep.Progress)) (found sweep.Routes, _ error) {
	o := sweep.Options{Quick: precedesQuickRun, Progress: onProgress, Secrets: s.SecretsOf(t), Log: cmp.Or(s.Options.Stack.Log, slog.New(slog.DiscardHandler))}
	t, _, err := OfOrder(t)
	if err != nil {
		return sweep.Routes{}, err
	}
	r, err := s.NewRun(ctx, t, o, time.Now())
	if err != nil {
		return sweep.Routes{}, err
	}
	if found, err = find(ctx, s, r, scenario.Scenario{}); err == nil {
		r.Pool.Jobs = nil
	}
	return found, errors.Join(err, r.Pool.StopAddedJobs())
}

// Known returns the source of routes that have been learned already.
func Known(found sweep.Routes) sweep.RouteSource {
	return func(context.Context, *sweep.Run, scenario.Scenario) (sweep.Routes, error) { return found, nil }
}

// Entries returns the value of the manifest's key routes. It has no key decides, which would overrule what a later version of the
// service does.
func Entries(found sweep.Routes) map[string]manifest.Route {
	entries := map[string]manifest.Route{}
	for _, r := range found.Judged {
		entry := r.Entry()
		entry.Decides, entry.Owes = nil, lists.Keep(entry.Owes, func(line string) bool { return !slices.Contains(r.LostLines, line) })
		if len(route.LinesOf(entry)) > 0 {
			entries[r.Name] = entry
		}
	}
	return entries
}

// Merge adds the routes and the outputs that the listed entries lack, and do not waive. An entry that owes nothing stays so, and nothing is taken away.
func Merge(listed, seen map[string]manifest.Route) (merged map[string]manifest.Route, hasGrown bool) {
	merged = maps.Clone(seen)
	for name, entry := range listed {
		for _, line := range seen[name].Owes {
			isNew := !slices.Contains(entry.Owes, line) && !entry.IsWaived(line)
			if isNew && len(entry.Owes) > 0 && manifest.OwesJobs(entry) == manifest.OwesJobs(seen[name]) {
				entry.Owes, hasGrown = append(slices.Clip(entry.Owes), line), true
			}
		}
		if entry.Key == "" && entry.Once == nil && len(entry.Owes) > 0 {
			entry.Key, entry.Once = seen[name].Key, seen[name].Once
			hasGrown = hasGrown || entry.Once != nil
		}
		merged[name] = entry
	}
	return merged, hasGrown || len(merged) > len(listed)
}
