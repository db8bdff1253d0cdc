package trial

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/servers/destination/broker"
	"github.com/outboxtest/outboxtest/internal/spec/label"
	"github.com/outboxtest/outboxtest/internal/spec/lists"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/trial/ledger"
	"github.com/outboxtest/outboxtest/internal/trial/recorder"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// maxObservedMessages limits the memory for a service that publishes without a pause.
const maxObservedMessages = 50_000

// Observed is a live trial that keeps the contents of its messages.
type Observed struct {
	*Live
	// BusyTime is the part of all pauses in which the service was at work.
	BusyTime time.Duration

	deliveryHolds    []*wire.DeliveryHold
	heldAppCallCount atomic.Int64
	busyHostCount    atomic.Int64
	timeOfHosts      map[faults.Role][]footprint.Span
	forgottenCount   int
	// fixtureSpans has the first and the end index of the commits of each [Observed.StoreFixtures].
	fixtureSpans [][2]int
	// stuckCountByConsumer counts the messages that a consumer has left unacknowledged through several deliveries.
	stuckCountByConsumer map[string]int

	mu              sync.Mutex
	sent, delivered []route.Message
	rollbacks       route.Rollbacks
	// polls is nil except during [Observed.WatchPolls].
	polls map[string][]time.Duration
}

// Attach is for the caller of [Job.RunLive], who starts the processes itself, and passes all observations to [Observed.Observe].
func (o *Observed) Attach(l *Live) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.Live, o.sent, o.delivered, o.stuckCountByConsumer = l, nil, nil, map[string]int{}
	o.rollbacks = route.Rollbacks{}
}

func (o *Observed) start(ctx context.Context, l *Live) error {
	o.Attach(l)
	l.BeginSchedule()
	if err := l.Start(ctx, faults.Roles()...); err != nil {
		return err
	}
	if err := l.RememberStartups(ctx); err != nil {
		return err
	}
	return l.trial.awaitTimeOfState(ctx)
}

// Observe takes what the proxies see. They call it under their lock.
func (o *Observed) Observe(seen wire.Observation) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.polls != nil && seen.Kind == wire.Request {
		kind := fmt.Sprint(seen.Link, seen.Event.Fingerprint, label.KindOf(seen.Label))
		o.polls[kind] = append(o.polls[kind], o.Elapsed())
	}
	if isStatement := seen.Kind == wire.Reply && seen.Link.Server == faults.Postgres; isStatement && o.Live != nil {
		o.observeStatement(seen)
	}
	if seen.Event.Message == nil || o.Live == nil || len(o.sent)+len(o.delivered) >= maxObservedMessages {
		return
	}
	hasArrived := seen.Kind == wire.Push || seen.Kind == wire.Reply
	if recorder.IsPublish(seen) {
		o.sent = append(o.sent, o.messageOf(seen))
	} else if hasArrived && label.KindOf(seen.Label).MayDeliver() {
		o.delivered = append(o.delivered, o.messageOf(seen))
	}
}

func (o *Observed) observeStatement(reply wire.Observation) {
	if reply.Link.Is(faults.App) && reply.Event.Error == "" {
		o.rollbacks.Observe(o.Elapsed(), reply.ConnID, label.Of(reply.Label), reply.Event.InTransaction)
	}
}

func (o *Observed) messageOf(seen wire.Observation) route.Message {
	l := o.trial.launcher
	reader, at := o.trial.ledgers.EventReader, route.Destination{Kind: l.Stack.Broker.Descriptor().Kind}
	for _, d := range slices.Concat(l.Destinations, o.Instances.LateDestinations()) {
		if d.Server == seen.Link.Server {
			reader, at = d.EventReader, route.Destination{Name: d.Server.DestinationName(), Kind: d.Kind()}
		}
	}
	return route.Message{Message: reader.Decode(recorder.MessageOf(seen.Event.Message)), Destination: at, Program: faults.Role(seen.Link.Role), At: o.Elapsed()}
}

// Activity returns what the service has done since a time. Finding the authors of the commits takes a pass over the history.
func (o *Observed) Activity(ctx context.Context, since time.Duration, withAuthors bool) (route.Activity, error) {
	commits, err := o.trial.commitLog.RawCommits(ctx, withAuthors)
	for _, span := range slices.Backward(o.fixtureSpans) {
		commits = slices.Delete(commits, min(span[0], len(commits)), min(span[1], len(commits)))
	}
	a := route.Activity{Commits: lists.Keep(commits[min(o.forgottenCount, len(commits)):], func(c route.Commit) bool { return c.At >= since }), CallsByProgram: map[faults.Role][]footprint.Call{}}
	for _, program := range append(manifest.Programs(o.trial.launcher.Target.Manifest, faults.Consumer), faults.App, faults.Relay) {
		a.CallsByProgram[program] = slices.DeleteFunc(o.CallsOf(program), func(c footprint.Call) bool { return c.At < since })
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	isNew := func(m route.Message) bool { return m.At >= since }
	a.Sent, a.Delivered, a.TimeOfHosts = lists.Keep(o.sent, isNew), lists.Keep(o.delivered, isNew), o.timeOfHosts
	a.Undone = lists.Keep(o.rollbacks.Undone, func(u route.UndoneInsert) bool { return u.At >= since })
	return a, err
}

// Sent returns the messages so far.
func (o *Observed) Sent() []route.Message {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clip(o.sent)
}

// ForgetCommits keeps those so far out of each later [Observed.Activity].
func (o *Observed) ForgetCommits(ctx context.Context) (err error) {
	o.forgottenCount, err = o.countCommits(ctx)
	return err
}

func (o *Observed) countCommits(ctx context.Context) (int, error) {
	if err := o.DB.FlushCommits(ctx); err != nil {
		return 0, err
	}
	commits, err := o.trial.commitLog.RawCommits(ctx, false)
	return len(commits), err
}

// WatchPolls notes when the service asks its servers for something, until end is called. The result is [route.Pass.Polls].
func (o *Observed) WatchPolls() (end func() map[string][]time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.Instances.HasServices() { // a side service has no proxy
		o.polls = map[string][]time.Duration{}
	}
	return func() (polls map[string][]time.Duration) {
		o.mu.Lock()
		defer o.mu.Unlock()
		polls, o.polls = o.polls, nil
		return polls
	}
}

// Calls returns those of [Live.Place].
func (o *Observed) Calls() []route.Call { return ledger.CallsIn(o.History()) }

// TrafficCount grows with each commit and each message.
func (o *Observed) TrafficCount() int {
	count := o.trial.recorder.LedgerChangeCount()
	o.mu.Lock()
	defer o.mu.Unlock()
	return count + len(o.sent)
}

// Pause skips at most one step if the service is idle, and otherwise lets it work for a moment.
func (o *Observed) Pause(ctx context.Context, step time.Duration) error {
	const moment = 20 * time.Millisecond
	begin, isHolding := time.Now(), slices.ContainsFunc(o.deliveryHolds, (*wire.DeliveryHold).IsHeld) || o.heldAppCallCount.Load()+o.busyHostCount.Load() > 0
	if !isHolding {
		if hasSkipped, err := o.SkipIfIdle(ctx, step); hasSkipped || err != nil {
			return cmp.Or(err, o.Err())
		}
	}
	err := wait.Sleep(ctx, moment)
	if isHolding || o.isAtWork() {
		o.BusyTime += time.Since(begin)
	}
	return cmp.Or(err, o.Err())
}

// ReadRows returns what each of the rows holds now.
func (o *Observed) ReadRows(ctx context.Context, rows []route.OldRow) []route.Reading {
	read := make([]route.Reading, len(rows))
	for i, row := range rows {
		read[i].Row, read[i].Err = database.ReadRow(ctx, database.Of(o.DB, string(row.Program)), row.Change)
	}
	return read
}

// AwaitRest returns when the service has done nothing for the rest time, on its own clock, and no redelivery is due.
func (o *Observed) AwaitRest(ctx context.Context, b route.Background) error {
	const maxRedeliveries = 3 // a consumer may never acknowledge
	err, isRedelivered := o.awaitSilence(ctx, b), true
	for n := 0; n < maxRedeliveries && isRedelivered && err == nil; n++ {
		if isRedelivered, err = o.awaitRedelivery(ctx); isRedelivered {
			err = o.awaitSilence(ctx, b)
		}
	}
	if err == nil && isRedelivered {
		err = o.noteStuckMessages(ctx)
	}
	if err != nil {
		return err
	}
	return o.DB.FlushCommits(ctx)
}

// noteStuckMessages keeps each later request from waiting for the same messages again, in real time.
func (o *Observed) noteStuckMessages(ctx context.Context) error {
	consumers, err := o.trial.ledgers.Stream.Consumers(ctx)
	for _, c := range consumers {
		o.stuckCountByConsumer[c.Name] = c.AckPending
	}
	return err
}

// awaitRedelivery reports whether the broker has repeated a message that nobody had acknowledged. Its timer does not skip, and a
// step of the clock may have ended a consumer's read just as the message came.
func (o *Observed) awaitRedelivery(ctx context.Context) (bool, error) {
	const longestAckWait, moment = time.Minute, 50 * time.Millisecond
	deliveryCount := func() int {
		o.mu.Lock()
		defer o.mu.Unlock()
		return len(o.delivered)
	}
	if len(manifest.ConsumersOf(o.trial.launcher.Target.Manifest)) == 0 {
		return false, nil
	}
	for begin, before := time.Now(), deliveryCount(); deliveryCount() == before; {
		consumers, err := o.trial.ledgers.Stream.Consumers(ctx)
		mayRedeliver := func(c broker.Consumer) bool {
			return c.AckPending > o.stuckCountByConsumer[c.Name] && c.AckWait <= longestAckWait && time.Since(begin) < 2*c.AckWait
		}
		if err != nil || !slices.ContainsFunc(consumers, mayRedeliver) {
			return err == nil && deliveryCount() > before, err
		}
		if err := cmp.Or(wait.Sleep(ctx, moment), o.Err()); err != nil {
			return false, err
		}
	}
	return true, nil
}

// awaitSilence gives a service that never rests ten rest times.
func (o *Observed) awaitSilence(ctx context.Context, b route.Background) error {
	const steps, longestStep, maxRounds = 6, 5 * time.Second, 10
	begin := o.Elapsed()
	lacksWork := false // no new look can change that before the next traffic
	for changedAt, traffic, work := o.idleTime(b), 0, 0; o.idleTime(b) < changedAt+b.RestTime && o.Elapsed() < begin+maxRounds*b.RestTime; {
		if err := o.Pause(ctx, min(b.RestTime/steps, longestStep)); err != nil {
			return err
		}
		if o.TrafficCount() == traffic {
			if mayRest := b.ShortRestTime > 0 && o.idleTime(b) >= changedAt+b.ShortRestTime; !mayRest || lacksWork {
				continue
			}
			if isDone, err := o.hasAllWork(ctx, b); isDone || err != nil {
				return err
			}
			lacksWork = true
			continue
		}
		traffic, lacksWork = o.TrafficCount(), false
		a, err := o.Activity(ctx, begin, false)
		if err != nil {
			return err
		}
		if count := b.CountWork(a); count != work {
			work, changedAt = count, o.idleTime(b)
		}
	}
	return nil
}

// idleTime leaves out the busy time, because a worker that is slow to start, or that a busy machine holds up, is not at rest.
func (o *Observed) idleTime(b route.Background) time.Duration {
	if b.IsAlwaysBusy {
		return o.Elapsed()
	}
	return o.Elapsed() - o.BusyTime
}

// hasAllWork reports whether all has followed from the last call that the pass has shown for such a request.
func (o *Observed) hasAllWork(ctx context.Context, b route.Background) (bool, error) {
	calls := o.Calls()
	if len(calls) == 0 {
		return true, nil
	}
	last := calls[len(calls)-1]
	a, err := o.Activity(ctx, last.SentAt, true)
	return err == nil && b.HasAllWorkOf(last, a), err
}

// HoldEvents keeps all events in the state until release is called. It holds nothing if the state is empty.
func (o *Observed) HoldEvents(state manifest.EventState) (release func()) {
	if state == "" {
		return func() {}
	}
	return workload.HoldEvents(o.trial.proxyBoard, o.Publisher, nil, state).Release
}

// KillAt kills a process at the point, and restarts it.
func (o *Observed) KillAt(at faults.Point) error {
	o.trial.health.TolerateTargetErrors()
	return o.trial.proxyBoard.ScheduleNextSegmentFaults([]faults.Fault{{Do: faults.Kill, At: &at}})
}
