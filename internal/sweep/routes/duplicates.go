package routes

import (
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// tryDuplicates fills [route.Lesson.DuplicatedByProgram].
func (l *lesson) tryDuplicates(ctx context.Context, job lessonJob) error {
	if !l.hasWorked() || l.isUrgent {
		return nil
	}
	duplicatedByProgram := map[faults.Role]route.Lesson{}
	for _, wanted := range l.learned.WantedDuplicates(l.Lesson) {
		for _, at := range wanted.Kills {
			seen, err := l.sendWithKill(ctx, job, at)
			if err == nil && wanted.IsIn(seen) {
				duplicatedByProgram[wanted.Program] = seen
				break
			}
			if err := errorUnlessOfTarget(ctx, err); err != nil { // the trials will show a process that fails at a duplicate
				return err
			}
		}
	}
	if len(duplicatedByProgram) == 0 {
		return nil
	}
	l.DuplicatedByProgram = duplicatedByProgram
	return l.learn()
}

// sendWithKill has a boot of its own, so that no other lesson meets the killed process.
func (l *lesson) sendWithKill(ctx context.Context, job lessonJob, at faults.Point) (seen route.Lesson, _ error) {
	job.use = trial.BootAndEnd
	err := job.observe(ctx, l.stateAtRest, l, func(ctx context.Context, o *trial.Observed) (err error) {
		if err := o.KillAt(at); err != nil {
			return err
		}
		seen, err = l.send(ctx, o, l.request, 1)
		return err
	})
	return seen, err
}
