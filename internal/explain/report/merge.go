package report

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/outboxtest/outboxtest/internal/spec/databases"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/properties"
)

// Merge combines the results of one run's shards: their matrices, violations and counts. The argument from holds a
// name for each part, such as its file name, for use in messages.
//
// Merge returns an error if the parts have different targets or different numbers of shards. The verdict is
// unknown if a shard is missing, is given twice or does not match the other shards. The result then gives the
// reason.
func Merge(parts []Result, from []string) (Result, error) {
	if len(parts) == 0 {
		return Result{}, fmt.Errorf("there is no result to join")
	}
	first := parts[0]
	out := Result{Version: Version, Target: first.Target, Verdict: properties.Pass, Seed: first.Seed, PlanDigest: first.PlanDigest, Only: first.Only, OnlyRoute: first.OnlyRoute, Shards: len(parts)}
	for i, p := range parts {
		switch {
		case p.Target != first.Target:
			return Result{}, fmt.Errorf("%s is a result for the target %s and %s for %s: join the shards of one target at a time", from[0], first.Target, from[i], p.Target)
		case p.shardOrDefault().Of != first.shardOrDefault().Of:
			return Result{}, fmt.Errorf("%s is one of %d shards and %s one of %d: join the shards of one run at a time", from[0], first.shardOrDefault().Of, from[i], p.shardOrDefault().Of)
		}
	}
	out.BuiltinConsumer, out.NotStarted, out.UnjudgedSubscribers = first.BuiltinConsumer, first.NotStarted, first.UnjudgedSubscribers
	out.NotReproduced, out.ProcessNames = first.NotReproduced, first.ProcessNames
	out.Services, out.Path, out.Operations = first.Services, mergePaths(parts), mergeOperations(parts)
	out.Clock, out.Hops = mergeClocks(parts), mergeHops(parts)
	out.Routes, out.SilentRoutes, out.Changes = mergeRoutes(parts), first.SilentRoutes, first.Changes
	out.HasNoOrder = slices.ContainsFunc(parts, func(p Result) bool { return p.HasNoOrder })
	out.HasBatchOfRoutes = first.HasBatchOfRoutes
	out.Notes, out.Crashes = mergeNotes(parts)
	out.Quick, out.Incidents = mergeQuick(parts), mergeIncidents(parts)
	out.RunsNotRecorded, out.WhyNotRecorded = mergeUnrecordedRuns(parts)
	u := newMatrixMerger()
	for _, p := range parts {
		out.Verdict = out.Verdict.Worse(p.Verdict)
		out.Trials += p.Trials
		out.Starts = out.Starts.Plus(p.Starts)
		out.Seconds = max(out.Seconds, p.Seconds)
		out.Blame = cmp.Or(out.Blame, p.Blame)
		out.Caveat = cmp.Or(out.Caveat, p.Caveat)
		out.Wrong, out.Look = cmp.Or(out.Wrong, p.Wrong), cmp.Or(out.Look, p.Look)
		for _, why := range p.Why {
			out.Why = append(out.Why, fmt.Sprintf("shard %s: %s", p.shardOrDefault(), why))
		}
		out.Doubts = append(out.Doubts, p.Doubts...)
		if p.Verdict == properties.Fail && noFaultFired(p) {
			out.Doubts = append(out.Doubts, fmt.Sprintf("shard %s failed without a fault, and swept nothing", p.shardOrDefault()))
		}
		out.Events = max(out.Events, p.Events)
		if p.Seed != out.Seed {
			out.Seed = 0
		}
		if p.PlanDigest != out.PlanDigest {
			out.PlanDigest = ""
		}
		for activity, seconds := range p.Time {
			if out.Time == nil {
				out.Time = map[string]float64{}
			}
			out.Time[activity] += seconds
		}
		if x := p.Explored; x != nil {
			out.Explored = cmp.Or(out.Explored, &Explored{})
			out.Explored.Trials += x.Trials
			out.Explored.Faults += x.Faults
			out.Explored.Struck += x.Struck
			out.Explored.Partly += x.Partly
		}
		out.Properties = mergeProperties(out.Properties, p.Properties)
		u.addShardMatrix(p.Matrix)
	}
	for _, p := range out.Properties {
		slices.SortStableFunc(p.Violations, Violation.Compare)
	}
	if out.Seconds > 0 {
		out.TrialsPerSecond = float64(out.Trials) / out.Seconds
	}
	out.Environment = mergeEnvironments(parts)
	why := shardMismatches(parts, from)
	if len(why) == 0 {
		u.explainCellsThatNoShardTried(parts)
	}
	out.Matrix = u.sortedRows()
	out.Count()
	if none := out.WhyNoIncidentWasJudged(); none != "" {
		why = append(why, none)
	}
	out.Why, out.Doubts = append(out.Why, why...), append(out.Doubts, why...)
	if len(out.Why) > 0 || !out.Complete() {
		out.Verdict = out.Verdict.Worse(properties.UnknownResult)
	}
	return out, nil
}

// shardOrDefault returns the result's shard, or shard 1/1 if the run was not split.
func (r Result) shardOrDefault() Shard { return *cmp.Or(r.Shard, &Shard{Index: 1, Of: 1}) }

// shardMismatches returns the reasons why the parts do not form one complete run, such as a missing or duplicate
// shard.
func shardMismatches(parts []Result, from []string) []string {
	var why []string
	fileOfShard := map[int]string{}
	for i, p := range parts {
		if other, twice := fileOfShard[p.shardOrDefault().Index]; twice {
			why = append(why, fmt.Sprintf("shard %s was given twice: %s and %s", p.shardOrDefault(), other, from[i]))
		}
		fileOfShard[p.shardOrDefault().Index] = from[i]
	}
	var missing []int
	for i := 1; i <= parts[0].shardOrDefault().Of; i++ {
		if fileOfShard[i] == "" {
			missing = append(missing, i)
		}
	}
	if len(missing) > 0 {
		why = append(why, "missing: "+formatShardList(missing, parts[0].shardOrDefault().Of))
	}
	harness, digest := parts[0].Environment.Harness, parts[0].PlanDigest
	if i := slices.IndexFunc(parts, func(p Result) bool { return p.Environment.Harness != harness }); i >= 0 {
		why = append(why, fmt.Sprintf("%s was written by outboxtest %s and %s by outboxtest %s", from[0], harness, from[i], parts[i].Environment.Harness))
	}
	// The digests differ too, but a shard that ended before its plan has none.
	quick, whole := slices.IndexFunc(parts, func(p Result) bool { return p.Quick != nil }), slices.IndexFunc(parts, func(p Result) bool { return p.Quick == nil })
	if quick >= 0 && whole >= 0 {
		why = append(why, fmt.Sprintf("%s was run with --quick and %s without it, so a cell may be in no shard; run the shards again, with the same flags", from[quick], from[whole]))
	} else if i := slices.IndexFunc(parts, func(p Result) bool { return p.PlanDigest != digest && p.PlanDigest != "" }); i >= 0 && digest != "" {
		why = append(why, fmt.Sprintf("%s and %s are not from the same run: the target or the flags that select the cells differ, so a cell may be in no shard; run the shards again, with the same flags", from[0], from[i]))
	}
	return why
}

// maxListedShardRanges limits how many ranges of missing shards a message lists.
const maxListedShardRanges = 10

// formatShardList formats an ascending list of shards: "shard 2/5", or "shards 3-7, 12 of 20".
func formatShardList(list []int, of int) string {
	if len(list) == 1 {
		return "shard " + Shard{list[0], of}.String()
	}
	var ranges []string
	listed := 0
	for listed < len(list) && len(ranges) < maxListedShardRanges {
		n := 1
		for listed+n < len(list) && list[listed+n] == list[listed]+n {
			n++
		}
		text := strconv.Itoa(list[listed])
		if n > 1 {
			text += "-" + strconv.Itoa(list[listed+n-1])
		}
		ranges = append(ranges, text)
		listed += n
	}
	text := "shards " + strings.Join(ranges, ", ")
	if left := len(list) - listed; left > 0 {
		text += fmt.Sprintf(" and %d more", left)
	}
	return fmt.Sprintf("%s of %d", text, of)
}

// mergeEnvironments combines the environments of all shards. The result lists every distinct version, and has the
// sum of the shards' jobs.
func mergeEnvironments(parts []Result) Environment {
	join := func(of func(Environment) string) string {
		var all []string
		for _, p := range parts {
			if text := of(p.Environment); text != "" && !slices.Contains(all, text) {
				all = append(all, text)
			}
		}
		return strings.Join(all, ", ")
	}
	e := Environment{
		Harness:         join(func(e Environment) string { return e.Harness }),
		Postgres:        join(func(e Environment) string { return e.Postgres }),
		Database:        databases.Kind(join(func(e Environment) string { return string(e.Database) })),
		DatabaseVersion: join(func(e Environment) string { return e.DatabaseVersion }),
		Broker:          join(func(e Environment) string { return e.Broker }),
		OS:              join(func(e Environment) string { return e.OS }),
	}
	for _, p := range parts {
		e.CPUs, e.Jobs = max(e.CPUs, p.Environment.CPUs), e.Jobs+p.Environment.Jobs
	}
	return e
}

func mergeProperties(into, from []Property) []Property {
	for _, p := range from {
		i := slices.IndexFunc(into, func(joined Property) bool { return joined.Name == p.Name })
		if i < 0 {
			i = len(into)
			into = append(into, Property{Name: p.Name, Verdict: properties.Pass, Violations: []Violation{}})
		}
		joined := &into[i]
		joined.Claimed = joined.Claimed || p.Claimed
		joined.Warning = (joined.Warning || p.Warning) && !joined.Claimed
		joined.Verdict = joined.Verdict.Worse(p.Verdict)
		for _, why := range p.Why {
			if !slices.Contains(joined.Why, why) {
				joined.Why = append(joined.Why, why)
			}
		}
		for _, v := range p.Violations {
			joined.Violations = addOrMergeViolation(joined.Violations, v)
		}
		for _, s := range p.Seen {
			joined.Seen = AddSeen(joined.Seen, s)
		}
		joined.More = withoutDuplicateFaults(append(joined.More, p.More...), joined.Violations)
	}
	return into
}

// withoutDuplicateFaults removes duplicates from a list of faults that were not replayed. It also removes each
// fault that another shard reports as a full violation.
func withoutDuplicateFaults(more []More, violations []Violation) (list []More) {
	listed := map[string]bool{}
	for _, v := range violations {
		listed[withRoute(v.Route, generalizeFault(v.Fault))] = true
	}
	for _, m := range more {
		if kind := withRoute(m.Route, generalizeFault(m.Fault)); !listed[kind] {
			listed[kind] = true
			list = append(list, m)
		}
	}
	return list
}

// addOrMergeViolation adds a violation to the list. If the list already has a violation with the same route and outcome,
// and with the same fault according to [generalizeFault], the two violations are merged. The merge keeps the violation
// that has places, or else reproduces more often, and adds up the two cell counts.
func addOrMergeViolation(list []Violation, v Violation) []Violation {
	kind := withRoute(v.Route, generalizeFault(v.Fault))
	i := slices.IndexFunc(list, func(joined Violation) bool {
		return withRoute(joined.Route, generalizeFault(joined.Fault)) == kind && joined.Outcome == v.Outcome && joined.Incident == v.Incident
	})
	if i < 0 {
		return append(list, v)
	}
	v.Cells += list[i].Cells
	if cmp.Or(lists.TrueFirst(len(v.Places) > 0, len(list[i].Places) > 0), v.Reproduced.Compare(list[i].Reproduced)) < 0 {
		list[i] = v
	}
	list[i].Cells = v.Cells
	return list
}

// generalizeFault removes the order and the number of each point, such as "for o1 #2", and the ", dropping ..." part from a fault's text.
// Faults that differ only in these details hit the same statement for different orders, so they show the same bug.
func generalizeFault(fault string) string {
	fault = regexp.MustCompile(`, dropping [^,]*`).ReplaceAllString(fault, "")
	return regexp.MustCompile(`(?: for \S+)? #\d+`).ReplaceAllString(fault, "")
}
