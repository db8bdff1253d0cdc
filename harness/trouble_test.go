package harness

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/outboxtest/outboxtest/faults"
	"github.com/outboxtest/outboxtest/harness/scenario"
	"github.com/outboxtest/outboxtest/internal/sweep"
	"github.com/outboxtest/outboxtest/internal/trial"
	"github.com/outboxtest/outboxtest/properties"
	"github.com/outboxtest/outboxtest/targets"
)

// errServer is what a server that does not answer in time comes to.
var errServer = errors.New("make the trial's stream: nats: timeout")

// troubled is a job some of whose trials cannot be carried out.
type troubled struct {
	sweep.Job
	// hit decides which; n counts the trials that it was asked of.
	hit  func(s scenario.Scenario, n int) bool
	n    int
	hits int
}

func (j *troubled) Execute(ctx context.Context, s scenario.Scenario, b *properties.Baseline, m trial.Options) (trial.Outcome, error) {
	j.n++
	if j.hit(s, j.n) {
		j.hits++
		return trial.Outcome{}, errServer
	}
	return j.Job.Execute(ctx, s, b, m)
}

// trouble lets a run's only job have trouble.
func trouble(r *run, hit func(s scenario.Scenario, n int) bool) *troubled {
	j := &troubled{Job: r.Pool.Jobs[0], hit: hit}
	r.Pool.Jobs = []sweep.Job{j}
	return j
}

// killsOfPublish is a run of a small sweep.
func killsOfPublish(t *testing.T, target targets.Target) *run {
	t.Helper()
	r := prepared(t, borrow(t), target)
	r.Options.Orders, r.Options.Faults, r.Options.Points, r.Options.Depth = 1, []faults.Kind{faults.Kill}, `relay.0/broker "publish" #1`, DepthSingle
	return r
}

// The same on a server that dies in the middle of a run.
func TestADeadBrokerEndsTheRun(t *testing.T) {
	takeTurn(t)
	s, err := begin(t.Context(), Options{Jobs: 1})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := s.Close(); err != nil {
			t.Logf("close: %v", err) // the broker is dead
		}
	}()
	killed := false
	result, err := s.Run(t.Context(), reference(t), Options{
		Out: t.TempDir(), Orders: 1, Points: "relay.0/broker", Chain: 1,
		Progress: func(p Progress) {
			if p.Phase == "sweep" && !killed {
				killed = true
				if err := s.servers.Stacks[0].Broker.Kill(); err != nil {
					t.Error(err)
				}
			}
		},
	})
	if !killed {
		t.Fatal("the sweep did not begin")
	}
	if err == nil || !strings.Contains(err.Error(), "not even one without a fault") {
		t.Errorf("it ended with %v", err)
	}
	if result.Verdict != properties.UnknownResult || result.Points.Exercised == 0 || len(result.Unreached) > 0 {
		t.Errorf("the verdict is %s: %+v, %+v", result.Verdict, result.Points, result.Unreached)
	}
}

// A random scenario with trouble leaves the run unknown.
func TestTroubleIsNeverAPass(t *testing.T) {
	r := killsOfPublish(t, reference(t))
	r.Options.SkipSweep, r.Options.ExploreTrials, r.Options.Seed = true, 2, 1
	trouble(r, func(s scenario.Scenario, _ int) bool { return len(s.AllFaults()) > 0 })
	result, err := r.Execute(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if result.Verdict != properties.UnknownResult || !strings.Contains(strings.Join(result.Why, "\n"), errServer.Error()) {
		t.Errorf("the verdict is %s: %v", result.Verdict, result.Why)
	}
}
