package places

import (
	"cmp"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/explain/report"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep/plan"
)

// findOfResent returns the statement of the effect that a request's copies have repeated or left out, and beside it the one that
// was to tell a new request from a duplicate.
func (f *Finder) findOfResent(alone scenario.Scenario, bug history.ResentBug) (places []report.Place) {
	// With a second copy, the trial also waits for the work that follows the answer.
	alone.Workload = alone.Workload[:1]
	calm := f.traceOnce(plan.WithSecondCopy(alone), "", nil)
	var stacks [2]stack
	effect, exchanges := stepsOfResent(calm.View, bug)
	for i, x := range exchanges {
		stacks[i] = stack{x, calm.Lines(x)}
	}
	for i, x := range exchanges {
		action := "recorded"
		if x == effect {
			action = "applied"
		} else if x.Kind == label.KindSelect {
			action = "checked"
		}
		places = append(places, report.Place{Action: action, Statement: string(x.SentLabel()), Lines: stacks[i].linesBeside(stacks[1-i])})
	}
	return places
}

// stepsOfResent returns at most two exchanges of a fault-free trial in their order, one of which is the effect.
func stepsOfResent(v *history.View, bug history.ResentBug) (effect *history.Exchange, steps history.Exchanges) {
	if len(v.Calls) == 0 {
		return nil, nil
	}
	line, _ := manifest.ParseEffect(bug.Effects[0]) // the trial has written it from an effect
	all := lists.Keep(v.Exchanges(), func(x *history.Exchange) bool { return x.First.Seq > v.Calls[0].Seq })
	at := indexOfEffect(all, line)
	if at < 0 {
		return nil, nil
	}
	effect = all[at]
	isRecord := func(x *history.Exchange) bool {
		isWrite := x.Writes() || x.Server() != faults.Postgres && x.HasVisibleEffect()
		isStatement := x.Kind != label.KindCommit && !x.IsPublish()
		return x.Instance() == effect.Instance() && isWrite && isStatement
	}
	switch {
	case bug.IsMissing():
		first := all[:at].First(isRecord)
		if bug.Kind == history.ServedWithoutWork { // a job may have marked what the request has stored
			first = cmp.Or(all[:at].Last(func(x *history.Exchange) bool {
				return isRecord(x) && x.EndOfTransaction() != effect.EndOfTransaction()
			}), first)
		}
		steps = history.Exchanges{first, effect}
	case bug.Kind == history.AppliedInRace:
		steps = history.Exchanges{all[:at].First(func(x *history.Exchange) bool { return x.Instance() == effect.Instance() && x.Kind == label.KindSelect }), effect}
	case bug.Kind == history.AppliedAfterSuccess:
		steps = history.Exchanges{effect}
	default:
		end := effect.EndOfTransaction()
		steps = history.Exchanges{effect, all[at+1:].First(func(x *history.Exchange) bool { return isRecord(x) && (end == nil || x.First.Seq > end.First.Seq) })}
	}
	return effect, slices.DeleteFunc(steps, func(x *history.Exchange) bool { return x == nil })
}

// indexOfEffect prefers a write of the effect's own kind, because a request may insert the row whose status it sets later.
func indexOfEffect(all history.Exchanges, effect manifest.Effect) int {
	writes := lists.Keep(all, func(x *history.Exchange) bool {
		return x.Writes() && slices.ContainsFunc(x.SentLabel().Words(), func(word string) bool { return history.NamesTable(effect.Table, word) })
	})
	ofKind := lists.Keep(writes, func(x *history.Exchange) bool {
		return (x.Kind == label.KindInsert) == (effect.Verb == manifest.Insert)
	})
	if writes = append(ofKind, writes...); len(writes) == 0 {
		return -1
	}
	return slices.Index(all, writes[0])
}
