package route

import (
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lazyregexp"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file finds the change from which an output is due. A choice that is too early would call an output lost that nobody owed,
// so in doubt it takes the later one. For a ghost it is the other way round.

// write is a row that the app has committed for the request.
type write struct {
	outboxrow.Change
	// position counts the writes, and commit the transactions.
	position, commit int
	at               time.Duration
	// isIncidental means that reads or idle time make such changes too, or that only times have changed.
	isIncidental bool
	// isNoise marks those of them that no decision counts, although another update of the table decides.
	isNoise bool
	// changed has the new values of an update, if its old version is known.
	changed           outboxrow.Row
	isOldVersionKnown bool
	old               outboxrow.Row
	// isTakenUp means that a later transaction has changed or deleted the row.
	isTakenUp bool
	// lastWriter is the program that has done so last.
	lastWriter faults.Role
	// stored is the result of [eventOfRow].
	stored event
}

// decider holds the writes of one request.
type decider struct {
	writes []write
	// stated is the manifest's key decides.
	stated []string
	outbox []string
	// isTaken has the positions of the outbox rows that have their message.
	isTaken map[int]bool
	// again and retries are those of the [Lesson]. stops asks for further retries.
	again   *Activity
	retries []Retry
	stops   []Stop
	// calls has the time of each call that the request has made itself.
	calls []time.Duration
}

// writesOf returns what the app has committed until its answer. If that is nothing of weight, it may commit after its answer.
func writesOf(l Lesson) []write {
	versions, lastCommitOf := versionsOf(l.EarlierRows), map[string]int{}
	var all []write
	for i, c := range l.Commits {
		for _, row := range c.Changes {
			id := row.Identity()
			isSame := row.Kind == outboxrow.Update && id != "" && differsOnlyInTimes(versions[id], row.Row)
			w := write{Change: row, position: len(all), commit: i, at: c.At, old: versions[id], isIncidental: isSame || l.Background.Changes[changeOf(row)]}
			w.changed, w.isOldVersionKnown = versions.advance(row)
			if lastCommitOf[id] = i; c.mayBeOfApp() {
				w.stored = eventOfRow(row)
				all = append(all, w)
			}
		}
	}
	for i, w := range all {
		all[i].lastWriter = l.Commits[lastCommitOf[w.Identity()]].Program
		all[i].isTakenUp = w.Identity() != "" && lastCommitOf[w.Identity()] > w.commit
	}
	end := l.Calls[0].AnsweredAt
	if i := slices.IndexFunc(all, func(w write) bool { return !w.isIncidental }); i >= 0 && !l.Commits[all[i].commit].MayBeOfHandler {
		end = max(end, all[i].at)
	}
	return lists.Keep(all, func(w write) bool { return w.at <= end })
}

// candidates returns the writes that may decide.
func (d *decider) candidates() []write {
	if len(d.stated) > 0 {
		return lists.Keep(d.writes, func(w write) bool { return !w.isNoise && slices.Contains(d.stated, changeOf(w.Change).String()) })
	}
	return lists.Keep(d.writes, func(w write) bool {
		return !w.isIncidental && !slices.Contains(d.outbox, w.Table) && !isNamedAsOutbox(w.Change)
	})
}

// candidatesFor is for an event that the request itself sends or stores, so that no audit row can have set it off.
func (d *decider) candidatesFor(e event) []write {
	return lists.Keep(d.candidates(), func(w write) bool { return len(d.stated) > 0 || !w.isBookkeepingFor(e) && !d.awaitsSubject(w, e) })
}

var auditNamePattern = lazyregexp.New(`(?i)audit|(^|_)(logs?|history)$`)

// withoutAuditRows leaves out each row that only reports on another of the writes. It shares that one's key with the event.
func (d *decider) withoutAuditRows(writes []write) []write {
	if len(d.stated) > 0 {
		return writes
	}
	isAudit := func(w write) bool { return w.Adds() && auditNamePattern.MatchName(w.Table) }
	isKey := map[string]bool{}
	for _, w := range lists.Keep(writes, func(w write) bool { return !isAudit(w) }) {
		for _, key := range keysOf(w.Change) {
			isKey[key] = true
		}
	}
	return lists.Keep(writes, func(w write) bool {
		return !isAudit(w) || !slices.ContainsFunc(valuesOf(w.Change), func(value string) bool { return isKey[value] })
	})
}

// decideByRow returns the write that decides for an event with an outbox row.
func (d *decider) decideByRow(e event, row write) write {
	candidates := d.candidatesFor(e)
	if together := lists.Keep(candidates, func(w write) bool { return w.commit == row.commit }); len(together) > 0 {
		if subjects := d.earlierSubjects(e, row, together); len(subjects) > 0 {
			return likeliestIn(nearestCommit(subjects, row.at), e)
		}
		return likeliestIn(d.withoutAuditRows(together), e)
	}
	if len(d.stated) == 0 {
		isOnlyOutbox := d.isOnlyMessage(row, e)
		isOnlyChange := len(candidates) > 0 && candidates[0].commit == candidates[len(candidates)-1].commit
		candidates = lists.Keep(candidates, func(w write) bool {
			isNamed := e.hasKeyOf(w.Change) || row.stored.hasKeyOf(w.Change)
			hasNewValue := !w.mayRecordSending() && e.hasValueOf(w.changed)
			isImplied := isOnlyChange && w.at < row.at && hasNewValue
			return isOnlyOutbox && (isNamed || isImplied)
		})
	}
	if len(candidates) > 0 {
		return likeliestIn(nearestCommit(fromSubject(d.withoutAuditRows(candidates), e, row.at), row.at), e)
	}
	if w, isFound := d.askRetries(e, row, d.candidatesBefore(row, e)); isFound {
		return w
	}
	return row
}

// isOnlyMessage is false for a row of messages or tasks without a payload, which may be what the service is about.
func (d *decider) isOnlyMessage(row write, e event) bool {
	return isNamedAsOutbox(row.Change) || row.Row.HasDocument() || d.isStoredMessage(row, e)
}

func (d *decider) candidatesBefore(row write, e event) []write {
	return lists.Keep(d.candidatesFor(e), func(w write) bool { return w.commit < row.commit })
}

// decideByTime is for an event without an outbox row. The result first is the earliest write that may justify it.
func (d *decider) decideByTime(e event, isDirect bool) (due, first write, isFound bool) {
	candidates := d.candidates()
	if isDirect {
		candidates = d.candidatesFor(e)
	}
	if len(candidates) == 0 {
		return write{}, write{}, false
	}
	// Any row may have set off a worker, so only what the request sends itself is narrowed by names.
	if named := lists.Keep(candidates, func(w write) bool { return e.countShared(w.Change) > 0 }); isDirect && len(named) > 0 {
		candidates = named
	}
	if candidates = d.withoutAuditRows(candidates); isDirect {
		candidates = fromSubject(candidates, e, e.At)
	}
	due = likeliestIn(nearestCommit(fromOwnItem(candidates, e), e.At), e)
	if candidates[0].commit == due.commit {
		return due, due, true
	}
	return due, candidates[0], true
}

// fromOwnItem leaves out the earlier items of a bulk request, which may share values such as a status with the event's own.
func fromOwnItem(writes []write, e event) []write {
	own := slices.IndexFunc(writes, func(w write) bool { return e.hasKeyOf(w.Change) })
	if own < 0 {
		return writes
	}
	return lists.Keep(writes, func(w write) bool { return w.Table != writes[own].Table || w.position >= writes[own].position })
}

// nearestCommit returns the writes of the last commit until that time, or else of the first one.
func nearestCommit(writes []write, until time.Duration) []write {
	commit := writes[0].commit
	for _, w := range writes {
		if w.at <= until {
			commit = w.commit
		}
	}
	return lists.Keep(writes, func(w write) bool { return w.commit == commit })
}

// likeliestIn chooses the write that stands for a transaction.
func likeliestIn(commit []write, e event) write {
	for _, names := range []func(outboxrow.Change) bool{e.hasKeyOf, e.hasPrimaryKeyOf} {
		if named := lists.Keep(commit, func(w write) bool { return names(w.Change) }); len(named) > 0 {
			commit = named
		}
	}
	return commit[max(0, slices.IndexFunc(commit, func(w write) bool { return w.Adds() }))]
}

// newStates returns the states into which the deciding updates put their rows. They tell a payment from a cancellation at the same
// path, even if their events have one type.
func (r *Route) newStates() (states []string) {
	for _, o := range r.Outputs {
		for _, d := range lists.Keep(o.Due, func(d Decision) bool { return d.Kind == outboxrow.Update }) {
			states = lists.AppendNew(states, d.States)
		}
	}
	return states
}

func (d *decider) decisionAt(w write) Decision {
	decision := Decision{Change: changeOf(w.Change), States: statesOf(w.Change)}
	for _, earlier := range d.writes[:w.position+1] {
		if !earlier.isNoise && changeOf(earlier.Change) == decision.Change && statesOf(earlier.Change) == decision.States {
			decision.Rows++
		}
	}
	return decision
}
