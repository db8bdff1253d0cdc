package trial

import (
	"context"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/history/footprint"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// SpaceDeliveries gives the consumers their next messages one at a time, until stop is called. A worker that has fetched several
// jobs at once does not show which of them a commit belongs to.
func (o *Observed) SpaceDeliveries(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	o.Instances.BeforeAppCall.Store(new(func() { o.awaitTurnAtApp(ctx) }))
	o.deliveryHolds, o.timeOfHosts = nil, map[faults.Role][]footprint.Span{}
	spacers := []*spacer{o.newSpacer(faults.Consumer)}
	for _, host := range manifest.PossibleHosts(o.trial.launcher.Target) {
		spacers = append(spacers, o.newSpacer(host))
	}
	var spacing sync.WaitGroup
	for _, s := range spacers {
		spacing.Go(func() { s.run(ctx) })
	}
	return sync.OnceFunc(func() {
		o.Instances.BeforeAppCall.Store(nil)
		cancel()
		spacing.Wait()
		for _, s := range spacers {
			if len(s.timeOfHost) > 0 {
				o.timeOfHosts[s.role] = s.timeOfHost
			}
		}
	})
}

// spacer holds back each delivery to a role until the service is idle. An app or a relay thus shows what it commits without its guest.
type spacer struct {
	*Observed
	role  faults.Role
	holds []*wire.DeliveryHold
	// timeOfHost is [route.Activity.TimeOfHosts].
	timeOfHost []footprint.Span
}

func (o *Observed) newSpacer(role faults.Role) *spacer {
	const maxToConsumers, maxToHost = 21, 64
	s, first, end := &spacer{Observed: o, role: role}, 0, maxToHost
	if role == faults.Consumer { // its commits are its own, so its first message need not wait
		first, end = 1, maxToConsumers
	}
	for n := first; n < end; n++ {
		s.holds = append(s.holds, o.trial.proxyBoard.HoldDeliveryAfter(role, n))
	}
	o.deliveryHolds = append(o.deliveryHolds, s.holds...)
	return s
}

func (s *spacer) run(ctx context.Context) {
	for _, hold := range s.holds {
		select {
		case <-ctx.Done():
		case <-hold.Held():
			s.deliver(ctx, hold)
		}
		hold.Answers.Release()
		hold.Release()
	}
}

func (s *spacer) deliver(ctx context.Context, hold *wire.DeliveryHold) {
	const longestJob = 10 * time.Second
	if s.role == faults.Consumer {
		s.AwaitIdle(ctx, longestJob)
		return
	}
	s.busyHostCount.Add(1)
	defer s.busyHostCount.Add(-1)
	patience, cancel := context.WithTimeout(ctx, outlook.AnswerTime/2) // the request may be waiting for this very message, on the real clock
	defer cancel()
	s.AwaitIdle(patience, outlook.AnswerTime/2)
	if len(s.timeOfHost) == 0 {
		s.timeOfHost = []footprint.Span{{To: s.Elapsed()}}
	}
	hold.Release()
	s.AwaitIdle(ctx, longestJob)
	if !hold.AwaitsAnswer() {
		return
	}
	select { // the relay marks its row only after that answer
	case <-hold.Answers.Held():
	case <-ctx.Done():
	case <-time.After(longestJob):
	}
	begin := s.Elapsed()
	hold.Answers.Release()
	s.AwaitIdle(ctx, longestJob)
	s.timeOfHost = append(s.timeOfHost, footprint.Span{From: begin, To: s.Elapsed()})
}

// AwaitGuests returns when no consumer inside the app or the relay is at work. Its commits would look like those of the next request.
func (o *Observed) AwaitGuests(ctx context.Context) error {
	const interval = 5 * time.Millisecond
	for o.busyHostCount.Load() > 0 {
		if err := wait.Sleep(ctx, interval); err != nil {
			return err
		}
	}
	return nil
}

// awaitTurnAtApp lets the app finish the request and its relay's marks, so that its next commits are those of a consumer's call.
func (o *Observed) awaitTurnAtApp(ctx context.Context) {
	const belowUsualTimeouts = 2 * time.Second
	o.heldAppCallCount.Add(1)
	defer o.heldAppCallCount.Add(-1)
	ctx, cancel := context.WithTimeout(ctx, belowUsualTimeouts)
	defer cancel()
	o.AwaitIdle(ctx, belowUsualTimeouts)
}

// AfterEachCommit calls look with all that the service has done, while the app waits for the answer to a commit. Until stop has
// returned, nothing else may use the database.
func (o *Observed) AfterEachCommit(ctx context.Context, look func(route.Activity) error) (stop func() error) {
	hold, stopped, result := o.trial.proxyBoard.HoldCommitAnswers(faults.App), make(chan struct{}), make(chan error, 1)
	lookUntilStop := func() error {
		defer func() { hold.Release() }()
		for {
			select {
			case <-stopped:
				return nil
			case <-hold.Held():
			}
			last := hold
			hold = o.trial.proxyBoard.HoldCommitAnswers(faults.App)
			err := o.lookAtCommits(ctx, look)
			if last.Release(); err != nil {
				return err
			}
		}
	}
	go func() { result <- lookUntilStop() }()
	return func() error {
		close(stopped)
		return <-result
	}
}

func (o *Observed) lookAtCommits(ctx context.Context, look func(route.Activity) error) error {
	if err := o.DB.FlushCommits(ctx); err != nil {
		return err
	}
	done, err := o.Activity(ctx, 0, false)
	if err != nil {
		return err
	}
	return look(done)
}

// HoldJobsOfApp keeps a worker inside the app from hearing that its poll has found rows, until release is called. What the worker
// commits before the answer to a request would look like the request's own.
func (o *Observed) HoldJobsOfApp() (release func()) {
	const patience = 2 * time.Second // the request may be waiting for that worker, or for its connection
	hold := o.trial.proxyBoard.HoldRowsFoundBy(faults.App, history.StatementsIdleBetweenCalls(o.History(), faults.App))
	done := make(chan struct{})
	go func() {
		defer hold.Release()
		select {
		case <-done:
		case <-hold.Held():
			select {
			case <-done:
			case <-time.After(patience):
			}
		}
	}()
	return func() {
		close(done)
		hold.Release()
	}
}

// AwaitIdle waits until several looks in a row have found nothing at work, and reports whether that has happened in time.
// The timeout counts the service's processor time, because the same work takes longer on a busy machine.
func (o *Observed) AwaitIdle(ctx context.Context, timeout time.Duration) bool {
	const looks, interval, maxSlowdown = 4, 10 * time.Millisecond, 5
	begin, usedAtBegin := time.Now(), o.processorTime()
	hasTimeLeft := func() bool {
		return time.Since(begin) < timeout || o.processorTime()-usedAtBegin < timeout && time.Since(begin) < maxSlowdown*timeout
	}
	for idleLooks := 0; hasTimeLeft(); {
		before := o.TrafficCount()
		if wait.Sleep(ctx, interval) != nil {
			break
		}
		if idleLooks++; o.isAtWork() || o.TrafficCount() != before {
			idleLooks = 0
		} else if idleLooks == looks {
			return true
		}
	}
	return false
}

func (o *Observed) processorTime() (used time.Duration) {
	for _, pid := range o.Instances.LocalPIDs() {
		used += proc.ProcessorTime(pid)
	}
	return used
}

func (o *Observed) isAtWork() bool {
	pids := o.Instances.LocalPIDs()
	if database := o.trial.launcher.Stack.Database.LocalPID(); database > 0 {
		pids = append(pids, database)
	}
	return proc.IsAnyAtWork(pids)
}
