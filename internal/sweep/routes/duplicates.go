package routes

import (
	"context"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/internal/history/route"
	"github.com/outboxtest/outboxtest/internal/trial"
)

// tryDuplicates fills [route.Lesson.DuplicatedByProgram]. Each try has a boot of its own, because it kills a process.
func (l *lesson) tryDuplicates(ctx context.Context, job lessonJob) error {
	if !l.hasWorked() || l.isUrgent {
		return nil
	}
	job.use = trial.BootAndEnd
	duplicatedByProgram := map[faults.Role]route.Lesson{}
	for program, n := range l.learned.PossibleLogs(l.Lesson) {
		err := job.observe(ctx, l.stateAtRest, l, func(ctx context.Context, o *trial.Observed) error {
			if err := o.KillAtAcknowledgement(program, n); err != nil {
				return err
			}
			seen, err := l.send(ctx, o, l.request, 1)
			if err == nil {
				duplicatedByProgram[program] = seen
			}
			return err
		})
		if err := errorUnlessOfTarget(ctx, err); err != nil { // the trials will show a process that fails at a duplicate
			return err
		}
	}
	if len(duplicatedByProgram) == 0 {
		return nil
	}
	l.DuplicatedByProgram = duplicatedByProgram
	return l.learn()
}
