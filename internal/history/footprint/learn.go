package footprint

import (
	"cmp"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// Learn returns the effects that every event of a type has had once, in a record without faults. Each write proposes effects, and
// the counting of a trial then has to confirm them.
func Learn(r Record) manifest.Footprint {
	calls := learnCalls(r)
	r.Calls = nil
	l := newLearner(r)
	learned := l.confirmRows(r)
	for eventType, effects := range calls {
		// The answer may not have been what the consumer needs, and a run would then test only its handling of errors.
		hasMostlyFailed := func(p proposal) bool {
			return p.eventType == eventType && p.recordsFailure() && 2*len(l.countsByProposal[p]) > len(l.leastDelivered(eventType))
		}
		if !slices.ContainsFunc(l.proposals, hasMostlyFailed) {
			learned[eventType] = append(learned[eventType], effects...)
		}
	}
	return learned
}

func newLearner(r Record) *learner {
	l := &learner{index: newIndex(r.OrderTable), machineNames: r.MachineNames, countsByProposal: map[proposal]map[*event]int{}, isInbox: map[string]bool{}}
	l.replay(r, func(e *event) { l.last = e }, l.addCommit)
	return l
}

// footprint returns the proposals that a manifest can spell.
func (l *learner) footprint() manifest.Footprint {
	proposed := manifest.Footprint{}
	for _, p := range l.proposals {
		if !p.effect.Verb.IsIdempotent() || p.effect.Verb == manifest.CallOut {
			p.effect.Times = l.timesOf(p)
		}
		if parsed, err := manifest.ParseEffect(p.effect.String()); err == nil && parsed == p.effect && !p.recordsFailure() {
			proposed[p.eventType] = append(proposed[p.eventType], p.effect)
		}
	}
	return proposed
}

func (l *learner) confirmRows(r Record) manifest.Footprint {
	proposed := l.footprint()
	t := newTally(r, proposed)
	confirmed := keepEffects(proposed, t.confirms)
	if len(confirmed) == 0 {
		confirmed = keepEffects(proposed, t.mayCountBatches)
	}
	// An event that the consumer ignores gets its row in the inbox too. Beside a log alone, that table is the effect.
	if business := keepEffects(confirmed, func(_ string, e manifest.Effect) bool { return !l.isInbox[e.Table] }); len(withoutNamedLogs(business)) > 0 {
		confirmed = business
	}
	return keepEffects(confirmed, func(eventType string, e manifest.Effect) bool { return !isImplied(e, confirmed[eventType]) })
}

type proposal struct {
	eventType string
	effect    manifest.Effect
}

// recordsFailure reports whether the write says that the event could not be applied. That must not become the specification.
func (p proposal) recordsFailure() bool {
	return failurePattern.MatchString(p.effect.Table+" "+p.effect.Column+" "+p.effect.Value) && !badNewsPattern.MatchString(p.eventType)
}

type learner struct {
	*index
	machineNames     MachineNames
	last             *event
	proposals        []proposal
	countsByProposal map[proposal]map[*event]int
	// isInbox holds the tables with the event's id in a unique index. A consumer recognizes duplicates by such a table.
	isInbox map[string]bool
}

// timesOf returns the average count of an effect. It leaves out the events with a duplicate, which the consumer may have applied too.
func (l *learner) timesOf(p proposal) int {
	events, total := l.leastDelivered(p.eventType), 0
	for _, e := range events {
		total += l.countsByProposal[p][e]
	}
	return max(1, total/len(events))
}

// leastDelivered returns the events of a type that had no duplicate. A program with two subscriptions gets each event twice.
func (x *index) leastDelivered(eventType string) []*event {
	events := lists.Keep(x.events, func(e *event) bool { return e.Type == eventType })
	if usual := lists.Keep(events, func(e *event) bool { return !e.MayHaveNoEffect }); len(usual) > 0 {
		events = usual
	}
	least := slices.MinFunc(events, func(a, b *event) int { return a.deliveryCount - b.deliveryCount })
	return lists.Keep(events, func(e *event) bool { return e.deliveryCount == least.deliveryCount })
}

func (l *learner) addCommit(tx transaction) {
	if l.last == nil {
		return
	}
	isCounted := map[proposal]bool{}
	for _, w := range tx.writes {
		cause := l.last
		if causes, _ := tx.causesOf(w, func(*event) bool { return true }); len(causes) > 0 {
			cause = lastDelivered(causes)
		}
		for _, e := range l.effectsOf(w) {
			e.Table, e.Times = w.Table, 1
			p := proposal{cause.Type, l.machineNames.removeFrom(e)}
			if l.countsByProposal[p] == nil {
				l.proposals, l.countsByProposal[p] = append(l.proposals, p), map[*event]int{}
			}
			if e.Verb == manifest.Insert || !isCounted[p] {
				l.countsByProposal[p][cause]++
			}
			isCounted[p] = true
		}
	}
}

var (
	// bookkeepingPattern matches a column that may change with every delivery, even with one that changes nothing else.
	bookkeepingPattern = lazyregexp.New(`(?i)version|revision|^rev$|(^|_)lock|lease|attempt|tries|retry|deliveries|delivery_?count|seen|offset|position|seq|beat|updated|modified|^last`)
	statePattern       = lazyregexp.New(`(?i)status|state`)
	notAmountPattern   = lazyregexp.New(`(^id|_id|Id|ID|_at|At|_ms|[tT]ime|stamp)$`)
	numberTypePattern  = lazyregexp.New(`^(smallint|integer|bigint|numeric|real|double precision)`)
	wordPattern        = lazyregexp.New(`^[A-Za-z_]+$`)
	failurePattern     = lazyregexp.New(`(?i)fail|error|dead_?(letter|$)|dlq|poison`)
	badNewsPattern     = lazyregexp.New(`(?i)fail|error|reject|declin|cancel|expir`)
	logPattern         = lazyregexp.New(`(?i)attempt|(batch|poll|deliver|message|event|consum|process|handl|receiv)[a-z]*_?(log|audit)`)
)

func (l *learner) effectsOf(w write) (effects []manifest.Effect) {
	switch {
	case w.call != nil:
		return []manifest.Effect{w.call.Effect()}
	case w.Kind == history.ChangeInsert:
		unique := lists.Keep(w.Row, func(c outboxrow.Column) bool { return slices.Contains(w.Definition.Unique, c.Name) })
		if l.isInbox[w.Table] = len(l.eventsNamedIn(unique)) > 0; l.isInbox[w.Table] || len(l.eventsOfOrdersIn(w.Definition, unique)) > 0 {
			return []manifest.Effect{{Verb: manifest.Set}}
		}
		return []manifest.Effect{{Verb: manifest.Insert}}
	case strings.Contains(strings.ToLower(w.Table), "outbox"): // the consumer's own relay is at work
		return nil
	case w.Kind == history.ChangeDelete:
		return []manifest.Effect{{Verb: manifest.Delete}}
	case w.before == nil:
		return nil
	}
	for _, c := range w.newColumns() {
		if e, isEffect := effectOfNewValue(c, w.before); isEffect {
			effects = append(effects, e)
		}
	}
	return effects
}

func effectOfNewValue(c outboxrow.Column, before outboxrow.Row) (_ manifest.Effect, isEffect bool) {
	_, wasSet := columnOf(before, c.Name)
	switch {
	case c.IsNull, bookkeepingPattern.MatchString(c.Name):
		return manifest.Effect{}, false
	case statePattern.MatchString(c.Name) && !strings.Contains(c.Type, "time"), wordPattern.MatchString(c.Value):
		return manifest.Effect{Verb: manifest.Set, Column: c.Name, Value: c.Value}, true
	case wasSet && numberTypePattern.MatchString(c.Type) && !notAmountPattern.MatchString(c.Name):
		return manifest.Effect{Verb: manifest.Adjust, Column: c.Name}, true
	}
	return manifest.Effect{Verb: manifest.Set, Column: c.Name}, !wasSet || !strings.Contains(c.Type, "time")
}

// confirms reports whether each event of the type has had the effect, and only a duplicate has had it again.
func (t *tally) confirms(eventType string, effect manifest.Effect) bool {
	events := lists.Keep(t.events, func(e *event) bool { return e.Type == eventType })
	usual := t.leastDelivered(eventType)[0].deliveryCount
	return !t.accounts[uncounted(effect)].hasWriteWithoutCause && !slices.ContainsFunc(events, func(e *event) bool {
		o := t.outcomeOf(e)
		return slices.Contains(slices.Concat(o.Missing, o.Doubtful), effect) || e.deliveryCount == usual && slices.Contains(o.Repeated, effect)
	})
}

// mayCountBatches reports whether a number has changed after each event, although not for each by itself.
func (t *tally) mayCountBatches(eventType string, effect manifest.Effect) bool {
	return effect.Verb == manifest.Adjust && !t.accounts[uncounted(effect)].hasWriteWithoutCause && !slices.ContainsFunc(t.events, func(e *event) bool {
		o := t.outcomeOf(e)
		return e.Type == eventType && slices.Contains(slices.Concat(o.Missing, o.Repeated), effect)
	})
}

// isImplied reports whether another effect on the same table says more. The effects are in the order in which they happen, so
// of a status that is set twice, the last value counts. A row that the event has added is deleted only by a clean-up.
func isImplied(e manifest.Effect, all []manifest.Effect) bool {
	return slices.ContainsFunc(all, func(other manifest.Effect) bool {
		isLater := slices.Index(all, other) > slices.Index(all, e)
		switch {
		case other == e, other.Table != e.Table, !e.Verb.IsIdempotent(), other.Verb == manifest.Delete:
			return false
		case e.Verb == manifest.Delete:
			return true
		case e.Value != "":
			return other.Column == e.Column && other.Value != "" && isLater
		}
		return other.Value != "" || other.Verb == manifest.Adjust || isLater
	})
}

// IgnoreLogs gives the verb ignore to the logs of attempts and batches in a footprint. The record should go on to a
// duplicate. Beside an effect that could be repeated and stays single, a log is a row that is repeated, or that names nothing.
// Where the record shows neither, the row's values and the table's name decide.
func IgnoreLogs(f manifest.Footprint, r Record) manifest.Footprint {
	isLog := newTally(r, f).findLogs(r)
	rest := keepEffects(withoutNamedLogs(f), func(_ string, e manifest.Effect) bool { return !isLog[e] })
	if len(rest) == 0 {
		return f
	}
	for eventType := range rest {
		for _, e := range f[eventType] {
			if !slices.ContainsFunc(rest[eventType], func(kept manifest.Effect) bool { return kept.Table == e.Table }) {
				rest[eventType] = append(rest[eventType], manifest.Effect{Verb: manifest.Ignore, Table: e.Table, Times: 1})
			}
		}
	}
	return rest
}

func (t *tally) findLogs(r Record) (isLog map[manifest.Effect]bool) {
	isLog = map[manifest.Effect]bool{}
	for _, e := range t.events {
		effects, repeated := t.footprint.Of(e.Type), t.outcomeOf(e).Repeated
		mayBeLog := func(effect manifest.Effect) bool {
			isNamed := t.accounts[uncounted(effect)].hasNamedRow || slices.Contains(r.TablesAboutEvents, effect.Table)
			return effect.Verb == manifest.Insert && (slices.Contains(repeated, effect) || !isNamed)
		}
		hasSingle := slices.ContainsFunc(effects, func(effect manifest.Effect) bool {
			canRepeat := !effect.Verb.IsIdempotent() && !slices.Contains(r.TablesKeyedByEvents, effect.Table)
			return canRepeat && !mayBeLog(effect) && !slices.Contains(repeated, effect)
		})
		for _, effect := range effects {
			isImpliedLog := hasSingle && mayBeLog(effect)
			isLog[effect] = isLog[effect] || isImpliedLog || t.accounts[uncounted(effect)].isLog
		}
	}
	return isLog
}

// Unlisted returns the effects that a record without faults shows in tables of which the footprint says nothing. A type needs two
// events, because only the first one may create a row.
func Unlisted(r Record, f manifest.Footprint) manifest.Footprint {
	idByType, hasTwo := map[string]string{}, map[string]bool{}
	for _, d := range r.Deliveries {
		idByType[d.Type] = cmp.Or(idByType[d.Type], d.ID)
		hasTwo[d.Type] = hasTwo[d.Type] || idByType[d.Type] != d.ID
	}
	r.Calls = nil // see UnlistedCalls
	return keepEffects(withoutNamedLogs(Learn(r)), func(eventType string, e manifest.Effect) bool {
		return hasTwo[eventType] && !f.Names(e.Table)
	})
}

// LearnOfHandlers is [Learn] for a record in which no request's transaction is the handlers' own. A trial cannot tell those
// of an operation apart, so an effect counts only if they do not repeat it.
func LearnOfHandlers(r Record, isEffect func(manifest.Effect) bool) manifest.Footprint {
	learned := keepEffects(withoutNamedLogs(Learn(r)), func(_ string, e manifest.Effect) bool { return isEffect(e) })
	r.Commits = slices.Clone(r.Commits)
	firstNew := slices.IndexFunc(r.Commits, func(c Commit) bool { return c.At != 0 }) // the others only show the old versions of rows
	GiveToHandlers(r.Commits[max(0, firstNew):], r.OrderTable)
	r.Commits = WithoutOldJobs(r.Commits, r.OrderTable)
	return keepEffects(learned, newTally(r, learned).confirms)
}

// GiveToHandlers sets [Commit.IsOwn] in each transaction that creates no order. Any process may run a handler.
func GiveToHandlers(commits []Commit, orderTable string) {
	for i, c := range commits {
		commits[i].IsOwn = !c.Inserts(orderTable)
	}
}

func withoutNamedLogs(f manifest.Footprint) manifest.Footprint {
	return keepEffects(f, func(_ string, e manifest.Effect) bool { return !logPattern.MatchString(e.Table) })
}

func keepEffects(f manifest.Footprint, matches func(eventType string, e manifest.Effect) bool) manifest.Footprint {
	kept := manifest.Footprint{}
	for eventType, effects := range f {
		if effects = lists.Keep(effects, func(e manifest.Effect) bool { return matches(eventType, e) }); len(effects) > 0 {
			kept[eventType] = effects
		}
	}
	return kept
}
