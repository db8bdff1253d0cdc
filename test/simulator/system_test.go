package simulator

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// This file keeps a world's processes from one trial to the next, and puts the rows back under them.

// startup is what a role has done from its start until it was idle.
type startup struct {
	events      []history.Event
	countByName map[exchangeName]int
}

func (s startup) hasPassed(p faults.Point) bool { return max(1, p.N) <= s.countByName[nameAt(p)] }

// EndSystem implements [sweep.Job].
func (j *Job) EndSystem() error {
	if j.standing != nil {
		j.standing.stopThreads(func(*thread) bool { return true })
	}
	j.standing = nil
	return nil
}

// takeSystem gives the trial the standing world in place of its new one, and reports whether it could.
func (j *Job) takeSystem(t *playedTrial, s scenario.Scenario) bool {
	w := j.standing
	if w == nil || !t.keepsSystem || t.options.System != trial.ReuseSystem {
		_ = j.EndSystem()
		return false
	}
	needsFirstStart := func(role faults.Role) bool {
		known, isKnown := w.startupByRole[role]
		return !isKnown || trial.IsAimedAtStartup(s, role.Instance(0), known.hasPassed)
	}
	// The model's relay serves one table and one destination.
	fits := w.canSkip == t.canSkip && w.outboxTable() == t.outboxTable() && w.outputServer() == t.outputServer()
	if !fits || t.request == nil && slices.ContainsFunc(faults.Roles(), needsFirstStart) {
		_ = j.EndSystem()
		return false
	}
	w.events = slices.Clip(w.events) // they are the last trial's history
	for _, role := range faults.Roles() {
		if needsFirstStart(role) || role == faults.App && t.options.NewApp {
			w.kill(role)
		}
	}
	w.rewind(t.world)
	t.world, j.standing = w, nil
	return true
}

// rewind takes the rows and the empty history of a new world. The processes, the sequences, the clocks and the broker's keys go on.
func (w *world) rewind(fresh *world) {
	fresh.threads, fresh.processes, fresh.connCount, fresh.startupByRole = w.threads, w.processes, w.connCount, w.startupByRole
	fresh.lastID, fresh.lastPosition, fresh.rewindCount = w.lastID, w.lastPosition, w.rewindCount+1
	fresh.hasSubscriber, fresh.realExpiryByKey, fresh.past = w.hasSubscriber, w.realExpiryByKey, w.past
	fresh.uncounted, fresh.skipped = w.serviceTime()-fresh.now, fresh.now-w.realTime()
	if w.Background.CacheTime > 0 {
		fresh.expiryByKey[cacheKey] = w.serviceTime() + w.Background.CacheTime
	}
	if fresh.request != nil {
		fresh.request.chooseIDs(fresh.rewindCount)
	}
	*w = *fresh
}

// rememberStartups waits until the processes that the trial has started are idle.
func (w *world) rememberStartups(pace scenario.Pace) {
	started := slices.DeleteFunc(faults.Roles(), func(role faults.Role) bool {
		_, isKnown := w.startupByRole[role]
		return isKnown || w.processes[role] == nil
	})
	if len(started) == 0 {
		return
	}
	w.runUntilIdle(w.Machine.StartTime + time.Second)
	for since := w.now; pace != scenario.Batch && !w.hasFiredFault() && !w.fold.Pace().HasFirstPollPassed(since, w.now); {
		w.passTime()
	}
	if !w.runUntilIdle(time.Second) || w.hasFiredFault() {
		return
	}
	for _, role := range started {
		w.startupByRole[role] = w.startupOf(role.Instance(0).String())
	}
}

func (w *world) startupOf(instance string) startup {
	s := startup{countByName: maps.Clone(w.countByName)}
	maps.DeleteFunc(s.countByName, func(name exchangeName, _ int) bool { return history.InstanceOf(name.link) != instance })
	for _, e := range w.events {
		if e.Process != nil && e.Process.Instance == instance {
			e.Process = new(*e.Process)
			e.Process.IsInherited = e.Process.What == history.ProcessStarted
		} else if e.Wire == nil || history.InstanceOf(e.Wire.Link) != instance {
			continue
		}
		s.events = append(s.events, e)
	}
	for i := range slices.Backward(s.events) {
		s.events[i].At -= s.events[0].At
	}
	return s
}

// inheritStartups begins the history as if the running processes had just started. No time passes for them meanwhile.
func (w *world) inheritStartups() {
	var events []history.Event
	var conns []*conn
	for _, role := range faults.Roles() {
		if p := w.processes[role]; p != nil {
			events, conns = append(events, w.startupByRole[role].events...), append(conns, p.conns...)
			maps.Copy(w.countByName, w.startupByRole[role].countByName)
		}
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	begin, linkByOpenConn := w.now, map[int]string{}
	for _, e := range events {
		step := begin + e.At - w.now
		w.now, w.skipped, w.uncounted = w.now+step, w.skipped+step, w.uncounted-step
		if w.record(e); e.Wire != nil {
			if linkByOpenConn[e.Wire.Conn] = e.Wire.Link; e.Wire.What == history.WireClose {
				delete(linkByOpenConn, e.Wire.Conn)
			}
		}
	}
	for _, c := range conns {
		if c.id != 0 && linkByOpenConn[c.id] == "" {
			c.observe(history.WireOpen, history.Wire{})
		}
		delete(linkByOpenConn, c.id)
	}
	for _, id := range slices.Sorted(maps.Keys(linkByOpenConn)) {
		w.record(history.Event{Kind: history.KindWire, Wire: &history.Wire{Link: linkByOpenConn[id], Conn: id, What: history.WireClose}})
	}
}

// suspendForNextTrial reports whether the trial has left all processes running and idle, and no message in the broker.
func (t *playedTrial) suspendForNextTrial() bool {
	isHealing := slices.ContainsFunc(t.threads, func(other *thread) bool { return other.owner == nil })
	if !t.isAtRest || isHealing || !t.runUntilIdle(time.Second) {
		return false
	}
	return !slices.ContainsFunc(t.stream, func(e *entry) bool { return !e.isAcked })
}

// findStray also adds the trial to the world's past.
func (w *world) findStray(isInStandingSystem bool) (stray trial.Stray) {
	var attribution *route.Attribution
	if w.request != nil {
		attribution = w.attribute()
	}
	if isInStandingSystem {
		stray = w.past.FindStray(w.events, attribution)
	}
	w.past.Add(w.events)
	return stray
}
