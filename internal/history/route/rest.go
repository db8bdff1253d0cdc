package route

import (
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/spec/lists"
)

// This file ends a wait for rest by evidence, for a service whose clock cannot skip. The pass has shown how often the service looks
// for work, how long that work takes, and what follows from each kind of request.

// tailTime lets a step's last exchanges pass, such as the acknowledgement after a commit.
const tailTime = 500 * time.Millisecond

// EnoughIdleTime is a silence in which each poller with a usual interval has looked for work.
const EnoughIdleTime = MinRestTime + tailTime

// learnShortRest needs the other fields.
func (b *Background) learnShortRest(p Pass) {
	const shortest = time.Second
	work := lists.Keep(p.steps(), func(s step) bool { return len(b.kindsOf(s)) > 0 })
	lastWork, longestDelay := p.idleSince(), time.Duration(0)
	dueByRequest := make([][]string, len(p.Requests))
	for _, s := range work {
		owners := s.owners
		for i := 0; len(s.owners) == 0 && i < len(p.Requests) && p.Requests[i].SentAt <= s.at; i++ {
			owners = append(owners, i) // it may have followed from any earlier request
		}
		for _, i := range owners {
			dueByRequest[i] = appendAllNew(dueByRequest[i], b.kindsOf(s))
		}
		lastWork, longestDelay = max(lastWork, s.at), max(longestDelay, s.at-p.Requests[owners[0]].SentAt)
	}
	if p.End-lastWork < EnoughIdleTime {
		return
	}
	poll := p.longestPollInterval(lastWork + tailTime)
	b.ShortRestTime, b.dueByFootprint = max(shortest, longestDelay+poll+poll/4), map[string][]string{}
	for i, r := range p.Requests {
		footprint := b.FootprintOf(r.Call, p.Activity)
		b.dueByFootprint[footprint] = appendAllNew(b.dueByFootprint[footprint], dueByRequest[i])
	}
}

func appendAllNew(list, more []string) []string {
	for _, x := range more {
		list = lists.AppendNew(list, x)
	}
	return list
}

// kindsOf leaves out what the service also does by itself.
func (b Background) kindsOf(s step) (kinds []string) {
	if e := s.sent; e != nil && (e.isCallOfConsumer() || b.followsRequests(*e)) {
		return []string{e.eventType}
	}
	for _, row := range s.rows {
		if !b.Changes[changeOf(row)] {
			kinds = lists.AppendNew(kinds, changeOf(row).String())
		}
	}
	return kinds
}

// longestPollInterval takes a statement that came only once for a poll too.
func (p Pass) longestPollInterval(since time.Duration) (longest time.Duration) {
	for times := range maps.Values(p.Polls) {
		times = lists.Keep(times, func(at time.Duration) bool { return at > since })
		if len(times) == 1 {
			return p.End - since
		}
		for i := 1; i < len(times); i++ {
			longest = max(longest, times[i]-times[i-1], p.End-times[len(times)-1])
		}
	}
	return longest
}

// HasAllWorkOf reports whether the activity has each kind of step that has followed from such a call in the pass.
func (b Background) HasAllWorkOf(call Call, a Activity) bool {
	due, isKnown := b.dueByFootprint[b.FootprintOf(call, a)]
	var done []string
	for _, s := range (Pass{Activity: a, Requests: []PlayedRequest{{Call: call}}}).steps() {
		done = appendAllNew(done, b.kindsOf(s))
	}
	return isKnown && !slices.ContainsFunc(due, func(kind string) bool { return !slices.Contains(done, kind) })
}

// LastStepAt returns 0 if nothing was committed or sent.
func (a Activity) LastStepAt() (at time.Duration) {
	for _, c := range a.Commits {
		at = max(at, c.At)
	}
	for _, m := range a.Sent {
		at = max(at, m.At)
	}
	return at
}
