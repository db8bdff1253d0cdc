package outlook

import (
	"slices"
	"strings"
	"time"

	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/spec/label"
)

// polls tracks the runs of each [history.PollStatement] of a role. A poll may consist of several statements, and a relay
// may run other statements beside it, so the number of polls is the count of the most frequent statement.
type polls struct {
	byStatement        map[history.PollStatement]*runs
	lastAt, lastIdleAt time.Duration
	// lastLookAt is when a statement that names a table or a function last ended. A pool's ping names neither.
	lastLookAt time.Duration
	// interval is the longest pause between two idle polls of one relay that no fault or restart explains.
	interval        time.Duration
	pauseByInstance map[string]*pollPause
	// outbox holds the tables on the path of an event. Once the role is seen to poll one of them, its other statements are
	// background, such as a heartbeat, and no longer count as polls.
	outbox      []string
	pollsOutbox bool
}

// pollPause is the time since one relay's last idle poll.
type pollPause struct {
	since time.Duration
	// slept is the uncounted time of the clock in which the relay has not polled. It leaves out lastStep, because the next poll
	// may have been due at any moment of that step.
	slept, lastStep time.Duration
}

// runs are the times at which one statement ended.
type runs struct {
	times []time.Duration
	// period is the time between the last two runs that had no fault or restart between them, or 0.
	period        time.Duration
	isInterrupted bool
	wasIdle       bool // the last run found nothing
}

// PollIntervalOf returns the [history.Baseline.PollInterval] of a finished history.
func PollIntervalOf(h []history.Event) time.Duration {
	f := New(nil)
	for i := range h {
		f.Observe(&h[i])
	}
	return f.relays.polls.interval
}

func newPolls() polls {
	return polls{byStatement: map[history.PollStatement]*runs{}, pauseByInstance: map[string]*pollPause{}}
}

func (p *polls) add(at time.Duration, w *history.Wire) {
	poll := history.PollOf(w)
	s := p.byStatement[poll.PollStatement]
	if s == nil {
		s = &runs{}
		p.byStatement[poll.PollStatement] = s
	} else if !s.isInterrupted {
		s.period = at - s.times[len(s.times)-1]
	}
	s.times, s.isInterrupted = append(s.times, at), false
	if s.wasIdle = poll.FoundNothing; poll.Label.HasObject() {
		p.lastLookAt = at
	}
	p.pollsOutbox = p.pollsOutbox || poll.FoundNothing && poll.ReadsOrClaimsRows() && slices.ContainsFunc(p.outbox, poll.Label.NamesTable)
	if p.isBackground(poll.PollStatement) {
		return
	}
	p.lastAt = at
	if instance := history.InstanceOf(w.Link); poll.FoundNothing && w.What == history.WireReply {
		if pause := p.pauseByInstance[instance]; pause != nil {
			p.interval = max(p.interval, at-pause.since+min(pause.slept, longestPoll))
		}
		p.pauseByInstance[instance], p.lastIdleAt = &pollPause{since: at}, at
	}
}

// addUncountedStep is needed because a slow relay may make nearly all its polls during the time probes.
func (p *polls) addUncountedStep(by time.Duration) {
	for _, pause := range p.pauseByInstance {
		pause.slept, pause.lastStep = pause.slept+pause.lastStep, by
	}
}

func (p *polls) isBackground(s history.PollStatement) bool {
	return p.pollsOutbox && !slices.ContainsFunc(p.outbox, s.Label.NamesTable)
}

// interrupt notes that the next pause of an instance, or of all if the name is empty, is not its poll interval.
func (p *polls) interrupt(instance string) {
	for key, s := range p.byStatement {
		if name := history.InstanceOf(key.Link); instance == "" || name == instance {
			s.isInterrupted = true
			delete(p.pauseByInstance, name)
		}
	}
}

// countSince returns the number of polls that the busiest relay has made after the given time.
func (p *polls) countSince(since time.Duration) (most int) {
	for key, s := range p.byStatement {
		if first, _ := slices.BinarySearch(s.times, since+1); len(s.times)-first > most && !p.isBackground(key) {
			most = len(s.times) - first
		}
	}
	return most
}

// lastPause returns the time between the last two runs of the most frequent statement that may be the poll, or 0.
func (p *polls) lastPause() (pause time.Duration) {
	most := 2
	for key, s := range p.byStatement {
		n := len(s.times)
		if n < most || p.isBackground(key) || !(history.Poll{PollStatement: key}).ReadsOrClaimsRows() {
			continue
		}
		if gap := s.times[n-1] - s.times[n-2]; n > most || gap > pause {
			most, pause = n, gap
		}
	}
	return pause
}

// endOfNextRound returns when every periodic statement has run once after the given time, or should have.
func (p *polls) endOfNextRound(since time.Duration) time.Duration {
	end := since
	for key, s := range p.byStatement {
		switch next, _ := slices.BinarySearch(s.times, since+1); {
		case s.period == 0 || key.Label.Kind() == label.KindStatus:
		case next < len(s.times):
			end = max(end, s.times[next])
		default:
			end = max(end, s.times[next-1]+2*s.period)
		}
	}
	return end
}

// hasStatementWithoutPeriod reports whether a statement on one of the columns' tables has run only once, and has found nothing. It
// may run on a timer.
func (p *polls) hasStatementWithoutPeriod(columns []string) bool {
	for key, s := range p.byStatement {
		isOnTable := func(column string) bool {
			table, _, _ := strings.Cut(column, ".")
			return key.Label.CanFindRows() && strings.Contains(key.Label.WordsAfterVerb(), table)
		}
		if s.period == 0 && s.wasIdle && slices.ContainsFunc(columns, isOnTable) {
			return true
		}
	}
	return false
}

// pollsDoneAt returns the time by which the relays have made n polls after the time since, or have been quiet for
// so long that they cannot be polling. The result is since if they have made these polls. It moves on with each poll
// of a relay that polls slowly. A reader of a replication slot does not poll, so it only gets [quietTime].
func (f *Fold) pollsDoneAt(since time.Duration, n int) time.Duration {
	p, quiet := &f.relays.polls, f.Limits.shorten(quietTime)
	switch {
	case p.countSince(since) >= n, f.schedule != nil: // a scheduled relay has its runs awaited instead
		return since
	case f.relays.isStreaming():
		return since + quiet
	}
	return max(p.lastAt, f.health.lastStallEnd) + max(quiet, min(time.Duration(n)*p.interval, max(f.Limits.shorten(slowTimerTime), 2*p.interval)))
}
