package skipper

import (
	"context"
	"time"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/outlook"
	"github.com/outboxtest/outboxtest/internal/servers/database"
	"github.com/outboxtest/outboxtest/internal/wire"
)

// usualRoom returns the steps that the target's connections and processes bear when nothing is in flight.
func (s *Skipper) usualRoom() outlook.ClockRoom {
	connections := s.Board.SkipRoom(s.isOnClock)
	return outlook.ClockRoom{LongestStep: s.limitStep(connections.Usual), AreStepsSlow: connections.HasLongPoll}
}

// limitStep applies the limits that the traffic does not show.
func (s *Skipper) limitStep(step time.Duration) time.Duration {
	if s.hasForkedWorker && !s.mayStopMasters() {
		step = min(step, maxStepOfMaster)
	}
	if s.idleTimeout > 0 {
		step = min(step, wire.LongestStepWithin(s.idleTimeout))
	}
	return step
}

// learnIdleTimeout asks the server before each wait that is longer than all earlier ones, because the target may set that timeout too.
func (s *Skipper) learnIdleTimeout(ctx context.Context, wait time.Duration) {
	server, ok := s.Stack.Database.(database.IdleSessionCloser)
	if !ok || wait <= s.longestCheckedWait {
		return
	}
	// After an error, the next step asks again. The trial's own queries report a server that stays broken.
	_, _ = s.Uptime.TryUse(ctx, func(ctx context.Context) error {
		timeout, err := server.IdleTimeout(ctx)
		if err == nil {
			s.idleTimeout, s.longestCheckedWait = timeout, wait
		}
		return err
	}, faults.Postgres)
}
