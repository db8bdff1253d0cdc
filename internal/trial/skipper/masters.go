package skipper

import (
	"context"
	"slices"
	"time"

	"github.com/outboxtest/outboxtest/internal/host/proc"
	"github.com/outboxtest/outboxtest/internal/host/wait"
)

// A master, such as that of gunicorn or puma, replaces a worker whose heartbeat is late, and that restart would hide a stall. So it sees
// a long step only after its workers have. If it replaces one all the same, the trial does not count, and the run takes short steps.

// maxStepOfMaster is a step that no usual timeout of a master notices.
const maxStepOfMaster = 5 * time.Second

func (s *Skipper) mayStopMasters() bool {
	return s.MayStopProcesses && !s.Choice.needsShortSteps.Load()
}

// stepWorkersFirst calls step, which moves the clock by d. Another job may have asked for short steps since d was chosen, and this long
// one is guarded all the same.
func (s *Skipper) stepWorkersFirst(ctx context.Context, d time.Duration, step func() error) error {
	if d <= maxStepOfMaster || !s.MayStopProcesses || !s.hasForkedWorker {
		return step()
	}
	s.checkWorkers()
	s.workers = proc.ForkedWorkers(s.Instances.LocalPIDs())
	defer proc.StopMasters(s.workers)()
	if err := step(); err != nil {
		return err
	}
	// On a busy machine a worker may have read the clock just before the step, and only now begin a slice of its sleep.
	if err := s.awaitTargetAsleep(ctx); err != nil {
		return err
	}
	if err := wait.Sleep(ctx, s.Stack.Clock.LongestSlice()); err != nil {
		return err
	}
	return s.awaitTargetAsleep(ctx)
}

func (s *Skipper) awaitTargetAsleep(ctx context.Context) error {
	const longestWait = time.Second // a worker sends its heartbeat first, and another process may never sleep
	for begin := time.Now(); time.Since(begin) < longestWait; {
		if _, isAsleep := s.target.Sleeping(s.Instances.LocalPIDs()); isAsleep {
			break
		}
		if err := wait.Sleep(ctx, time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// checkWorkers looks at the workers of the last long step. The caller has the turn.
func (s *Skipper) checkWorkers() {
	if slices.ContainsFunc(s.workers, proc.Worker.IsReplaced) {
		s.workers = nil
		s.hasLostWorker.Store(true)
		s.Choice.needsShortSteps.Store(true)
	}
}

// ForgetWorkers must precede the kill of one, whose replacement is then not blamed on a step. The skipper may be nil.
func (s *Skipper) ForgetWorkers() {
	if s == nil {
		return
	}
	s.turn.Lock()
	defer s.turn.Unlock()
	s.checkWorkers()
	s.workers = nil
}

// HasLostWorker reports whether a long step may have made a master replace its worker. The trial must then be executed again.
func (s *Skipper) HasLostWorker() bool { return s != nil && s.hasLostWorker.Load() }
