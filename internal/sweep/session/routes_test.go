package session

import (
	"testing"

	"github.com/outboxtest/outboxtest/internal/servers/stack"
	"github.com/outboxtest/outboxtest/internal/spec/manifest"
	"github.com/outboxtest/outboxtest/internal/sweep"
)

func TestOnlyARunOfTheSameServiceGetsTheJobsOfTheLessons(t *testing.T) {
	var learned manifest.Target
	learned.App.Start = []string{"./shop"}
	s := &Session{Stacks: make([]*stack.Stack, 1)}
	s.KeepJobs(&sweep.Run{Target: learned, Pool: &sweep.Pool{Jobs: make([]sweep.Job, 1)}})
	if s.hasJobsFor(learned) {
		t.Error("a run that has to play the requests gets processes that have had them")
	}
	s.KeepRoutes(sweep.Routes{})
	written := learned
	written.Ref, written.Routes = "outbox.yaml", map[string]manifest.Route{"POST /orders": {Owes: []string{"placed"}}}
	if !s.hasJobsFor(written) {
		t.Error("the written manifest gets new jobs")
	}
	if written.App.Start = []string{"./shop", "--fast"}; s.hasJobsFor(written) {
		t.Error("another command gets the same processes")
	}
}
