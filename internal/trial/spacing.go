package trial

import (
	"context"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/faults"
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
		cancel()
		spacing.Wait()
		o.postponeDeliveries(first, append([]time.Duration{0}, releasedAt...))
	})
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
func (o *Observed) AwaitIdle(ctx context.Context, timeout time.Duration) bool {
	const looks, interval = 4, 10 * time.Millisecond
	for begin, idleLooks := time.Now(), 0; time.Since(begin) < timeout; {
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

func (o *Observed) isAtWork() bool {
	pids := o.Instances.LocalPIDs()
	if database := o.trial.launcher.Stack.Database.LocalPID(); database > 0 {
		pids = append(pids, database)
	}
	return proc.IsAnyAtWork(pids)
}
