package session

import (
	"encoding/json"

	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/targets"
)

// KeepRoutes spares the next run the pass through the requests, which init has just made.
func (s *Session) KeepRoutes(routes sweep.Routes) { s.watchedRoutes = &routes }

// TakeRoutes returns what [Session.KeepRoutes] has got, only once, or else nil.
func (s *Session) TakeRoutes() *sweep.Routes {
	routes := s.watchedRoutes
	s.watchedRoutes = nil
	return routes
}

// lastRun holds what a run shares with the next one, after [Session.KeepJobs].
type lastRun struct {
	shared trial.Config
	jobs   []sweep.Job
	// inputs is what the jobs know of their target.
	inputs string
}

// KeepJobs takes the first jobs away from the latest run, which has only learned routes. If [Session.KeepRoutes] follows, and the
// next run has the same target, it gets them with their schema and their standing systems.
func (s *Session) KeepJobs(r *sweep.Run) {
	s.lastRun.jobs, s.lastRun.inputs, r.Pool.Jobs = r.Pool.Jobs, inputsOfJobs(r.Target), nil
}

func (s *Session) hasJobsFor(t targets.Target) bool {
	if s.watchedRoutes == nil || len(s.lastRun.jobs) != len(s.Stacks) {
		return false
	}
	return s.lastRun.inputs != "" && s.lastRun.inputs == inputsOfJobs(t)
}

// inputsOfJobs leaves out the keys that no trial reads. It returns "" for a target that cannot be compared.
func inputsOfJobs(t targets.Target) string {
	t = t.WithDefaults()
	t.Routes, t.NotStarted, t.Ref = nil, nil, ""
	inputs, _ := json.Marshal([]any{t.Manifest, t.Dir, t.SchemaSQL, t.ConsumerSchemaSQL, t.ConnectorJSON})
	return string(inputs)
}
