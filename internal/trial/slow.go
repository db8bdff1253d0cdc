package trial

import (
	"context"
	"sync"
	"time"

	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/history"
	"github.com/outboxtest/outboxtest/internal/host/wait"
	"github.com/outboxtest/outboxtest/internal/trial/target"
)

// maxSlowPublishes keeps a delivery in flight for longer than a poll interval of five seconds.
const maxSlowPublishes = 9

// slowDownPublishes makes the destination slow if the segment has that pace, until the returned function is called.
func (t *trial) slowDownPublishes(ctx context.Context, s scenario.Segment) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var delays sync.WaitGroup
	if s.Pace == scenario.Slow {
		delays.Go(func() { t.delayPublishes(ctx, maxSlowPublishes, history.SlowPublishTime(t.limits.Deadline.Time)) })
	}
	return func() { cancel(); delays.Wait() }
}

// delayPublishes holds back the next publishes for a while each. It returns when it has released the last of them, or when the
// context ends.
func (t *trial) delayPublishes(ctx context.Context, count int, delay time.Duration) {
	for ; count > 0 && ctx.Err() == nil; count-- {
		publisher := target.PublisherRole(t.launcher.Target)
		hold := t.proxyBoard.HoldPublishes(publisher, t.recorder.Guests.In(string(publisher)).Calls...)
		t.publishHeld.Store(new(hold.Held()))
		select {
		case <-ctx.Done():
		case <-hold.Held():
			_ = wait.Sleep(ctx, delay) // an early end only shortens the delay
		}
		hold.Release()
		t.publishHeld.Store(nil)
	}
}

func (t *trial) isDelayingPublish() bool {
	held := t.publishHeld.Load()
	if held == nil {
		return false
	}
	select {
	case <-*held:
		return true
	default:
		return false
	}
}
