package route

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/yamlfile"
)

// This file learns what a request may do only once, however often it is sent.

// Resend is the footprint of the request itself. It has the rows of all programs, because a worker may be the one that
// recognizes a duplicate.
type Resend struct {
	Key Key
	// Background tells a trial when the service is at rest.
	Background Background
	// once are the judged effects. awaited are the others, which only show that the work is not over.
	once, awaited []manifest.Effect
	totals        footprint.Totals
	// isDoubtful has the tables that may get a row for each copy by design.
	isDoubtful map[string]bool
	// stepByAmount is set only for a request without a key.
	stepByAmount map[manifest.Effect]float64
}

// recordNamePattern matches the tables in which a service notes the requests that it gets, and the work that it has yet to do.
var recordNamePattern = lazyregexp.New(`(?i)idempoten|dedup|inbox|(^|_)(processed|received|incoming|seen)(_|$)|(web)?hook|attempt|session|cache|(^|_)(locks?|tokens?)$`)

// LearnResend sets [Route.Resend] if a second copy of the request could do harm that a trial can see. Call it after [Route.Owe].
func (r *Route) LearnResend(l Lesson, request manifest.Request, entry manifest.Route) error {
	key, err := statedKeyOf(request, entry.Key)
	if err != nil {
		return err
	}
	s := &Resend{Key: key, Background: l.Background, isDoubtful: map[string]bool{}}
	r.Resend = s
	s.totals = r.totalsOf(l.Commits)
	r.sortEffects(l)
	if key.Kind == "" && entry.Key == "" && r.ignoresSecondCopy(l, request) {
		s.Key.Kind = history.ObservedKey
	}
	if s.once = append(s.once, r.callsOf(l)...); s.Key.Kind.IsSent() {
		r.findRecordsOfCopies(l)
	}
	err = r.judgeListedEffects(entry)
	if s.Key.Kind == "" {
		s.once = lists.Keep(s.once, isCall)
		r.learnSteps(l, request)
		maps.DeleteFunc(s.stepByAmount, func(e manifest.Effect, _ float64) bool { return entry.IsWaived(lineOf(e)) })
	}
	if len(s.once)+len(s.stepByAmount) == 0 {
		r.Resend = nil
	}
	return err
}

// judgeListedEffects adds the manifest's key once to what was learned, and takes away what it waives. An empty list waives all.
func (r *Route) judgeListedEffects(entry manifest.Route) error {
	s := r.Resend
	isListed := func(e manifest.Effect) bool { return slices.Contains(entry.Once, lineOf(e)) }
	isWaived := func(e manifest.Effect) bool {
		return entry.IsWaived(lineOf(e)) || entry.Once != nil && len(entry.Once) == 0
	}
	all := slices.Concat(s.once, s.awaited)
	s.once, s.awaited = append(s.once, lists.Keep(s.awaited, isListed)...), slices.DeleteFunc(s.awaited, isListed)
	for _, e := range lists.Keep(s.once, isWaived) {
		r.LeftOut = lists.AppendNew(r.LeftOut, "a repeat of "+lineOf(e)+", which the manifest waives")
	}
	s.once = slices.DeleteFunc(s.once, isWaived)
	for _, line := range entry.Once {
		// What a request sends counts only with a key.
		if known := linesOfEffects(all); !slices.Contains(known, line) && s.Key.Kind != "" {
			return fmt.Errorf("once lists %q, which the request did not do; %s", line, yamlfile.SuggestName(line, known))
		}
	}
	return nil
}

// lineOf leaves out the value and the count, which depend on the request's data.
func lineOf(e manifest.Effect) string {
	e.Value, e.Times = "", 1
	return e.String()
}

// unnamedRequest is an id that no row has.
const unnamedRequest = "request-without-key"

// recordOf describes the copies of the request as the deliveries of one event, which has the key as its id.
func (r *Route) recordOf(key string, commits []Commit, calls []footprint.Call) footprint.Record {
	request := footprint.Event{ID: cmp.Or(key, unnamedRequest), OrderNames: []string{""}}
	record := footprint.Record{Deliveries: []footprint.Delivery{{Event: request}}, Calls: calls, MachineNames: r.Resend.Background.MachineNames}
	record.Commits = []footprint.Commit{{Changes: r.OldRows}}
	for _, c := range commits {
		own := lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !r.Resend.Background.Changes[changeOf(row)] })
		record.Commits = append(record.Commits, footprint.Commit{At: c.At, IsOwn: true, Changes: own})
	}
	return record
}

func (r *Route) totalsOf(commits []Commit) footprint.Totals {
	return footprint.TotalsOf(r.recordOf("", commits, nil).Commits, r.isOutboxOnly)
}

// isOutboxOnly is false for a table whose rows exist for their own sake, although a relay takes them too.
func (r *Route) isOutboxOnly(table string) bool {
	isNamedSo := outboxNamePattern.MatchName(table) || queueNamePattern.MatchName(table)
	return slices.Contains(r.Outbox, table) && (table != r.First.Table || isNamedSo)
}

// sortEffects divides the lesson's rows into the judged and the awaited ones.
func (r *Route) sortEffects(l Lesson) {
	s := r.Resend
	record := r.recordOf("", l.Commits, nil) // a business row may hold the key too, and would be taken for an inbox
	for _, e := range footprint.Learn(record)[""] {
		switch isOutbox := r.isOutboxOnly(e.Table); {
		case !e.Verb.IsIdempotent() && !s.totals.Has(e): // the request has taken it back itself
		case isOutbox && e.Verb == manifest.Insert && len(r.Effects) == 0: // a receiver that we do not see may recognize the second event
			s.once, s.isDoubtful[e.Table] = append(s.once, e), true
		case e.Verb == manifest.Insert && isAuditTrail(e.Table, l): // a second row may report a change that did not happen
			s.once, s.isDoubtful[e.Table] = append(s.once, e), true
		case isOutbox, isRecordTable(e.Table):
			s.awaited = append(s.awaited, e)
		default:
			s.once = append(s.once, e)
		}
	}
	// A row with the key under a unique index cannot repeat. Beside another effect, it may be no more than a record of that key.
	if others := lists.Keep(s.once, func(e manifest.Effect) bool { return !s.storesKey(e, l) }); len(others) > 0 {
		s.once, s.awaited = others, append(s.awaited, lists.Keep(s.once, func(e manifest.Effect) bool { return s.storesKey(e, l) })...)
	}
}

func (s *Resend) storesKey(e manifest.Effect, l Lesson) bool {
	return e.Verb == manifest.Insert && s.Key.Value != "" && slices.ContainsFunc(l.rowsOf(l.Calls[0]), func(row outboxrow.Change) bool {
		return row.Table == e.Table && slices.Contains(keysOf(row), s.Key.Value)
	})
}

// ignoresSecondCopy is true only for a route with an output or an amount, for which a race is worth its trials.
func (r *Route) ignoresSecondCopy(l Lesson, request manifest.Request) bool {
	isJudged := func(row outboxrow.Change) bool {
		return slices.ContainsFunc(r.Resend.once, func(e manifest.Effect) bool { return e.Table == row.Table })
	}
	mayRepeat := slices.ContainsFunc(r.Resend.once, func(e manifest.Effect) bool { return !e.Verb.IsIdempotent() })
	if isWorthARace := mayRepeat && (len(r.Outputs) > 0 || r.Resend.HasAmount()); l.Again == nil || !isWorthARace {
		return false
	}
	if r.hasUniqueValueOf(request, l) { // a unique index decides the race
		return false
	}
	hasWritten := slices.ContainsFunc(l.Again.Commits, func(c Commit) bool { return slices.ContainsFunc(c.Changes, isJudged) })
	return !hasWritten && slices.ContainsFunc(l.rowsOf(l.Calls[0]), isJudged)
}

// hasUniqueValueOf reports whether the deciding row is new, and has a text of the request under a unique index.
func (r *Route) hasUniqueValueOf(request manifest.Request, l Lesson) bool {
	sent := event{fields: fieldsOf(request)}
	return slices.ContainsFunc(l.rowsOf(l.Calls[0]), func(row outboxrow.Change) bool {
		return row.Adds() && changeOf(row) == r.First && slices.ContainsFunc(keysOf(row), func(key string) bool { return !isNumber(key) && sent.has(key) })
	})
}

// Lines returns the value of the manifest's key once. It is nil for a nil Resend.
func (s *Resend) Lines() []string {
	if s == nil {
		return nil
	}
	return linesOfEffects(s.once)
}

func linesOfEffects(effects []manifest.Effect) (lines []string) {
	for _, e := range effects {
		lines = lists.AppendNew(lines, lineOf(e))
	}
	return lines
}

// HasCalls reports whether a call is among the judged effects.
func (s *Resend) HasCalls() bool { return s != nil && slices.ContainsFunc(s.once, isCall) }

func isCall(e manifest.Effect) bool { return e.Verb == manifest.CallOut }

// KeyKind returns "" for a route that has no key, or nothing that could happen twice.
func (r *Route) KeyKind() history.KeyKind {
	if r.Resend == nil {
		return ""
	}
	return r.Resend.Key.Kind
}

// NeedsRetry reports whether a fault in the request may leave work that only the sender's retry finishes. A message before its
// commit is a ghost all the same, which a retry would hide.
func (r *Route) NeedsRetry() bool { return r.KeyKind().IsSent() && !r.mayLeaveGhost }

// IsJudgedTable reports whether a word of a statement names a table with a judged effect.
func (s *Resend) IsJudgedTable(word string) bool {
	return slices.ContainsFunc(s.once, func(e manifest.Effect) bool { return !isCall(e) && strings.EqualFold(e.Table, word) })
}

// HasAmountIn is like [Resend.IsJudgedTable], for the tables in which a number moves.
func (s *Resend) HasAmountIn(word string) bool {
	return slices.ContainsFunc(s.once, func(e manifest.Effect) bool { return isAmount(e) && strings.EqualFold(e.Table, word) })
}

// HasAmount reports whether a number that moves is among the judged effects.
func (s *Resend) HasAmount() bool { return s != nil && slices.ContainsFunc(s.once, isAmount) }

func isAmount(e manifest.Effect) bool { return e.Verb == manifest.Adjust }

// Writes reports whether a word of a statement names a table that the route changes.
func (r *Route) Writes(word string) bool {
	return slices.ContainsFunc(r.Changes, func(c Change) bool { return strings.EqualFold(c.Table, word) })
}

// ForResend returns the route for a trial with several copies of its request. A second copy may have events of its own, so the
// consumers' rows count as the request's, and any success serves the sender.
func (r *Route) ForResend() *Route {
	resent := *r
	resent.IsResent, resent.Effects, resent.Outputs = true, map[faults.Role]manifest.Footprint{}, slices.Clone(r.Outputs)
	for i, o := range resent.Outputs {
		if len(o.Due) == 1 {
			resent.Outputs[i].IDFields, resent.Outputs[i].HasEventID = nil, false
		}
	}
	const firstRedirect = 300
	if !slices.ContainsFunc(r.Request.Accepted, func(status int) bool { return status >= firstRedirect }) {
		resent.Request.Accepted = nil
	}
	if !strings.Contains(r.Request.Success, "==") { // the answer to a duplicate may lack the id
		resent.Request.Success = ""
	}
	return &resent
}
