package route

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/spec/manifest/fieldrule"
)

// Activity is what a service has done. Each list is in the order of time.
type Activity struct {
	Commits         []Commit
	Sent, Delivered []Message
	// CallsByProgram holds the requests and mails of each program.
	CallsByProgram map[faults.Role][]footprint.Call
	// Undone has the inserts that the app has rolled back.
	Undone []UndoneInsert
	// TimeOfHosts has the app or the relay if it has got a message, with the times at which its guest could not work.
	TimeOfHosts map[faults.Role][]footprint.Span
}

// Lesson is what has followed from a request without a fault, in a service that was at rest. Each table should have ids of its own.
type Lesson struct {
	Activity
	Calls []Call
	// Again is what a second copy of the request has done after that. It is nil if none was sent, or if it was turned away for its pace.
	Again *Activity
	// Retries begin at some of the [Route.Stops].
	Retries []Retry
	// DuplicatedByProgram has the same lesson with a second delivery, for some of the [Route.WantedDuplicates].
	DuplicatedByProgram map[faults.Role]Lesson
	// EarlierRows are the changes of the earlier requests. The log of a database lacks the old version of a row.
	EarlierRows []outboxrow.Change
	Background  Background
	// absent has those of [Lesson.DoubtfulRows] that the database lacks.
	absent []outboxrow.Change
	// leftOut begins [Route.LeftOut].
	leftOut []string
}

// Learn returns what the lesson's only call owes. The manifest's entry may be zero.
func Learn(l Lesson, entry manifest.Route) (*Route, error) {
	decides := entry.Decides
	r, d := &Route{LeftOut: slices.Clone(l.leftOut)}, &decider{writes: writesOf(l), stated: decides, isTaken: map[int]bool{}, again: l.Again, retries: l.Retries}
	r.calledByGuests = l.destinationsOfGuests(entry)
	own := lists.Keep(l.ownEvents(d.writes), func(e event) bool { return !slices.Contains(r.calledByGuests, e.Destination.Name) })
	r.noise = takeBackFromNoise(d.writes, l.Background.noise, own)
	for _, e := range lists.Keep(own, func(e event) bool { return e.isSentBy(l.Calls[0]) && e.Destination.takesCalls() }) {
		d.calls = append(d.calls, e.At)
	}
	if err := d.checkStated(); err != nil {
		return nil, err
	}
	events := r.addOutputs(own, l.Commits)
	rows := d.outboxRowsOf(events, l.Calls[0]) // the candidates depend on all of these
	var firsts []write
	isCounted := true
	for i, e := range events {
		d.stated = decides
		if len(entry.Owes) > 0 && !slices.Contains(entry.Owes, e.eventType) {
			d.stated = nil // a new output may have a commit of its own
		}
		if row, isGhost := l.absentRowOf(e); isGhost {
			r.addGhost(d, e, row)
		} else {
			firsts = append(firsts, r.addDecision(d, e, rows[i], l.Calls[0], firsts)...)
		}
		isCounted = isCounted && (rows[i] != nil || e.isSentBy(l.Calls[0]))
	}
	d.stated = decides
	if len(firsts) == 0 { // the manifest may list an output that is gone
		firsts = d.candidatesFor(event{})
	}
	if len(firsts) > 0 {
		r.First = changeOf(slices.MinFunc(firsts, func(a, b write) int { return a.position - b.position }).Change)
	}
	r.Outputs = lists.Keep(r.Outputs, func(o Output) bool { return len(o.Due) > 0 })
	r.stops = d.stops
	r.learnRequest(l, d)
	if r.useStoredIDs(events, rows); isCounted {
		r.learnMarks(l.Commits)
	}
	r.touchesRows = !r.hasUntouchedRow(l.Commits)
	r.useOwnIDs(events, rows, eventsIn(l.Delivered...))
	r.learnUnstored(l, events, rows)
	r.learnNews(events, d.writes)
	r.learnEffects(l)
	return r, nil
}

func (d *decider) checkStated() error {
	if len(d.stated) > 0 && len(d.candidates()) == 0 {
		return fmt.Errorf("it no longer commits %s, so correct its key decides", d.stated[0])
	}
	return nil
}

// learnRequest needs [Route.First].
func (r *Route) learnRequest(l Lesson, d *decider) {
	r.Outbox, r.Changes, r.footprint = d.outbox, l.ownChanges(), l.Background.ChangesOf(l.Calls[0], l.Activity)
	r.firstRowCount = len(lists.Keep(d.writes, func(w write) bool { return changeOf(w.Change) == r.First && !w.isNoise }))
	r.commitsLate = slices.ContainsFunc(d.writes, func(w write) bool { return w.at > l.Calls[0].AnsweredAt })
	r.handlerCommitsAlike = slices.ContainsFunc(l.Commits, func(c Commit) bool { return c.At > l.Calls[0].AnsweredAt && r.isLikeRequest(c) })
}

// ownEvents leaves out what the service sends by itself.
func (l Lesson) ownEvents(writes []write) []event {
	return lists.Keep(eventsIn(l.Sent...), func(e event) bool {
		isNamed := slices.ContainsFunc(writes, func(w write) bool { return w.Adds() && !w.isIncidental && e.hasKeyOf(w.Change) })
		return !e.isCallOfConsumer() && (isNamed || l.Background.followsRequests(e))
	})
}

func (l Lesson) ownChanges() (changes []Change) {
	for _, c := range l.Commits {
		for _, row := range c.Changes {
			if !l.Background.Changes[changeOf(row)] {
				changes = lists.AppendNew(changes, changeOf(row))
			}
		}
	}
	return changes
}

// addOutputs adds an output for each type, and returns the events without their duplicates.
func (r *Route) addOutputs(events []event, commits []Commit) []event {
	var rows []outboxrow.Change
	for _, c := range commits { // the later steps of a saga store the ids of their own messages
		rows = append(rows, c.Changes...)
	}
	isStored, isSeen, tableByNumber := map[string]bool{}, map[string]bool{}, map[string]string{}
	for _, row := range rows {
		for _, value := range append(keysOf(row), valuesOf(row)...) {
			isStored[value] = true
		}
		for _, key := range lists.Keep(keysOf(row), isNumber) {
			tableByNumber[key] = row.Table
		}
	}
	return lists.Keep(events, func(e event) bool {
		if r.outputOf(e.eventType) == nil {
			alike := lists.Keep(events, func(other event) bool { return other.eventType == e.eventType })
			r.Outputs = append(r.Outputs, Output{
				Destination: e.Destination.Name, Type: e.eventType, Sender: e.Program, IDFields: idFieldsOf(alike, isStored, tableByNumber), jobLibrary: jobLibraryOf(e.Message),
			})
		}
		if o := r.outputOf(e.eventType); e.isMail() && (len(o.envelopes) == 0 || !o.mayBe(e)) {
			o.envelopes = append(o.envelopes, e.envelope())
		}
		fields, _ := r.read(e, "")
		isNew := !isSeen[fields.ID]
		isSeen[fields.ID] = true
		return isNew
	})
}

// attemptNamePattern matches a field that describes one attempt to send, and not the event.
var attemptNamePattern = lazyregexp.New(`(?i)attempt|retr(y|ies)|trace|span|signature|^date$|length$|boundary|content-type|_tag$`)

// idFieldsOf returns few fields that tell the events apart. It prefers those that a duplicate is sure to repeat.
func idFieldsOf(events []event, isStored map[string]bool, tableByNumber map[string]string) (rules []string) {
	fields := lists.Keep(events[0].fields, func(f fieldrule.Field) bool { return !attemptNamePattern.MatchName(f.Name) })
	mayVary := func(f fieldrule.Field) bool { return !isStored[f.Value] && !wordPattern.MatchString(f.Value) }
	// Only a lesson gives each table its own range, so the ids of two tables may be equal in a trial.
	mayCollide := func(f fieldrule.Field) bool {
		own := tableByNumber[f.Value]
		return own != "" && slices.ContainsFunc(events, func(e event) bool { return cmp.Or(tableByNumber[e.valueAt(f.Rule)], own) != own })
	}
	slices.SortStableFunc(fields, func(a, b fieldrule.Field) int {
		return cmp.Or(
			lists.TrueFirst(!mayVary(a), !mayVary(b)), lists.TrueFirst(!mayCollide(a), !mayCollide(b)),
			lists.TrueFirst(isStored[a.Value], isStored[b.Value]), lists.TrueFirst(!hasGeneratedPart(a.Value), !hasGeneratedPart(b.Value)), len(a.Value)-len(b.Value))
	})
	count := 1
	for _, f := range fields {
		if count == len(events) {
			break
		}
		with, distinct := append(slices.Clone(rules), f.Rule), map[string]bool{}
		for _, e := range events {
			distinct[digestOf(e.valuesAt(with))] = true
		}
		if len(distinct) > count {
			rules, count = with, len(distinct)
		}
	}
	return rules
}

// addDecision makes the event due. It returns the earliest write that may justify the event, if there is one. The argument
// earlier has those of the earlier events.
func (r *Route) addDecision(d *decider, e event, row *write, call Call, earlier []write) []write {
	o, isDirect := r.outputOf(e.eventType), row == nil && e.isSentBy(call)
	o.IsDirect = isDirect && (o.IsDirect || len(o.Due) == 0)
	var due, first write
	releasedAt, isFound := e.At, true
	if row != nil {
		due = d.decideByRow(e, *row)
		first, releasedAt = due, row.at
		o.noteRow(*row, due)
		r.noteUnrelated(d, e, due)
	} else {
		due, first, isFound = d.decideByTime(e, isDirect)
	}
	isPlainEvent := e.hasTypeField && !e.hasIdempotencyKey()
	mayBeLookup := isDirect && e.Destination.takesCalls() && !isPlainEvent
	switch {
	case !isFound:
		o.Due = append(o.Due, Decision{})
		return nil
	case mayBeLookup && due.at > e.At:
		r.LeftOut = lists.AppendNew(r.LeftOut, "whether the call "+e.eventType+" may go without its commit, because it may be a lookup or a charge")
		return nil
	}
	if row != nil {
		o.sources = append(o.sources, d.sourceAt(*row, true))
	} else if !isDirect && first.at <= e.At {
		o.sources = append(o.sources, d.sourceAt(d.lastNamedBy(e, first), false))
	}
	decision, isEarly := d.decisionAt(due), first.at > releasedAt
	decision.IsRequired = first.commit == due.commit && slices.ContainsFunc(d.writes, func(w write) bool {
		return w.commit == due.commit && e.surelyNames(w) && !w.mayRecordSending()
	})
	o.Due, o.IsEarly = append(o.Due, decision), o.IsEarly || isEarly && decision.IsRequired
	r.mayLeaveGhost = r.mayLeaveGhost || isEarly && !e.hasIdempotencyKey()
	if isEarly && !decision.IsRequired && slices.ContainsFunc(earlier, func(w write) bool { return w.commit < first.commit }) {
		r.Doubt = "sends " + e.eventType + " before it commits " + changeOf(first.Change).String() + ", and the message does not show whether it is about that row"
	}
	return []write{first}
}

func (o *Output) noteRow(row, due write) {
	o.isStoredApart = o.isStoredApart || due.commit != row.commit
}

// noteUnrelated warns if an outbox row decides by itself, although the request has committed something else. That may be a dual write,
// and no run passes if the message has a value of that change.
func (r *Route) noteUnrelated(d *decider, e event, due write) {
	others := d.candidatesFor(e)
	if len(d.stated) > 0 || len(others) == 0 || !slices.Contains(d.outbox, due.Table) {
		return
	}
	at := slices.IndexFunc(others, func(w write) bool {
		mayBeSubject := w.Adds() && w.commit < due.commit && !w.mayRecordSending()
		return mayBeSubject && e.hasValueOf(w.Row) && !d.isPreparation(w, due)
	})
	if at >= 0 && len(d.stops) == 0 && d.isOnlyMessage(due, e) {
		r.Doubt = fmt.Sprintf("commits %s, and then the row of %s with one of its values; write under its key decides which of '%[1]s' and '%[3]s' makes the event due",
			changeOf(others[at].Change), e.eventType, changeOf(due.Change))
		return
	}
	r.LeftOut = lists.AppendNew(r.LeftOut, fmt.Sprintf("%s, which commits apart from the row of %s (if it owes that, write it under decides)", changeOf(others[0].Change), e.eventType))
}
