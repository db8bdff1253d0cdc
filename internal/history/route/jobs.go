package route

import (
	"fmt"
	"maps"
	"slices"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
)

// A job in a queue of the database need not send a message. This file takes the rows that its worker commits for the outputs of the route.

// LearnJobs is [Learn] for the rows that the request's jobs owe. The route has no outputs if there are none.
func LearnJobs(l Lesson, entry manifest.Route) (*Route, error) {
	ofMessages, d := &Route{}, &decider{writes: writesOf(l), stated: entry.Decides, isTaken: map[int]bool{}, again: l.Again, retries: l.Retries}
	d.writes = beforeFirstClaim(d.writes, l.Commits)
	d.outboxRowsOf(ofMessages.addOutputs(l.ownEvents(d.writes), l.Commits), l.Calls[0])
	jobs := lists.Keep(d.writes, func(w write) bool { return l.isJob(w) && !d.isTaken[w.position] })
	hasOnlySenders := len(jobs) == 0 && slices.ContainsFunc(d.writes, l.isJob)
	if hasOnlySenders {
		jobs = lists.Keep(d.writes, l.isJob)
	}
	for _, job := range jobs {
		d.outbox = lists.AppendNew(d.outbox, job.Table)
	}
	r := &Route{Outbox: d.outbox, OldRows: l.oldVersions(), Effects: map[faults.Role]manifest.Footprint{}}
	if err := d.checkStated(); err != nil || len(d.writes) == 0 {
		return r, err
	}
	due, isFound := d.decideForJobs(jobs)
	if isFound {
		r.First = changeOf(due.Change)
	}
	r.learnRequest(l, d)
	r.learnMarks(l.Commits)
	// A service that sends messages may do much after a request that nobody has promised.
	if !isFound || len(jobs) == 0 && len(l.Background.Types()) > 0 {
		return r, nil
	}
	last := d.writes[len(d.writes)-1].commit
	effects := r.effectsOfJobs(l, d.keysOfMessages(), func(commit int) bool { return commit > last })
	if hasOnlySenders {
		effects = r.withoutRecordsOfSending(effects, l, d, entry)
	}
	if len(jobs) == 0 && !slices.ContainsFunc(effects, d.isBeyondMark) { // a sender whose mails are turned off still marks its rows
		return r, nil
	}
	if len(effects) > 0 {
		r.stops = d.stops
	}
	for _, e := range effects {
		name := manifest.OwedByJob(e)
		o := Output{Type: name, Sender: l.lastWriterOf(e.Table), Due: []Decision{d.decisionAt(due)}}
		if len(jobs) == 0 {
			r.Unstored = append(r.Unstored, name)
		} else {
			o.noteRow(jobs[0], due)
			r.noteUnrelated(d, event{eventType: "a job", fields: jobs[0].stored.fields}, due)
		}
		r.Outputs = append(r.Outputs, o)
		r.addJobEffect(name, e)
	}
	return r, nil
}

// withoutRecordsOfSending takes the effects of a job that also sends a message. Such a job may rightly keep a row for each attempt, so
// only the manifest makes an effect due that could be one.
func (r *Route) withoutRecordsOfSending(effects []manifest.Effect, l Lesson, d *decider, entry manifest.Route) (owed []manifest.Effect) {
	var subjects []string
	for _, w := range lists.Keep(d.writes, func(w write) bool { return !slices.Contains(d.outbox, w.Table) }) {
		subjects = append(subjects, keysOf(w.Change)...)
	}
	for _, e := range effects {
		if line := manifest.OwedByJob(e); slices.Contains(entry.Owes, line) || l.isDoneBeforeSending(e.Table, subjects, d.writes[len(d.writes)-1]) {
			owed = append(owed, e)
		} else {
			r.LeftOut = lists.AppendNew(r.LeftOut, fmt.Sprintf("%q, which may record each attempt to send", line))
		}
	}
	return owed
}

// isDoneBeforeSending reports whether a job has changed the table only before its first message, and has named one of the subjects there.
func (l Lesson) isDoneBeforeSending(table string, subjects []string, lastOfRequest write) (namesSubject bool) {
	sent := lists.Keep(eventsIn(l.Sent...), func(e event) bool { return e.At > lastOfRequest.at })
	for _, c := range l.Commits[lastOfRequest.commit+1:] {
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return row.Table == table }) {
			if len(sent) == 0 || c.At >= sent[0].At {
				return false
			}
			namesSubject = namesSubject || slices.ContainsFunc(row.Row, func(c outboxrow.Column) bool { return slices.Contains(subjects, c.Value) })
		}
	}
	return namesSubject
}

func (d *decider) isBeyondMark(e manifest.Effect) bool {
	return !slices.ContainsFunc(d.writes, func(w write) bool { return w.Adds() && w.Table == e.Table })
}

func (r *Route) addJobEffect(name string, e manifest.Effect) {
	if r.jobEffects == nil {
		r.jobEffects = map[string]string{}
	}
	r.jobEffects[name] = e.String()
}

// beforeFirstClaim leaves out what a worker inside the app has done before the answer. That begins when it changes a job's row, or
// commits right after it has read the jobs.
func beforeFirstClaim(writes []write, commits []Commit) []write {
	commitByJob := map[string]int{}
	var tables []string
	for _, w := range writes {
		added, isJob := commitByJob[w.Identity()]
		followsRead := w.position > 0 && writes[w.position-1].commit < w.commit && slices.ContainsFunc(tables, commits[w.commit].LastRead.NamesTable)
		if isJob && added < w.commit || followsRead {
			return lists.Keep(writes, func(earlier write) bool { return earlier.commit < w.commit })
		}
		if w.Adds() && w.Identity() != "" && isNamedAsOutbox(w.Change) {
			commitByJob[w.Identity()], tables = w.commit, lists.AppendNew(tables, w.Table)
		}
	}
	return writes
}

// isJob is false for a row that a worker only changes, such as an order whose status it sets.
func (l Lesson) isJob(w write) bool {
	if !w.Adds() || !w.isTakenUp || w.lastWriter.Base() == faults.Consumer {
		return false
	}
	isDeleted := func(row outboxrow.Change) bool { return row.Kind == outboxrow.Delete && row.Identity() == w.Identity() }
	hasPayload := w.Row.HasDocument() && typeIn(w.stored.fields) != ""
	return mayHoldOutputs(w.Change) || hasPayload ||
		slices.ContainsFunc(l.Commits, func(c Commit) bool { return slices.ContainsFunc(c.Changes, isDeleted) })
}

// decideForJobs takes the last of several jobs, because the rows do not show which of them an effect belongs to.
func (d *decider) decideForJobs(jobs []write) (due write, isFound bool) {
	if len(jobs) == 0 {
		due, _, isFound = d.decideByTime(event{Message: Message{At: NoAnswer}}, false)
		return due, isFound
	}
	for _, job := range jobs {
		e := job.stored
		e.At = job.at
		// A queue may keep a job in several tables, and only one of them names the subject.
		w := d.decideByRow(e, job)
		isBetter := !slices.Contains(d.outbox, w.Table) && (w.commit > due.commit || slices.Contains(d.outbox, due.Table))
		if !isFound || isBetter {
			due, isFound = w, true
		}
	}
	return due, true
}

// keysOfMessages has the identities and the keys of the outbox rows whose messages have gone out.
func (d *decider) keysOfMessages() map[string]bool {
	isOfMessage := map[string]bool{}
	for _, w := range lists.Keep(d.writes, func(w write) bool { return d.isTaken[w.position] && w.Identity() != "" }) {
		for _, key := range append(keysOf(w.Change), w.Identity()) {
			isOfMessage[key] = true
		}
	}
	return isOfMessage
}

// effectsOfJobs leaves out the transactions about a message's row, which are its sender's bookkeeping.
func (r *Route) effectsOfJobs(l Lesson, isOfMessage map[string]bool, followsRequest func(commit int) bool) (effects []manifest.Effect) {
	isAboutMessage := func(row outboxrow.Change) bool {
		return isOfMessage[row.Identity()] || slices.ContainsFunc(valuesOf(row), func(value string) bool { return isOfMessage[value] })
	}
	l = l.withGuests(r) // the result has commits of its own
	for i, c := range l.Commits {
		l.Commits[i].Changes = lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !slices.Contains(r.Outbox, row.Table) })
		if followsRequest(i) && c.Program.Base() != faults.Consumer && !slices.ContainsFunc(c.Changes, isAboutMessage) {
			l.Commits[i].Program = jobWorker
		}
	}
	record, a := footprint.Record{Commits: l.commitsFor(jobWorker, nil), OrderTable: r.First.Table, MachineNames: l.Background.MachineNames}, r.Attribute(l.Calls, l.Commits)
	for _, call := range l.Calls {
		got := footprint.Event{ID: call.Token, Type: manifest.OperationPlace, OrderNames: []string{call.Token}, RowKeys: a.KeysOf(call.Token)}
		record.Deliveries = append(record.Deliveries, footprint.Delivery{Event: got, At: call.SentAt})
	}
	learned := footprint.LearnOfHandlers(record, func(e manifest.Effect) bool { return !auditNamePattern.MatchName(e.Table) })
	for _, c := range lists.Keep(record.Commits, func(c footprint.Commit) bool { return c.IsOwn }) {
		for _, row := range lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !learned.Names(row.Table) }) {
			r.LeftOut = lists.AppendNew(r.LeftOut, "what its jobs change in "+row.Table+", which shows no effect that can be counted")
		}
	}
	return learned[manifest.OperationPlace]
}

// jobWorker stands for whichever process has run a job.
const jobWorker faults.Role = "worker"

func (l Lesson) lastWriterOf(table string) (program faults.Role) {
	for _, c := range l.Commits {
		if slices.ContainsFunc(c.Changes, func(row outboxrow.Change) bool { return row.Table == table }) {
			program = c.Program
		}
	}
	return program
}

// keepRepeatedJobEffects is for a repeated route. A row may be new only the first time.
func (r *Route) keepRepeatedJobEffects(l Lesson) {
	a, isRepeated := r.Attribute(l.Calls, l.Commits), map[string]bool{}
	for _, e := range r.effectsOfJobs(l, nil, func(commit int) bool { return !a.decides(commit) }) {
		isRepeated[e.String()] = true
	}
	r.jobEffects = maps.Clone(r.jobEffects)
	maps.DeleteFunc(r.jobEffects, func(_, effect string) bool { return !isRepeated[effect] })
	r.Outputs = lists.Keep(r.Outputs, func(o Output) bool { return r.jobEffects[o.Type] != "" })
}

func (a *Attribution) decides(commit int) bool {
	return slices.ContainsFunc(a.commits[commit].Changes, func(row outboxrow.Change) bool { return changeOf(row) == a.route.First })
}
