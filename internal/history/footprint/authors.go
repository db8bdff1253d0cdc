package footprint

import (
	"slices"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// CountOfGuest is [Count] for a consumer that shares its process, so that [Commit.IsOwn] is only the best reading of the traffic.
// It counts again as if the consumer had made each commit that it may have made. An effect for which that matters is doubtful,
// unless the row holds a value that the footprint names.
func CountOfGuest(r Record, f manifest.Footprint) []Outcome {
	outcomes := Count(r, f)
	for i, wide := range Count(r.withOwnCommits(func(c Commit) bool { return c.IsOwn || c.IsOfHost && !c.Inserts(r.OrderTable) }), f) {
		outcomes[i] = outcomes[i].asFarAsConfirmedBy(wide)
	}
	return outcomes
}

// CountAmongRivals is [Count], but calls an effect missing or repeated only if it is so whoever has made the contested commits.
func CountAmongRivals(r Record, f manifest.Footprint) []Outcome {
	outcomes := Count(r, f)
	if !slices.ContainsFunc(r.Commits, func(c Commit) bool { return c.IsContested }) {
		return outcomes
	}
	most := Count(r.withOwnCommits(func(c Commit) bool { return c.IsOwn || c.IsContested }), f)
	least := Count(r.withOwnCommits(func(c Commit) bool { return c.IsOwn && !c.IsContested }), f)
	for i, o := range outcomes {
		wrong := slices.Concat(o.Missing, o.Repeated)
		isCertain := func(e manifest.Effect) bool {
			return slices.Contains(most[i].Missing, e) || slices.Contains(least[i].Repeated, e)
		}
		if len(wrong) > 0 && !slices.ContainsFunc(wrong, isCertain) {
			outcomes[i] = Outcome{EventID: o.EventID, Times: 1, Unattributed: wrong, Unkeyed: o.Unkeyed}
		}
	}
	return outcomes
}

func (r Record) withOwnCommits(isOwn func(Commit) bool) Record {
	r.Commits = slices.Clone(r.Commits)
	for i, c := range r.Commits {
		r.Commits[i].IsOwn = isOwn(c)
	}
	return r
}

func (o Outcome) asFarAsConfirmedBy(wide Outcome) Outcome {
	o.Unattributed = slices.Concat(
		lists.Keep(o.Missing, func(e manifest.Effect) bool { return wide.TimesOf(e) > 0 && e.Value == "" }),
		lists.Keep(wide.Repeated, func(e manifest.Effect) bool { return !slices.Contains(o.Repeated, e) }),
		lists.Keep(o.Missing, func(e manifest.Effect) bool { return slices.Contains(wide.Doubtful, e) }),
	)
	if o.Missing = lists.Keep(o.Missing, func(e manifest.Effect) bool { return slices.Contains(wide.Missing, e) }); len(o.Missing)+len(o.Doubtful) == 0 {
		o.Times = max(o.Times, 1)
	}
	if wide.Reverted == nil {
		o.Reverted = nil
	}
	return o
}
