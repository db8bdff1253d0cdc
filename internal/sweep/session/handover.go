package session

import (
	"cmp"
	"context"

	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/internal/trial/workload"
	"github.com/outboxtest/outboxtest/targets"
)

// Handover is what a session's next run gets from the work before it. The target's code must not change in between.
type Handover struct {
	// Routes, if set, spares the run a pass through the requests.
	Routes sweep.RouteSource
	// KeepsJobs gives it the latest jobs, with their schema and their standing systems, as far as they can serve its target.
	KeepsJobs bool
	// SchemaByApp, if set, has the tables that the app has created while it was watched.
	SchemaByApp *trial.SharedSchema
}

// shareAnew makes the next jobs learn all again, except for the result of the same schema step.
func (s *Session) shareAnew(target targets.Target) {
	if s.schema = s.schema.forTarget(target); target.Schema.ByApp {
		s.schema.result = cmp.Or(s.Next.SchemaByApp, s.schema.result)
	}
	s.shared = trial.Config{
		UsualCommitStyle: &workload.UsualCommitStyle{}, Login: &trial.LoginChoice{}, StartMonitor: trial.NewStartMonitor(),
		PoolerObstacles: &trial.PoolerObstacles{}, ClockChoice: s.newClockChoice(target), SharedSchema: s.schema.result,
	}
}

// continueJobs returns the stacks whose latest jobs cannot serve the target.
func (s *Session) continueJobs(ctx context.Context, target targets.Target) (others []*stack.Stack) {
	if !s.Next.KeepsJobs {
		return s.Stacks
	}
	if target.Schema.ByApp {
		s.shared.SharedSchema = cmp.Or(s.Next.SchemaByApp, s.shared.SharedSchema)
	}
	for _, st := range s.Stacks {
		if !s.continueJob(ctx, target, st) {
			others = append(others, st)
		}
	}
	return others
}

func (s *Session) continueJob(ctx context.Context, target targets.Target, st *stack.Stack) bool {
	last := s.jobOn(st)
	if last == nil {
		return false
	}
	job, err := last.ContinueAs(ctx, s.configOfJob(target, st, s.shared))
	if err == nil {
		s.jobByStack.Store(st, job)
	} else if log := s.Options.Stack.Log; log != nil {
		log.Debug("the job begins anew", "why", err)
	}
	return err == nil
}

// jobOn returns the stack's latest job, or nil.
func (s *Session) jobOn(st *stack.Stack) *trial.Job {
	latest, _ := s.jobByStack.Load(st)
	job, _ := latest.(*trial.Job)
	return job
}
