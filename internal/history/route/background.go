package route

import (
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outboxrow"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// These limits say how long a lesson waits for more, on the service's clock.
const (
	// MinRestTime is longer than the usual poll intervals of five and ten seconds.
	MinRestTime = 12 * time.Second
	// longestUsualDelay covers a job that runs once a minute. A later output counts only in a service that has no earlier one.
	longestUsualDelay = 65 * time.Second
)

// Background is what one pass through all requests, and the idle time after it, show about the service as a whole.
type Background struct {
	// Changes has what the service commits while it is idle, or for most reads.
	Changes map[Change]bool
	// RestTime is how long the service must do nothing before a request has had all its outputs.
	RestTime time.Duration
	// ShortRestTime is enough on a clock that cannot skip, once [Background.HasAllWorkOf] is true. It is 0 if the pass lacks the evidence.
	ShortRestTime time.Duration
	// IsAlwaysBusy means that some process never sleeps.
	IsAlwaysBusy bool
	// MachineNames stay out of what is learned.
	MachineNames footprint.MachineNames
	noise        noisyColumns
	timerMails   []envelope
	outbox       outboxTables
	// announced is nil unless the pass has rolled an insert back.
	announced map[eventField][]outboxrow.Change
	// isOfRequests has each type of message. It is false for those that idle time brings.
	isOfRequests map[string]bool
	// dueByFootprint has the kinds of step that have followed from the requests with each footprint.
	dueByFootprint map[string][]string
}

// followsRequests is false for a type that the pass has not seen either, because a rare timer may have sent it.
func (b Background) followsRequests(e event) bool {
	return b.isOfRequests[e.eventType] && !b.isMailOfTimer(e)
}

// Types returns the types of the messages that have followed the requests.
func (b Background) Types() []string {
	return lists.Keep(slices.Sorted(maps.Keys(b.isOfRequests)), func(eventType string) bool { return b.isOfRequests[eventType] })
}

// Pass is what a service has done during all requests, and in the idle time until End.
type Pass struct {
	Activity
	Requests []PlayedRequest
	End      time.Duration
	// Polls has the times of each kind of exchange in the idle time. It is nil if the clock has skipped, or if some are not seen.
	Polls map[string][]time.Duration
}

// GiveOverlapsToRequests takes each commit away from a consumer's call if a request was open too. Only a lesson keeps the two apart.
func (p Pass) GiveOverlapsToRequests() {
	for i, c := range p.Commits {
		if c.Caller != "" && slices.ContainsFunc(p.Requests, func(r PlayedRequest) bool { return r.isOpenAt(c.At) }) {
			p.Commits[i].Program, p.Commits[i].Caller = faults.App, ""
		}
	}
}

// PlayedRequest is one request of a pass that has worked, or has left a trace.
type PlayedRequest struct {
	Call
	Name   string
	IsRead bool
}

// LearnBackground needs at least one request.
func LearnBackground(p Pass) Background {
	b := Background{Changes: p.changesOfReads(), isOfRequests: map[string]bool{}, outbox: p.findOutboxTables()}
	timesByType := map[string][]time.Duration{}
	b.timerMails = p.mailsOfTimers()
	for _, e := range eventsIn(p.Sent...) {
		if e.At >= p.Requests[0].SentAt && !e.isCallOfConsumer() && !b.isMailOfTimer(e) {
			timesByType[e.eventType] = append(timesByType[e.eventType], e.At)
		}
	}
	var delays []time.Duration
	for eventType, times := range timesByType {
		if b.isOfRequests[eventType] = !p.recursInIdleTime(times); b.isOfRequests[eventType] {
			delays = append(delays, times[0]-p.idleSince())
		}
	}
	timesByChange := p.timesOfChanges(b.followsRequests)
	for change, times := range timesByChange {
		b.Changes[change] = b.Changes[change] || p.recursInIdleTime(times)
	}
	p.addUpserts(b.Changes, timesByChange)
	b.noise, b.announced = p.noisyColumnsOf(b.Changes), p.announcedRows()
	b.RestTime = restTimeFor(append(delays, p.delaysIn(b.outbox)...))
	if p.Polls != nil {
		b.learnShortRest(p)
	}
	return b
}

// timesOfChanges dates a consumer's first row for an event of the requests at their end. A retry may bring that row at any time, and would
// make the consumer's work look like a timer's.
func (p Pass) timesOfChanges(followsRequests func(event) bool) map[Change][]time.Duration {
	type work struct {
		Change
		program faults.Role
		id      string
	}
	isOfEvent, isDone := map[string]bool{}, map[work]bool{}
	for _, e := range lists.Keep(eventsIn(p.Sent...), followsRequests) {
		for _, f := range e.fields {
			isOfEvent[f.Value] = hasGeneratedPart(f.Value)
		}
	}
	timesByChange := map[Change][]time.Duration{}
	for _, c := range p.Commits {
		for _, row := range c.Changes {
			at := c.At
			if at > p.idleSince() && c.Program.Base() == faults.Consumer {
				for _, id := range lists.Keep(valuesOf(row), func(value string) bool { return isOfEvent[value] }) {
					if w := (work{changeOf(row), c.Program, id}); !isDone[w] {
						at, isDone[w] = p.idleSince(), true
					}
				}
			}
			timesByChange[changeOf(row)] = append(timesByChange[changeOf(row)], at)
		}
	}
	return timesByChange
}

// addUpserts takes an insert for an update of idle time, unless a request may have made one. A heartbeat inserts its row again
// after a state has replaced it.
func (p Pass) addUpserts(isUsual map[Change]bool, timesByChange map[Change][]time.Duration) {
	for change, times := range timesByChange {
		insert := Change{outboxrow.Insert, change.Table}
		followsRequest := slices.ContainsFunc(timesByChange[insert], func(at time.Duration) bool { return at >= p.Requests[0].SentAt })
		if change.Kind == outboxrow.Update && p.recursInIdleTime(times) && !followsRequest {
			isUsual[insert] = true
		}
	}
}

func (p Pass) idleSince() time.Duration { return p.Requests[len(p.Requests)-1].AnsweredAt }

// recursInIdleTime tells a timer from a relay that catches up, which soon comes to an end.
func (p Pass) recursInIdleTime(times []time.Duration) bool {
	idle := lists.Keep(times, func(at time.Duration) bool { return at > p.idleSince() })
	return len(idle) > 1 && idle[len(idle)-1]-idle[0] > (p.End-p.idleSince())/3
}

// changesOfReads returns what most kinds of read commit, such as a session's expiry or a rate limit.
func (p Pass) changesOfReads() map[Change]bool {
	var reads []string
	readsByChange, isUsual := map[Change][]string{}, map[Change]bool{}
	for _, r := range lists.Keep(p.Requests, func(r PlayedRequest) bool { return r.IsRead }) {
		reads = lists.AppendNew(reads, r.Name)
		for _, row := range p.rowsOf(r.Call) {
			readsByChange[changeOf(row)] = lists.AppendNew(readsByChange[changeOf(row)], r.Name)
		}
	}
	for change, names := range readsByChange {
		isUsual[change] = len(names) > 1 && 2*len(names) > len(reads)
	}
	return isUsual
}

// rowsOf returns what the app has committed while a call was open.
func (a Activity) rowsOf(call Call) (rows []outboxrow.Change) {
	for _, c := range a.Commits {
		if c.mayBeOfApp() && call.isOpenAt(c.At) {
			rows = append(rows, c.Changes...)
		}
	}
	return rows
}

// delaysIn returns how long each row has waited for its relay.
func (p Pass) delaysIn(outbox outboxTables) (delays []time.Duration) {
	addedAt := map[string]time.Duration{}
	for _, c := range p.Commits {
		for _, row := range lists.Keep(c.Changes, outbox.mayHoldOutputs) {
			if since, isWaiting := addedAt[row.Identity()]; row.Adds() {
				addedAt[row.Identity()] = c.At
			} else if isWaiting {
				delays = append(delays, c.At-since)
				delete(addedAt, row.Identity())
			}
		}
	}
	return delays
}

func restTimeFor(delays []time.Duration) time.Duration {
	if usual := lists.Keep(delays, func(d time.Duration) bool { return d <= longestUsualDelay }); len(usual) > 0 {
		delays = usual
	}
	longest := slices.Max(append(delays, 0))
	if longest > MinRestTime { // the pass may have met a timer of a minute late in its period
		return max(longestUsualDelay, longest+longest/4)
	}
	return max(MinRestTime, 2*longest)
}

// CountWork returns a number that grows with all that a request may have caused.
func (b Background) CountWork(a Activity) (count int) {
	for _, c := range a.Commits {
		count += len(lists.Keep(c.Changes, func(row outboxrow.Change) bool { return !b.Changes[changeOf(row)] }))
	}
	return count + len(lists.Keep(eventsIn(a.Sent...), b.followsRequests))
}

// FootprintOf returns the same text for two calls that have done the same before their answers. It leaves out the marks of a relay.
func (b Background) FootprintOf(call Call, a Activity) string {
	text := b.describeRows(a.rowsOf(call), nil)
	if text == "" && slices.ContainsFunc(a.Sent, func(m Message) bool { return m.Program == faults.App && call.isOpenAt(m.At) }) {
		return "a message"
	}
	return text
}

func (b Background) typesOf(row outboxrow.Change) (types string) {
	for _, c := range row.Row {
		if b.outbox.mayHoldOutputs(row) && typeColumnPattern.MatchName(c.Name) && typeValuePattern.MatchString(c.Value) {
			types += " " + withoutIDs(c.Value)
		}
	}
	return types
}

// MayAwaitRelay reports whether nothing has been sent, or a row of an outbox has not been touched.
func (a Activity) MayAwaitRelay() bool {
	isWaiting := map[string]bool{}
	for _, c := range a.Commits {
		for _, row := range lists.Keep(c.Changes, isNamedAsOutbox) {
			isWaiting[row.Identity()] = row.Adds()
		}
	}
	// A relay with a cursor touches no row, but it has sent them all.
	waiting := lists.Keep(slices.Collect(maps.Values(isWaiting)), func(is bool) bool { return is })
	return len(a.Sent) == 0 || len(waiting) > 0 && len(eventsIn(a.Sent...)) < len(isWaiting)
}
