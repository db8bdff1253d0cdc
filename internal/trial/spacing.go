package trial

import (
	"context"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// SpaceDeliveries gives the consumers their next messages one at a time, until stop is called. A worker that has fetched several
// jobs at once does not show which of them a commit belongs to.
func (o *Observed) SpaceDeliveries(ctx context.Context) (stop func()) {
	const maxSpaced, longestJob = 20, 10 * time.Second
	o.mu.Lock()
	first := len(o.delivered)
	o.mu.Unlock()
	holds := make([]*wire.MessageHold, maxSpaced)
	for i := range holds {
		holds[i] = o.trial.proxyBoard.HoldDeliveryAfter(faults.Consumer, i+1)
	}
	o.deliveryHolds = holds
	ctx, cancel := context.WithCancel(ctx)
	o.Instances.BeforeAppCall.Store(new(func() { o.awaitTurnAtApp(ctx) }))
	var spacing sync.WaitGroup
	var releasedAt []time.Duration
	spacing.Go(func() {
		for _, hold := range holds {
			select {
			case <-ctx.Done():
			case <-hold.Held():
				o.AwaitIdle(ctx, longestJob)
				releasedAt = append(releasedAt, o.Elapsed())
			}
			hold.Release()
		}
	})
	return sync.OnceFunc(func() {
		o.Instances.BeforeAppCall.Store(nil)
		cancel()
		spacing.Wait()
		o.postponeDeliveries(first, append([]time.Duration{0}, releasedAt...))
	})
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

// HoldDeliveryToApp keeps a consumer inside the app waiting until the request has done all that it can, or until stop is called.
// Otherwise that consumer's commit may come before the answer, and look like the request's own.
func (o *Observed) HoldDeliveryToApp(ctx context.Context) (stop func()) {
	hold := o.trial.proxyBoard.HoldDeliveryAfter(faults.App, 0)
	ctx, cancel := context.WithCancel(ctx)
	var holding sync.WaitGroup
	holding.Go(func() {
		defer hold.Release()
		select {
		case <-ctx.Done():
		case <-hold.Held(): // the request may be waiting for this very message
			ctx, cancel := context.WithTimeout(ctx, outlook.AnswerTime/2) // the request's own timeout is on the real clock
			defer cancel()
			o.AwaitIdle(ctx, outlook.AnswerTime/2)
		}
	})
	return func() {
		cancel()
		holding.Wait()
	}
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

// postponeDeliveries gives the deliveries from that index the times at which the consumers got them. The proxies saw them earlier.
func (o *Observed) postponeDeliveries(first int, releasedAt []time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i := first; i < len(o.delivered); i++ {
		if m := &o.delivered[i]; m.Program.Base() == faults.Consumer {
			m.At, releasedAt = max(m.At, releasedAt[0]), releasedAt[min(1, len(releasedAt)-1):]
		}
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
