package diagnosis

import (
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// relayStatements returns the answered statements with which the publisher may have looked for events. If the app is
// also the relay, the statements that it sent while it placed an order are left out.
func relayStatements(v *history.View) (statements []*history.Exchange) {
	publisher := v.Publisher()
	isDuringCall, openCalls := map[*history.Event]bool{}, 0
	for i, e := range v.Events {
		switch {
		case e.Call != nil:
			openCalls++
		case e.Answer != nil:
			openCalls--
		case openCalls > 0 && publisher == faults.App:
			isDuringCall[&v.Events[i]] = true
		}
	}
	for _, x := range v.Exchanges() {
		poll, isPoll := x.Poll()
		if isPoll && poll.CanFindRows() && x.Role() == publisher && x.Request != nil && x.ReplyDelivered() && !isDuringCall[x.Request] {
			statements = append(statements, x)
		}
	}
	return statements
}

// pollStatements returns the statement with which the relay polls, and its exchanges by their requests. That is the
// statement that most often found nothing. A statement on a table that the app writes is preferred, because a relay
// may also check a lock or its connection at another rate.
func pollStatements(v *history.View) (label.Label, map[*history.Event]*history.Exchange) {
	statements, idleCount := relayStatements(v), map[label.Label]int{}
	for _, x := range statements {
		if poll, _ := x.Poll(); poll.FoundNothing {
			idleCount[poll.Label]++
		}
	}
	tables := newTraffic(v.Events).summarizeBetween(faults.App, faults.Postgres).writtenTables
	candidates := slices.Sorted(maps.Keys(idleCount))
	if onTables := slices.DeleteFunc(slices.Clone(candidates), func(l label.Label) bool { return !slices.Contains(tables, l.WordsAfterVerb()) }); len(onTables) > 0 {
		candidates = onTables
	}
	if len(candidates) == 0 {
		return "", nil
	}
	poll := slices.MaxFunc(candidates, func(a, b label.Label) int { return idleCount[a] - idleCount[b] })
	polls := map[*history.Event]*history.Exchange{}
	for _, x := range statements {
		if x.Label.WithoutIdle() == poll {
			polls[x.Request] = x
		}
	}
	return poll, polls
}

// idlePeriod is a time in which one relay had nothing to do, and only its own timer made it poll.
type idlePeriod struct {
	// requests holds the times at which the relay sent its poll statement. Only the last of them may have found rows.
	requests []time.Duration
	end      time.Duration
}

// newIdlePeriod returns the period of the requests. If no statement comes twice, they are the steps of one poll, such as
// the release of old claims and the next claim, and the pauses between them are no poll intervals.
func newIdlePeriod(requests []*history.Exchange, end time.Duration) idlePeriod {
	p, isSeen := idlePeriod{end: end}, map[uint32]bool{}
	for _, x := range requests {
		p.requests, isSeen[x.Reply.Wire.SQL] = append(p.requests, x.Request.At), true
	}
	if len(isSeen) == len(requests) {
		p.requests = p.requests[len(requests)-1:]
	}
	return p
}

// wakeUpTime is how soon after an order a poll of the same process may have been caused by that order.
const wakeUpTime = 100 * time.Millisecond

// idlePeriods returns the idle periods of all relays. A period ends when a poll finds rows, or when something else
// than the timer may have caused the next poll: a notification, an order in the same process, or a restart.
func idlePeriods(v *history.View) (periods []idlePeriod) {
	poll, polls := pollStatements(v)
	if poll == "" {
		return nil
	}
	requestsByInstance := map[string][]*history.Exchange{}
	endPeriod := func(instance string, at time.Duration) {
		if requests := requestsByInstance[instance]; len(requests) > 0 {
			periods = append(periods, newIdlePeriod(requests, at))
		}
		delete(requestsByInstance, instance)
	}
	lastAnswerAt := -wakeUpTime
	isStarting := map[string]bool{} // an ORM asks the catalog again and again while it starts
	for i, e := range v.Events {
		switch x, isPoll := polls[&v.Events[i]]; {
		case isPoll && isStarting[x.Instance()]:
		case isPoll:
			if v.Publisher() == faults.App && e.At-lastAnswerAt < wakeUpTime {
				endPeriod(x.Instance(), e.At)
			}
			requestsByInstance[x.Instance()] = append(requestsByInstance[x.Instance()], x)
			if !x.Label.IsIdle() {
				endPeriod(x.Instance(), e.At)
			}
		case e.Answer != nil:
			lastAnswerAt = e.At
		case e.Wire != nil && e.Wire.What == history.WireRequest && history.PollOf(e.Wire).Label == poll:
			endPeriod(history.InstanceOf(e.Wire.Link), e.At) // this may be a poll, or a part of an order
		case e.Wire != nil && (e.Wire.What == history.WirePush || label.KindOf(e.Wire.Label).IsPublish()):
			endPeriod(history.InstanceOf(e.Wire.Link), e.At)
		case e.Process != nil && e.Process.Ended():
			endPeriod(e.Process.Instance, e.At)
		case e.Process != nil:
			isStarting[e.Process.Instance] = e.Process.What == history.ProcessStarted && e.Process.HasReadyRule
		case e.Stall != nil:
			clear(requestsByInstance) // the harness did not run, so the times in these periods are too long
		}
	}
	for instance := range requestsByInstance {
		endPeriod(instance, v.Events[len(v.Events)-1].At)
	}
	return periods
}

// pollIntervals returns the times from the start of one poll to the start of the next. One poll may send its statement
// several times, for example once for each partition.
func pollIntervals(periods []idlePeriod) (intervals []time.Duration) {
	pause := typicalPause(periods)
	for _, p := range periods {
		pollStart := p.requests[0]
		for i, at := range p.requests[1:] {
			if pause > 0 && at-p.requests[i] > pause/2 {
				intervals, pollStart = append(intervals, at-pollStart), at
			}
		}
	}
	return intervals
}

// typicalPause returns the length of the pauses between two requests in which the relays spent most of their idle
// time. It returns 0 if the relays spent more time in much longer pauses whose end was not seen. The pauses that were
// seen then lie within a poll, and not between two polls.
func typicalPause(periods []idlePeriod) time.Duration {
	var pauses []time.Duration
	var total time.Duration
	for _, p := range periods {
		for i, at := range p.requests[1:] {
			pauses, total = append(pauses, at-p.requests[i]), total+at-p.requests[i]
		}
	}
	slices.Sort(pauses)
	var typical, shorter, unfinished time.Duration
	for _, pause := range pauses {
		if shorter < total/2 {
			typical, shorter = pause, shorter+pause
		}
	}
	for _, p := range periods {
		if silence := p.end - p.requests[len(p.requests)-1]; silence > 2*typical {
			unfinished += silence
		}
	}
	if unfinished > total {
		return 0
	}
	return typical
}
