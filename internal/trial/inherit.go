package trial

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/target"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// A trial in a standing system inherits the startup of each process that it takes over. Its history then begins, and its requests
// are numbered, as after a boot. So a point means the same exchange in both, and a wait knows how long a restart takes.

// startup is what an instance has done from its start until it was idle.
type startup struct {
	// events has its times from that start.
	events []history.Event
	counts wire.Counts
}

// rememberStartups waits until the processes that the trial has started are idle, and keeps their startups for later trials.
func (t *trial) rememberStartups(ctx context.Context, pace scenario.Pace) error {
	s := t.system
	isNew := func(in *target.Instance) bool {
		_, isKnown := s.startupByInstance[in.ID]
		mayBeFirstStart := !isKnown || !s.isOfRoutes // the first order must meet it as it would after a boot
		return mayBeFirstStart && in.Status().IsRunning && !slices.Contains(t.inherited, in)
	}
	started := slices.DeleteFunc(t.instances.All(), func(in *target.Instance) bool { return !isNew(in) })
	if !t.keepsSystem || len(started) == 0 {
		return nil
	}
	if isSuspended, err := t.suspendAfterStartup(ctx, pace); !isSuspended { // these instances will start anew
		return err
	}
	defer t.proxyBoard.Resume()
	for _, in := range started {
		if _, isKnown := s.startupByInstance[in.ID]; isKnown {
			continue
		}
		if events := t.startupEventsOf(in.ID); events != nil {
			s.startupByInstance[in.ID] = startup{events, t.proxyBoard.CountsOf(in.ID)}
		}
	}
	if !s.isOfRoutes && !t.isInStandingSystem && pace != scenario.Batch {
		s.stateAfterStartup, _ = t.saveState(ctx) // without it, the next trial boots
		s.hasStartupStoredNothing = s.stateAfterStartup != nil && t.hasStoredNothing(ctx, s.stateAfterStartup)
	}
	return nil
}

// hasStoredNothing is false for a container of the engine, whose files no state has.
func (t *trial) hasStoredNothing(ctx context.Context, now *State) bool {
	if target.UsesEngine(t.launcher.Target) || !now.keys.IsEmpty() || !now.files.IsEmpty() {
		return false
	}
	commits, err := t.commitLog.Read(ctx)
	return err == nil && len(commits) == 0
}

// suspendAfterStartup reports whether it has suspended the system. It gives up at once if a fault fires, so that the orders meet that fault.
func (t *trial) suspendAfterStartup(ctx context.Context, pace scenario.Pace) (isSuspended bool, _ error) {
	const longestStartup = 5 * time.Second
	if !t.health.AnyFaultFired() {
		(&Observed{Live: &Live{trial: t, Instances: t.instances}}).AwaitIdle(ctx, longestStartup)
	}
	if pace != scenario.Batch && !t.health.AnyFaultFired() {
		if err := t.awaitFirstPoll(ctx); err != nil {
			return false, err
		}
	}
	if t.health.AnyFaultFired() || t.system.suspend(ctx) != nil {
		return false, ctx.Err()
	}
	if t.health.AnyFaultFired() {
		t.proxyBoard.Resume()
		return false, nil
	}
	return true, nil
}

// awaitFirstPoll skips no time before the owner's requests, whose signatures have the real time.
func (t *trial) awaitFirstPoll(ctx context.Context) error {
	if t.live == nil || t.options.State != nil {
		return t.drain.AwaitFirstPoll(ctx)
	}
	since := t.recorder.Elapsed()
	return t.recorder.PollUntil(ctx, func() (bool, error) {
		return recorder.Ask(t.recorder, func(f *outlook.Fold, now time.Duration) bool {
			return now > since+outlook.RestTime || f.Pace().HasFirstPollPassed(since, now)
		}), nil
	})
}

// startupEventsOf returns nil if the instance has done more than any start would, such as the work that a state had left.
func (t *trial) startupEventsOf(id faults.Instance) (events []history.Event) {
	for _, e := range t.recorder.History() {
		switch p, w := e.Process, e.Wire; {
		case p != nil && p.Instance == id.String():
			if p.Ended() {
				return nil
			}
			e.Process = new(*p)
			e.Process.IsInherited = p.What == history.ProcessStarted
		case w != nil && history.InstanceOf(w.Link) == id.String():
			if t.mayCarryEvent(w) {
				return nil
			}
			e.Wire = new(*w)
		case e.Run == nil || e.Run.Instance != id.String():
			continue
		}
		events = append(events, e)
	}
	if lacksSuccessOfRun(events) {
		return nil
	}
	for i := range slices.Backward(events) {
		events[i].At -= events[0].At
	}
	return events
}

// lacksSuccessOfRun reports whether a run of a scheduled relay has failed, or is still going.
func lacksSuccessOfRun(events []history.Event) bool {
	count := 0
	for _, e := range events {
		switch {
		case e.Run == nil:
		case e.Run.What == history.RunBegan:
			count++
		case e.Run.What == history.RunSucceeded:
			count--
		}
	}
	return count > 0
}

// mayCarryEvent is true for any message of a live trial, which does not know yet what an event is.
func (t *trial) mayCarryEvent(w *history.Wire) bool {
	kind := label.KindOf(w.Label)
	isMessage := kind.IsPublish() || kind.MayDeliver() && w.What == history.WirePush
	if t.live != nil {
		return isMessage
	}
	return kind == label.KindPublish || len(w.Carried()) > 0
}

// takeOver makes the proxies and the processes of the standing system report to this trial.
func (t *trial) takeOver() {
	s := t.system
	var events []history.Event
	var counts []wire.Counts
	for _, in := range t.instances.All() {
		if !in.Status().IsRunning {
			continue
		}
		t.inherited = append(t.inherited, in)
		known, isKnown := s.startupByInstance[in.ID]
		if !isKnown { // only a live trial takes over such a process
			known.events = []history.Event{{Kind: history.KindProcess, Process: &history.Process{Instance: in.ID.String(), What: history.ProcessStarted, IsInherited: true}}}
		}
		events, counts = append(events, known.events...), append(counts, known.counts)
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.At, b.At) })
	linkByOpenConn := map[int]string{}
	for i, e := range events {
		if e.Wire == nil {
			continue
		}
		events[i].Wire = new(*e.Wire) // the end of a trial writes to it
		if linkByOpenConn[e.Wire.Conn] = e.Wire.Link; e.Wire.What == history.WireClose {
			delete(linkByOpenConn, e.Wire.Conn)
		}
	}
	t.recorder.AddInherited(events)
	t.proxyBoard.Renew(t.boardOptions, counts, func(open []wire.Observation) {
		t.recorder.Deliveries.Inherit(s.trial.Swap(t).recorder.Deliveries)
		t.updateConnections(linkByOpenConn, open)
	})
}

// updateConnections records what has become of the connections since the startups.
func (t *trial) updateConnections(linkByOpenConn map[int]string, open []wire.Observation) {
	for _, o := range open {
		if _, isKnown := linkByOpenConn[o.ConnID]; !isKnown && !t.launcher.LeadsToStub(o.Link) {
			t.recorder.Observe(o)
		}
		delete(linkByOpenConn, o.ConnID)
	}
	for _, conn := range slices.Sorted(maps.Keys(linkByOpenConn)) {
		t.recorder.Add(history.Event{Kind: history.KindWire, Wire: &history.Wire{Link: linkByOpenConn[conn], Conn: conn, What: history.WireClose}})
	}
}
